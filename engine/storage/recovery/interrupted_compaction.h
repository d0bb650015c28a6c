// Finishes a compaction that a crash interrupted. Kafka's writes the new segments under ".cleaned"
// names, renames those, the highest offset first, to ".swap", removes the old segments, and renames
// the new ones to their plain names.
//
// Threads: one at a time, before the log is opened.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_INTERRUPTED_COMPACTION_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_INTERRUPTED_COMPACTION_H_

#include <string>

#include "absl/status/status.h"
#include "engine/fs/file_system.h"

namespace gyre {

// Leaves the old segments in `directory` when not every new one had its ".swap" name, else the new
// ones; no file of the other kind stays. DATA_LOSS, with nothing removed, when a new segment is
// damaged: it may be the only one that has its records.
absl::Status FinishInterruptedCompaction(FileSystem& file_system, const std::string& directory);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_INTERRUPTED_COMPACTION_H_
