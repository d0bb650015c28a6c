// Chooses the offsets that one fetch acquires from a share-partition.
//
// Threads: a pure function.
#ifndef GYRE_ENGINE_BROKER_SHARE_PARTITION_ACQUISITION_PLAN_H_
#define GYRE_ENGINE_BROKER_SHARE_PARTITION_ACQUISITION_PLAN_H_

#include <cstdint>

#include "absl/container/inlined_vector.h"
#include "engine/broker/share/partition/record_window.h"
#include "engine/broker/share/partition/share_partition_messages.h"

namespace gyre {

// Rounding up to a batch's end takes at most this many offsets beyond max_record_locks. A batch may
// claim 2^31 offsets, and a client may give each offset another state.
inline constexpr int64_t kMaxWindowOverrun = 1 << 15;

// Acquirable offsets with the same delivery count.
struct AcquisitionStep {
  enum class Action : uint8_t { kAcquire, kArchive };

  int64_t size() const { return last_offset - first_offset + 1; }

  int64_t first_offset = 0;
  int64_t last_offset = 0;
  int16_t delivery_count = 0;  // before the step; 0 with kArchive
  Action action = Action::kAcquire;
};

using AcquisitionPlan = absl::InlinedVector<AcquisitionStep, 4>;

// The steps ascend. Offsets without a batch and those of aborted batches are archived.
//
// A record that was delivered half as often as the limit allows is a suspect: it may be the record
// that makes consumers fail. Suspects are delivered apart from other records, in halves, then in
// quarters, and at the last attempt alone, so that their neighbours do not reach the limit too.
AcquisitionPlan PlanAcquisition(const RecordWindow& window, const SharePartitionRules& rules,
                                const AcquireLimits& limits, const LogExcerpt& excerpt);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_PARTITION_ACQUISITION_PLAN_H_
