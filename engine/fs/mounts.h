// The file systems that are mounted where this process runs.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_FS_MOUNTS_H_
#define GYRE_ENGINE_FS_MOUNTS_H_

#include <set>
#include <string>
#include <vector>

namespace gyre {

struct Mount {
  std::string point;
  std::string device;  // "major:minor"
  std::string type;
  std::set<std::string> options;  // of the mount and of its file system
};

// The mounts of `root`/proc/self/mountinfo in their order; none where that file is missing.
std::vector<Mount> ReadMounts(const std::string& root = "");

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_MOUNTS_H_
