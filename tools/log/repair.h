// Applies the remedy of a finding. No file is changed in place: after an interruption at any point,
// each segment is either the old or the repaired one, and a second run finishes the work.
//
// Threads: one at a time; the caller holds the data directory's lock.
#ifndef GYRE_TOOLS_LOG_REPAIR_H_
#define GYRE_TOOLS_LOG_REPAIR_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "engine/fs/file_system.h"
#include "tools/log/examination.h"
#include "tools/log/target.h"

namespace gyre::log_tool {

// Returns a description of the change. DATA_LOSS, with advice, when the damage must stay.
// With `is_replicated`, a remedy that leaves a gap in the offsets is refused.
absl::StatusOr<std::string> Repair(FileSystem& file_system, const PartitionDirectory& partition,
                                   const Finding& finding, bool is_replicated, int64_t now_ms);

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_REPAIR_H_
