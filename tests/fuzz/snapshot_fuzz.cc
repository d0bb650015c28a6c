// Producer snapshots from arbitrary bytes: an accepted file has possible offsets only, and its
// state survives being written and read again.
//
//   tools/dev/fuzz 60 //tests/fuzz:snapshot_fuzz
#include <cstddef>
#include <cstdint>

#include "tests/fuzz/snapshot_check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  gyre::CheckSnapshot(absl::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
