#include "engine/network/request/resize_rule.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace gyre {
namespace {

// Counts below `alike_count` are treated as that count.
absl::Status CheckStep(absl::string_view what, int32_t from, int32_t to, int32_t alike_count) {
  const int32_t least = from / 2 <= alike_count ? 1 : from / 2;
  const int64_t most = int64_t{std::max(from, alike_count)} * 2;
  if (to >= least && to <= most) return absl::OkStatus();
  const bool is_half_to_double = least == std::max(1, from / 2) && most == int64_t{from} * 2;
  return absl::OutOfRangeError(
      absl::StrCat(what, "=", to, " is out of range; from ", from, " it can go to ", least, " to ",
                   most, is_half_to_double ? " (half to double at a time)" : " in one change"));
}

}  // namespace

absl::Status CheckResize(absl::string_view what, int32_t from, int32_t to) {
  return CheckStep(what, from, to, /*alike_count=*/1);
}

absl::Status CheckNetworkResize(int32_t from, int32_t to) {
  return CheckStep("num_network_threads", from, to, /*alike_count=*/3);
}

}  // namespace gyre
