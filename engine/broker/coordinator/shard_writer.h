// The host of a shard's state machine. The writer gathers records into batches for the journal and
// holds each answer until the batches before it are committed.
//
// While a batch waits for the disk, the next batch stays open. Its records could not be synced any
// sooner, and so they share one write and one sync.
//
// A writer belongs to the leader epoch in which its shard was elected. Its batches never carry a
// later epoch, because another leader may have changed the log in between.
//
// Threads: the shard's turn.
// Owns: the journal, the open batch and the held answers.  Borrows: the lane.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_SHARD_WRITER_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_SHARD_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/journal/journal.h"
#include "engine/broker/partitions/partition.h"
#include "engine/concurrent/continuation.h"
#include "engine/record/batch_builder.h"
#include "proto/wire/error_code.h"

namespace gyre {

class ShardWriter final : public StateMachineHost {
 public:
  // Runs on any handler, once for each batch and in their order. The shard passes the news on to
  // OnBatchesEnded in its next turn.
  using BatchEnded = std::function<void(bool committed)>;

  ShardWriter(PartitionRef partition, ContinuationLane& lane, int64_t timeout_ms)
      : partition_(std::move(partition)),
        leader_epoch_(partition_->leader_epoch()),
        lane_(lane),
        timeout_ms_(timeout_ms) {}

  // The partition's epoch when the writer was made. Any thread.
  int32_t leader_epoch() const { return leader_epoch_; }
  bool is_deposed() const { return partition_->leader_epoch() != leader_epoch_; }

  // Continues the log at its present end. Precondition: !has_batches_in_flight().
  void Open(BatchEnded batch_ended);
  // Drops the open batch. Held answers, and all further answers until Open, get NOT_COORDINATOR.
  void Fail();
  // As Fail, and lets go of the journal: batches in flight may never be reported.
  void Close();

  void BeginTurn(const Clock& clock);
  void OnBatchesEnded(int64_t committed_count, int64_t failed_count);
  // Times out answers, and sends the open batch unless another batch is in flight.
  void EndTurn();

  bool is_open() const { return is_open_; }
  bool has_batches_in_flight() const { return ended_count_ < sent_count_; }
  int64_t next_deadline_ms() const {
    return held_.empty() ? kNoDeadline : held_.front().deadline_ms;
  }

  // Ends the process if the writer is inconsistent. Precondition: no turn runs.
  void CheckInvariants() const;

  // StateMachineHost.
  int64_t now_ms() const override { return now_ms_; }
  int64_t wall_time_ms() const override { return wall_time_ms_; }
  size_t max_record_bytes() const override;
  void Write(absl::string_view key, std::optional<absl::string_view> value) override;
  void WhenCommitted(Done done) override;

 private:
  struct HeldAnswer {
    int64_t batch_count;  // The answer leaves when this many batches have ended.
    int64_t deadline_ms;
    Done done;
  };

  void Send(std::string batch);
  void SendOpenBatch();
  void ReleaseFirst(ErrorCode error);

  const PartitionRef partition_;
  const int32_t leader_epoch_;
  ContinuationLane& lane_;
  const int64_t timeout_ms_;

  int64_t now_ms_ = 0;
  int64_t wall_time_ms_ = 0;
  int64_t max_batch_bytes_ = 0;

  bool is_open_ = false;
  std::shared_ptr<Journal> journal_;
  BatchEnded batch_ended_;
  std::unique_ptr<BatchBuilder> open_batch_;  // null or not empty
  int64_t sent_count_ = 0;
  int64_t ended_count_ = 0;
  std::deque<HeldAnswer> held_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_SHARD_WRITER_H_
