#include "engine/fs/mounts.h"

#include <fstream>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace gyre {
namespace {

// A line of mountinfo (proc(5)): id, parent, device, root, point, options, tags, "-", type, source,
// further options.
std::optional<Mount> ParseMount(absl::string_view line) {
  const std::vector<std::string> fields = absl::StrSplit(line, ' ');
  const auto dash = absl::c_find(fields, "-");
  if (dash - fields.begin() < 6 || fields.end() - dash < 4) return std::nullopt;
  Mount mount;
  if (!absl::CUnescape(fields[4], &mount.point)) return std::nullopt;
  mount.device = fields[2];
  mount.type = dash[1];
  mount.options = absl::StrSplit(absl::StrCat(fields[5], ",", dash[3]), ',');
  return mount;
}

}  // namespace

std::vector<Mount> ReadMounts(const std::string& root) {
  std::vector<Mount> mounts;
  std::ifstream file(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(file, line);) {
    if (std::optional<Mount> mount = ParseMount(line)) mounts.push_back(*std::move(mount));
  }
  return mounts;
}

}  // namespace gyre
