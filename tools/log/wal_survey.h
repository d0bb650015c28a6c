// Compares a data directory's write-ahead log with the segments, and finds the pending entries:
// those whose records the segments lack. Nothing here writes.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_LOG_WAL_SURVEY_H_
#define GYRE_TOOLS_LOG_WAL_SURVEY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/fs/file_system.h"
#include "engine/storage/wal/wal_format.h"
#include "tools/log/target.h"

namespace gyre::log_tool {

using PartitionsById = std::map<wal::PartitionId, PartitionDirectory>;

// The partitions of `data_directories` that have a readable topic id. Of two partitions with one id
// the first counts.
PartitionsById IdentifyPartitions(FileSystem& file_system,
                                  const std::vector<std::string>& data_directories);

struct WalSurvey {
  bool needs_replay() const { return entry_count > 0 || !damage.empty(); }

  int64_t entry_count = 0;
  // Each line begins with a path.
  std::vector<std::string> damage;
  std::vector<std::string> pending;  // a line for each partition
};

// Looks for the entries' partitions in `directory`, and then in `others`, to which an operator may
// have moved a partition. With `only_partition` (a path), no other partition is read or listed.
// Fails as wal::ReadEntries.
absl::StatusOr<WalSurvey> SurveyWal(FileSystem& file_system, const std::string& directory,
                                    const std::vector<std::string>& others,
                                    const std::string& only_partition = "");

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_WAL_SURVEY_H_
