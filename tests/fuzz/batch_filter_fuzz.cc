// Compaction of arbitrary bytes: the kept records of an accepted batch stay as they were.
//
//   tools/dev/fuzz 60 //tests/fuzz:batch_filter_fuzz
#include <cstddef>
#include <cstdint>

#include "tests/fuzz/batch_filter_check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  gyre::CheckBatchFilter(absl::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
