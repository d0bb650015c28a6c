// Gathers the facts that the plans need from an open log.
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_LOG_FACTS_H_
#define GYRE_ENGINE_STORAGE_CLEANING_LOG_FACTS_H_

#include <cstdint>

#include "engine/storage/cleaning/cleaning_plan.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

// The facts that need no I/O.
SegmentFacts FactsOf(const LogSegment& segment);
// Asks the disk only for times that the plans would use. Precondition: the log was opened.
LogFacts FactsOf(const PartitionLog& log, int64_t now_ms);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_LOG_FACTS_H_
