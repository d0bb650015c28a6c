// gyre_log's search for whole batches, on arbitrary bytes. A fuzzer cannot guess a CRC, so the
// input is also read as a recipe that mixes whole batches, nested batches and damage.
//
//   tools/dev/fuzz 60 //tests/fuzz:salvage_fuzz
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/record/batch_builder.h"
#include "tests/fuzz/salvage_check.h"

namespace gyre::log_tool {
namespace {

constexpr size_t kMaxLogBytes = 16 << 10;

// Each step takes three bytes: an action, a distance from the log's end, and a value.
std::string FollowRecipe(absl::string_view recipe) {
  std::string log;
  for (; recipe.size() >= 3 && log.size() < kMaxLogBytes; recipe.remove_prefix(3)) {
    const size_t at = log.size() - static_cast<uint8_t>(recipe[1]) % (log.size() + 1);
    const auto value = static_cast<uint8_t>(recipe[2]);
    const int action = recipe[0] & 3;
    if (action == 0) log += BatchBuilder({.base_offset = value}).Add(1, "", log.substr(at)).Build();
    if (action == 1) log.replace(at, 1, 1, recipe[2]);
    if (action == 2) log.erase(at, value);
    if (action == 3) log.insert(at, value, '\0');
  }
  return log;
}

}  // namespace
}  // namespace gyre::log_tool

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  gyre::log_tool::CheckSalvage(bytes);
  gyre::log_tool::CheckSalvage(gyre::log_tool::FollowRecipe(bytes));
  return 0;
}
