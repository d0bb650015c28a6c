// Takes the slow steps out of the appends that one request will make to many logs, and does those
// steps for several logs at once: reading an idle log's end (decision 0087), and rolling (0088).
//
// Threads: any that may block.
#ifndef GYRE_ENGINE_STORAGE_PLANNED_APPENDS_H_
#define GYRE_ENGINE_STORAGE_PLANNED_APPENDS_H_

#include <cstdint>

#include "absl/container/inlined_vector.h"
#include "absl/types/span.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/parallel_for.h"

namespace gyre {

struct PlannedAppend {
  PartitionLog* log = nullptr;
  ComingRecords records;
};
using PlannedAppends = absl::InlinedVector<PlannedAppend, 32>;

// An append repeats a step that has failed, and reports the failure. `now_ms` is wall time.
void PrepareLogsFor(absl::Span<const PlannedAppend> appends, int64_t now_ms, ThreadRange threads);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PLANNED_APPENDS_H_
