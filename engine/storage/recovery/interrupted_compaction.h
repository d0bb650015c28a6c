// Finishes a compaction that a crash interrupted. The cleaner writes the new segments under
// ".cleaned" names, renames them to ".swap" (highest offset first), removes the old segments, and
// gives the new segments their plain names.
//
// Threads: one at a time, before the log is opened.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_INTERRUPTED_COMPACTION_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_INTERRUPTED_COMPACTION_H_

#include <string>

#include "absl/status/status.h"
#include "engine/fs/file_system.h"

namespace gyre {

// Keeps the new segments if all had reached their ".swap" names, otherwise the old segments. A
// damaged new segment may hold the only copy of its records: the result is DATA_LOSS, and no old
// segment is removed.
absl::Status FinishInterruptedCompaction(FileSystem& file_system, const std::string& directory);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_INTERRUPTED_COMPACTION_H_
