// Arbitrary deflate streams with a fitting gzip trailer: Gyre reads exactly those that zlib reads.
// Seeds: gzip_seeds.
//
//   tools/dev/fuzz 60 //tests/fuzz:gzip_fuzz
#include <cstddef>
#include <cstdint>

#include "tests/fuzz/gzip_check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  gyre::CheckGzip(absl::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
