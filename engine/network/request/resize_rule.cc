#include "engine/network/request/resize_rule.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace gyre {

absl::Status CheckResize(absl::string_view what, int32_t from, int32_t to) {
  const int32_t least = std::max(1, from / 2);
  const int64_t most = int64_t{from} * 2;
  if (to >= least && to <= most) return absl::OkStatus();
  return absl::OutOfRangeError(absl::StrCat(what, "=", to, " is out of range; from ", from,
                                            " it can go to ", least, " to ", most,
                                            " (half to double at a time)"));
}

absl::Status CheckNetworkResize(int32_t from, int32_t to) {
  constexpr int32_t kUsualCount = 3;
  if (from >= kUsualCount) return CheckResize("num_network_threads", from, to);
  if (to >= 1 && to <= 2 * kUsualCount) return absl::OkStatus();
  return absl::OutOfRangeError(absl::StrCat("num_network_threads=", to, " is out of range; from ",
                                            from, " it can go to 1 to ", 2 * kUsualCount));
}

}  // namespace gyre
