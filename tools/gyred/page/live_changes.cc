#include "tools/gyred/page/live_changes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace gyre {
namespace {

std::string ValueOf(absl::string_view name, const std::vector<AdminFlag>& flags) {
  const auto flag = std::ranges::find(flags, std::string(name), &AdminFlag::name);
  return flag == flags.end() ? "" : flag->value;
}

}  // namespace

void LiveChanges::Record(absl::string_view name, const std::vector<AdminFlag>& before,
                         const std::vector<AdminFlag>& after) {
  const std::string previous = ValueOf(name, before);
  MutexLock lock(mutex_);
  Change& change = by_name_[std::string(name)];
  // Several changes in a row count from the value before the first.
  if (change.to != previous) change.from = previous;
  change.to = ValueOf(name, after);
}

std::vector<std::string> LiveChanges::InForce(const std::vector<AdminFlag>& flags) {
  std::vector<std::string> lines;
  MutexLock lock(mutex_);
  for (const auto& [name, change] : by_name_) {
    if (change.to == change.from || change.to != ValueOf(name, flags)) continue;
    lines.push_back(absl::StrCat("--", name, "=", change.to));
  }
  return lines;
}

}  // namespace gyre
