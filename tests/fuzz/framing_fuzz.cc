// Lines, trailers and streamed bodies from arbitrary bytes. The first byte seeds the cuts.
//
//   tools/dev/fuzz 60 //tests/fuzz:framing_fuzz
#include <cstddef>
#include <cstdint>

#include "tests/fuzz/framing_check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0) gyre::CheckFraming({reinterpret_cast<const char*>(data) + 1, size - 1}, data[0]);
  return 0;
}
