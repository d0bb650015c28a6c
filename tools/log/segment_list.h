// Lists the segments of a partition, and says why each segment is still there. The reasons come
// from the functions by which the broker plans retention and compaction.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_LOG_SEGMENT_LIST_H_
#define GYRE_TOOLS_LOG_SEGMENT_LIST_H_

#include <cstdint>

#include "absl/status/status.h"
#include "engine/fs/file_system.h"
#include "tools/log/console.h"
#include "tools/log/examination.h"
#include "tools/log/target.h"
#include "tools/log/topic_configs.h"

namespace gyre::log_tool {

// Reads batch headers only, and adds to `counts`.
absl::Status ListSegments(FileSystem& file_system, const PartitionDirectory& partition,
                          const TopicConfigs& configs, int64_t now_ms,
                          bool trusts_future_timestamps, Counts& counts, Console& console);

}  // namespace gyre::log_tool

#endif  // GYRE_TOOLS_LOG_SEGMENT_LIST_H_
