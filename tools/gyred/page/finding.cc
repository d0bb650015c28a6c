#include "tools/gyred/page/finding.h"

#include <algorithm>

#include "absl/strings/ascii.h"

namespace gyre {

std::string ShownName(absl::string_view name) {
  constexpr size_t kMaxBytes = 255;
  std::string shown(name.substr(0, kMaxBytes));
  std::ranges::replace_if(shown, absl::ascii_iscntrl, '?');
  if (name.size() > kMaxBytes) shown += "...";
  return shown;
}

std::string ShownDuration(int64_t ms) {
  const int64_t seconds = std::max<int64_t>(ms, 0) / 1000;
  if (seconds < 120) return absl::StrCat(seconds, " s");
  if (seconds < 7200) return absl::StrCat(seconds / 60, " min");
  return absl::StrCat(seconds / 3600, " h");
}

std::string ShownRecords(int64_t count) {
  return absl::StrCat(count, count == 1 ? " record" : " records");
}

}  // namespace gyre
