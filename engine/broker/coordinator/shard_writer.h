// The host of a shard's state machine. The writer gathers records into batches for the journal and
// holds each answer until the batches before it are committed.
//
// While a batch waits for the disk or the replicas, the next batches stay unsent. Their records
// could not be committed any sooner, and so they share one durable write. An answer that times out
// leaves its records in place: they count once the commit comes.
//
// A writer belongs to the leader epoch in which its shard was elected. Its batches never carry a
// later epoch, because another leader may have changed the log in between.
//
// Threads: the shard's turn.
// Owns: the journal, the unsent batches and the held answers.  Borrows: the lane.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_SHARD_WRITER_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_SHARD_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/fifo.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/coordinator/unsent_batches.h"
#include "engine/broker/journal/journal.h"
#include "engine/broker/partitions/partition.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/inline_lane.h"
#include "engine/record/transaction_marker.h"
#include "proto/wire/error_code.h"

namespace gyre {

class ShardWriter final : public StateMachineHost {
 public:
  // Runs on a handler or a processor, once for each batch and in their order. The shard passes the
  // news on to OnBatchesEnded in its next turn.
  using BatchEnded = std::function<void(bool committed)>;

  // See is_backed_up.
  static constexpr int64_t kMaxOverdueBytes = 256 << 10;

  ShardWriter(PartitionRef partition, ContinuationLane& lane, int64_t timeout_ms,
              bool writes_on_full_disk)
      : partition_(std::move(partition)),
        leader_epoch_(partition_->leader_epoch()),
        lane_(lane),
        timeout_ms_(timeout_ms),
        writes_on_full_disk_(writes_on_full_disk),
        unsent_(leader_epoch_) {}

  // The partition's epoch when the writer was made. Any thread.
  int32_t leader_epoch() const override { return leader_epoch_; }
  bool is_deposed() const { return partition_->leader_epoch() != leader_epoch_; }

  // Continues the log at its present end. Precondition: !has_batches_in_flight().
  void Open(BatchEnded batch_ended, Poster poster);
  // Drops the unsent batches. Held answers, and all further answers until Open, get
  // NOT_COORDINATOR.
  void Fail();
  // As Fail, and lets go of the journal: batches in flight may never be reported.
  void Close();

  void BeginTurn(int64_t now_ms) { now_ms_ = now_ms; }
  // Reads the wall clock and the limit of a batch. A turn calls this before the state machine runs.
  void PrepareWrites(const Clock& clock);
  void OnBatchesEnded(int64_t committed_count, int64_t failed_count);
  // Times out answers, and sends the unsent batches unless a batch is in flight.
  void EndTurn();

  // Appends a marker that the log will not fence.
  void WriteMarker(const TransactionMarker& marker);

  // As WhenCommitted; see ShardOperation::inline_lane.
  void AnswerWhenCommitted(Done done, InlineLane* inline_lane);
  // True if a processor may release the held answers and send the unsent batches.
  bool has_only_brief_work() const;
  // The lane in which the next commit is awaited. Null: the handlers'.
  InlineLane* inline_lane() const {
    return !held_.empty() && has_only_brief_work() ? held_.front().inline_lane : nullptr;
  }

  bool is_open() const { return is_open_; }
  // True while a commit is overdue and more than kMaxOverdueBytes were unsent when a turn began.
  // The shard then runs no requests. Before the timeout, the requests that wait bound the bytes.
  bool is_backed_up() const { return is_backed_up_; }
  bool has_batches_in_flight() const { return ended_count_ < sent_count_; }
  // The batches so far, sent or not, and the first of them that are committed or have failed.
  int64_t batch_count() const { return sent_count_ + unsent_.count(); }
  int64_t ended_count() const { return ended_count_; }
  // The calls of WriteInTransaction so far.
  int64_t pending_record_count() const { return pending_record_count_; }
  int64_t next_deadline_ms() const {
    return held_.empty() ? kNoDeadline : held_.front().deadline_ms;
  }

  // Ends the process if the writer is inconsistent. Precondition: no turn runs.
  void CheckInvariants() const;

  // StateMachineHost.
  int64_t now_ms() const override { return now_ms_; }
  int64_t wall_time_ms() const override { return wall_time_ms_; }
  bool is_disk_full() const override;
  bool lacks_replicas() const override;
  bool has_followers() const override { return partition_->has_followers(); }
  size_t max_record_bytes() const override { return unsent_.max_record_bytes(); }
  void Write(absl::string_view key, std::optional<absl::string_view> value) override;
  void WriteInTransaction(ProducerIdAndEpoch producer, absl::string_view key,
                          std::optional<absl::string_view> value) override;
  void EndAtomicWrite() override { unsent_.EndAtomicWrite(); }
  void WhenCommitted(Done done) override { AnswerWhenCommitted(std::move(done), nullptr); }
  Offset log_end_offset() const override { return Offset(partition_->log().log_end_offset()); }
  void DeleteRecordsBefore(Offset offset) override;
  Poster poster() const override { return poster_; }

 private:
  struct HeldAnswer {
    int64_t batch_count;  // The answer leaves when this many batches have ended.
    int64_t deadline_ms;
    Done done;
    InlineLane* inline_lane;
  };

  void Add(ProducerIdAndEpoch producer, absl::string_view key,
           std::optional<absl::string_view> value);
  Journal::Done BatchEndedCallback() const;
  void SendUnsent();
  void TimeOutAnswers();
  void ReleaseFirst(ErrorCode error);

  const PartitionRef partition_;
  const int32_t leader_epoch_;
  ContinuationLane& lane_;
  const int64_t timeout_ms_;
  const bool writes_on_full_disk_;

  int64_t now_ms_ = 0;
  int64_t wall_time_ms_ = 0;

  bool is_open_ = false;
  std::shared_ptr<Journal> journal_;
  std::shared_ptr<const BatchEnded> batch_ended_;
  Poster poster_;
  UnsentBatches unsent_;
  int64_t pending_record_count_ = 0;
  int64_t sent_count_ = 0;
  int64_t ended_count_ = 0;
  int64_t sent_at_ms_ = 0;  // of the batches in flight
  bool is_backed_up_ = false;
  Fifo<HeldAnswer> held_{/*max_kept_count=*/128};
  size_t held_for_handler_count_ = 0;  // the held answers without an inline lane
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_SHARD_WRITER_H_
