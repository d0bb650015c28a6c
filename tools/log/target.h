// Finds the files that a path on the command line stands for, and the facts that the surrounding
// data directory has about these files. Nothing here writes or locks.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_LOG_TARGET_H_
#define GYRE_TOOLS_LOG_TARGET_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file_system.h"

namespace gyre::log_tool {

inline constexpr absl::string_view kMetadataPartition = "__cluster_metadata-0";

enum class FileKind : uint8_t {
  kLog,
  kOffsetIndex,
  kTimeIndex,
  kTransactionIndex,
  kProducerSnapshot,
  kMetadataSnapshot,
  kOther,
};

struct FileName {
  // A "wal.*.aside" file counts as a log file that is not live.
  static FileName Parse(absl::string_view name);

  FileKind kind = FileKind::kOther;
  int64_t offset = 0;
  // False with a further suffix, such as ".swap", ".deleted" or ".aside".
  bool is_live = false;
};

struct PartitionDirectory {
  std::string PathOf(absl::string_view file_name) const;

  std::string path;
  std::string name;
  // These facts come from the data directory. A partition outside counts as closed.
  bool was_closed = true;
  int64_t recovery_point = 0;
  int64_t log_start_offset = 0;
  int64_t first_dirty_offset = 0;
  // gyred checkpoints one for a partition with other replicas, and Kafka for every partition.
  bool has_high_watermark = false;
};

enum class Scope : uint8_t { kDataDirectory, kPartition, kFile, kWal };

struct Target {
  // The directory whose write-ahead log concerns this target; may be empty.
  std::string WalDirectory() const;

  std::string path;
  Scope scope = Scope::kDataDirectory;
  std::string data_directory;  // empty when the path lies in none
  std::vector<PartitionDirectory> partitions;
  std::string file_name;  // set for Scope::kFile
  // Damaged checkpoints and missing partitions, when the path names a whole data directory.
  std::vector<std::string> damage;
};

// `path` is absolute, and has no slash at its end. `siblings` are the other data directories of the
// same broker, to and from which an operator may have moved partitions.
absl::StatusOr<Target> FindTarget(FileSystem& file_system, const std::string& path,
                                  const std::vector<std::string>& siblings = {});

std::string WalPathOf(absl::string_view directory);

// The base offsets of the segments among the sorted `names`.
std::vector<int64_t> SegmentBases(const std::vector<std::string>& names);

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_TARGET_H_
