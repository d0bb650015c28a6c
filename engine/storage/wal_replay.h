// Completes the opened logs from a data directory's write-ahead log. The replay only appends: an
// entry lands if it continues its log. Entries that the log already has are passed over, and all
// others go to ".aside" files. FORMAT.md has the rules.
//
// Threads: one at a time, before any other use of the logs.
#ifndef GYRE_ENGINE_STORAGE_WAL_REPLAY_H_
#define GYRE_ENGINE_STORAGE_WAL_REPLAY_H_

#include <cstdint>
#include <memory>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/parallel_for.h"
#include "engine/storage/wal/wal_reader.h"

namespace gyre {

struct WalReplay {
  wal::Contents found;
  // Not OK: some entries are neither in a synced segment nor set aside, so the file must stay.
  absl::Status is_complete;
};

enum class ReplayScope : uint8_t {
  kAllLogs,
  kSomeLogs,  // An earlier replay has dealt with the entries of all other logs.
};

// `logs` are those of all directories, because an operator may have moved a partition. Of two logs
// with one id the first counts. Entries of `deleted` partitions without a log are dropped.
// `threads` sync the logs. Fails as wal::ReadEntries.
absl::StatusOr<WalReplay> ReplayWal(DataDirectory& directory,
                                    absl::Span<const std::shared_ptr<PartitionLog>> logs,
                                    const std::set<wal::PartitionId>& deleted, ThreadRange threads,
                                    ReplayScope scope = ReplayScope::kAllLogs);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_WAL_REPLAY_H_
