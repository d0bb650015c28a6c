#include "engine/storage/directory/foreign_entry.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace gyre {
namespace {

bool IsFileOfALog(absl::string_view name) {
  constexpr size_t kOffsetDigits = 20;
  return absl::StartsWith(name, "partition.metadata") ||
         absl::StartsWith(name, "leader-epoch-checkpoint") ||
         name.find_first_not_of("0123456789") == kOffsetDigits;
}

}  // namespace

bool IsForeignEntry(FileSystem& file_system, const std::string& path) {
  const absl::StatusOr<std::vector<std::string>> names = file_system.List(path);
  if (names.ok()) return !names->empty() && absl::c_none_of(*names, IsFileOfALog);
  // A path that ends in a slash resolves to a directory only.
  return file_system.Exists(path).value_or(false) && !file_system.Exists(path + "/").value_or(true);
}

}  // namespace gyre
