// Replays write-ahead logs without a broker, through the code of the broker's start. The
// directories are left without a clean-stop marker: records may be lost, so the next start must
// begin new leader epochs.
//
// Threads: one at a time; the caller holds no lock of the directories.
#ifndef GYRE_TOOLS_LOG_REPLAY_H_
#define GYRE_TOOLS_LOG_REPLAY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/fs/file_system.h"

namespace gyre::log_tool {

// Divides data directories by their cluster and node, since partitions move only within a broker.
std::vector<std::vector<std::string>> GroupByBroker(FileSystem& file_system,
                                                    const std::vector<std::string>& directories);

// Recovers every log of one broker's `directories`, replays, syncs, and removes the write-ahead
// logs. A write-ahead log with entries for an offline partition stays, which is no error.
absl::Status Replay(FileSystem& file_system, const std::vector<std::string>& directories);

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_REPLAY_H_
