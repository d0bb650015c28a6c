// Lines, commands and streamed bodies from arbitrary bytes, also through the decoder of the Redis
// example. The first byte seeds the cuts.
//
//   tools/dev/fuzz 60 //tests/fuzz:framing_fuzz
#include <cstddef>
#include <cstdint>
#include <numeric>

#include "tests/fuzz/framing_check.h"

// The example is a single file, and libFuzzer brings its own main.
#define main RedisServerMain
#include "tools/examples/redis_server.cc"  // NOLINT(bugprone-suspicious-include)
#undef main

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const absl::string_view input(reinterpret_cast<const char*>(data) + 1, size - 1);
  gyre::CheckFraming(input, data[0]);
  gyre::CheckCommands(input, data[0]);
  gyre::CheckStateful(CommandDecoder(), input, data[0]);
  // Large frames take a hundred times as long. All bytes choose, so few mutations inherit them.
  if (std::accumulate(data, data + size, 0U) % 128 == 0) gyre::CheckLargeFrames(input, data[0]);
  return 0;
}
