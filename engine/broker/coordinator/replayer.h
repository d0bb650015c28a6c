// Feeds the batches of a coordinator's log to a state machine. The log may be Kafka's: compacted,
// compressed and with transactions.
//
// Threads: one at a time.
// Borrows: the state machine.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_REPLAYER_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_REPLAYER_H_

#include <cstdint>
#include <functional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"
#include "engine/storage/log/offset.h"

namespace gyre {

class Replayer {
 public:
  // Records below `start_offset` are deleted, although their batch may still be there.
  Replayer(StateMachine& machine, Offset start_offset)
      : machine_(machine), start_offset_(start_offset) {}

  // DATA_LOSS for a damaged batch. Unreadable records in a sound batch are skipped and counted.
  // RESOURCE_EXHAUSTED when `has_room`, which is asked before each batch, says no.
  absl::Status Replay(absl::string_view batches, const std::function<bool()>& has_room = nullptr);

  int64_t unreadable_count() const { return unreadable_count_; }

 private:
  void ReplayBatch(const RecordBatchView& batch);
  void ReplayRecords(const RecordBatchView& batch, absl::string_view payload);
  bool TryReplayRecord(const RecordBatchView& batch, const Record& record);

  StateMachine& machine_;
  const Offset start_offset_;
  int64_t unreadable_count_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_REPLAYER_H_
