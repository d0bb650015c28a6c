// A SharePartition at work on the partition's leader. This class loads the state, stores each
// change, ends locks on time, reads the log for fetches, and wakes the fetches that wait. It lives
// for one leader epoch; after an unload a new object starts from the stored state.
//
// Waiting fetches are woken one at a time, in turns, and a fetch that leaves wakes the
// next if records are left. So a freed batch costs one turn, however many members wait.
//
// Threads: any; CountReadyBytes blocks on the disk, and so does TryAcquire on a handler. The lock
// is never held over I/O, over a call of the channel or over a callback other than Waiter::Wake.
// Lock order: ShareLeader's lock, the Partition's lock, mutex_, a waiter's or the timer's lock.
// Owns: itself, by references: one each of the leader's table, the timer, the lane, a call and a
// session.
// Borrows: the context, until it is unloaded.
#ifndef GYRE_ENGINE_BROKER_SHARE_LEADER_LOADED_SHARE_PARTITION_H_
#define GYRE_ENGINE_BROKER_SHARE_LEADER_LOADED_SHARE_PARTITION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/clock.h"
#include "engine/base/intrusive_list.h"
#include "engine/base/ref_ptr.h"
#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/metadata/group_configs.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/share/channel/share_state_channel.h"
#include "engine/broker/share/dead_letters/dead_letter_sender.h"
#include "engine/broker/share/leader/share_leader_counts.h"
#include "engine/broker/share/partition/share_partition.h"
#include "engine/concurrent/counted_continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file_slice.h"
#include "engine/storage/direct/tail_window.h"
#include "engine/timer/timer.h"
#include "proto/wire/error_code.h"

namespace gyre {

class LoadedSharePartition;

// An error for a share consumer.
struct ShareError {
  bool ok() const { return code == ErrorCode::kNone; }

  ErrorCode code = ErrorCode::kNone;
  absl::string_view message;  // static storage; may be empty
};

inline constexpr ShareError kShareStateNotLoaded = {
    ErrorCode::kUnknownTopicOrPartition,
    "This broker has no locks of the group on the partition; the records will be delivered again."};

// The parts that all share-partitions of a broker use.
struct SharePartitionContext {
  ShareStateChannel& channel;
  DeadLetterSender& dead_letters;
  const Clock& clock;
  Timer& timer;
  ContinuationLane& lane;
  CoordinatorMemory& memory;
  ShareLeaderCounts& counts;
  // Runs once for each share-partition, under no lock.
  std::function<void(const LoadedSharePartition&)> on_unloaded;
};

class LoadedSharePartition final : public CountedContinuation,
                                   private PartitionListener,
                                   private TimerEntry {
 public:
  using GroupValues = std::shared_ptr<const ShareGroupValues>;
  using Acknowledged = absl::AnyInvocable<void(ShareError error)>;

  // A session's place in the queue, from Poll to Leave or Wake. The share-partition's lock guards
  // the links.
  class Waiter : public IntrusiveListNode<> {
   public:
    // Runs under that lock. True: a fetch will acquire or Leave, so the next waiter may sleep on.
    virtual bool Wake() = 0;

   protected:
    ~Waiter() = default;
  };
  // The offsets among which a fetch would find records.
  struct Offer {
    bool has_records() const { return from_offset < bound_offset; }

    ShareError error = {};
    int64_t from_offset = 0;
    int64_t bound_offset = 0;
    int64_t room = 0;     // the offsets from from_offset on that fit into the window
    bool is_new = false;  // None of the offsets was delivered before.
    bool reads_committed = false;
  };
  struct Delivery {
    ErrorCode error = ErrorCode::kNone;
    std::vector<AcquiredRange> ranges;
    FileSlice slice = {};  // the batches from the first range to the last
    RecentBytes recent = {};
    bool is_too_large = false;  // The first batch exceeds max_bytes.
  };

  LoadedSharePartition(const SharePartitionContext& context, SharePartitionKey key,
                       PartitionRef partition, GroupValues values);

  const SharePartitionKey& key() const { return key_; }

  // --- For the leader's table. Only Load and Unload must be called outside the table's lock.

  // The first two calls, in this order. Unload must follow some time.
  void Listen() ABSL_LOCKS_EXCLUDED(mutex_);
  void Load() ABSL_LOCKS_EXCLUDED(mutex_);
  // Waiting fetches and acknowledgements get `why`. Does nothing the second time.
  void Unload(ShareError why) ABSL_LOCKS_EXCLUDED(mutex_);
  // Unloads once all changes are stored and all dead letters are out, or once a write has failed.
  void UnloadWhenIdle() ABSL_LOCKS_EXCLUDED(mutex_);
  // Takes UnloadWhenIdle back. False: it is too late.
  bool TryKeep() ABSL_LOCKS_EXCLUDED(mutex_);
  void SetValues(GroupValues values) ABSL_LOCKS_EXCLUDED(mutex_);

  // --- For fetches.

  // Also queues the waiter, which is then woken when a later offer may be better. While the state
  // loads, the offer is empty.
  Offer Poll(Waiter& waiter) ABSL_LOCKS_EXCLUDED(mutex_);
  void Leave(Waiter& waiter) ABSL_LOCKS_EXCLUDED(mutex_);
  // Whether the waiter is still queued, and nothing is on offer.
  bool IsWaiting(const Waiter& waiter) const ABSL_LOCKS_EXCLUDED(mutex_);
  // The size of the offer's batches, or `enough_bytes` if waiting would add nothing.
  int64_t CountReadyBytes(const Offer& offer, int64_t enough_bytes) const;
  // The delivery is empty if another fetch was quicker, if the first batch is too large, or if the
  // batches were all aborted. The caller then polls again, or leaves. None: the read needs a thread
  // that may block.
  std::optional<Delivery> TryAcquire(const Offer& offer, absl::string_view member_id,
                                     const AcquireLimits& limits, int64_t max_bytes,
                                     bool min_one_batch) ABSL_LOCKS_EXCLUDED(mutex_);

  // --- For acknowledgements.

  // `done` runs on any thread, before or after the return, and must not block. Without an error,
  // the change is stored. See ShareStateRequest for `inline_lane`.
  void Acknowledge(absl::string_view member_id, absl::Span<const Acknowledgement> acknowledgements,
                   bool may_renew, InlineLane* inline_lane, Acknowledged done)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void ReleaseMember(absl::string_view member_id) ABSL_LOCKS_EXCLUDED(mutex_);

  void CheckInvariants() const override ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  enum class Stage : uint8_t {
    kReading,        // from the share coordinator
    kChoosingStart,  // by share.auto.offset.reset, in the next turn
    kStoringStart,
    kPausing,  // until another attempt to load
    kServing,
    kUnloaded,
  };
  struct WaitingAcknowledgement {
    uint64_t write_id = 0;
    Acknowledged done;
  };
  struct Answer {
    Acknowledged done;
    ShareError error;
  };
  // The calls that a change under the lock has made due.
  struct Effects {
    bool must_load = false;
    std::optional<ShareOffsetReset> reset;  // for StoreStart
    std::optional<SharePartitionWrite> write;
    InlineLane* inline_lane = nullptr;  // of the write
    std::vector<DeadLetterRange> dead_letters;
    absl::InlinedVector<Answer, 2> answers;
    bool has_reader_at_end = false;
    bool has_unloaded = false;
  };
  static constexpr int64_t kNever = INT64_MAX;

  ~LoadedSharePartition() override = default;

  // loaded_share_partition_state.cc: loading, storing and unloading.
  void OnRead(const ShareStateResult& result) ABSL_LOCKS_EXCLUDED(mutex_);
  void StoreStart(const ShareOffsetReset& reset) ABSL_LOCKS_EXCLUDED(mutex_);
  // `stored` is the whole state, unless `result` is an error.
  void EndLoad(const ShareStateResult& result, const ShareState& stored)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void OnWritten(uint64_t write_id, const ShareStateResult& result) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnDeadLettersDone() ABSL_LOCKS_EXCLUDED(mutex_);
  void MarkUnloaded(ShareError why, Effects& effects) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Ends each change: finds the work that is due, sets the timer and counts the memory.
  void Advance(Effects& effects) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Apply(Effects effects) ABSL_LOCKS_EXCLUDED(mutex_);
  SharePartitionRules Rules() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void CountMemory() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  void OnPartitionChanged(const Partition& partition) override ABSL_LOCKS_EXCLUDED(mutex_);
  // kNone while this broker leads in leader_epoch_.
  ErrorCode CheckLeadership() const;
  Offer MakeOffer() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsAtEnd(const Offer& offer) const;
  void MaybeWakeFetch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SetTimer(int64_t deadline_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnTimer() ABSL_LOCKS_EXCLUDED(mutex_);
  void RequestTurn() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Runs on a handler: ends locks and pauses, and notices a lost leadership.
  void Run() override ABSL_LOCKS_EXCLUDED(mutex_);

  const SharePartitionContext& context_;
  const SharePartitionKey key_;
  const PartitionRef partition_;
  const int32_t leader_epoch_;

  mutable Mutex mutex_;
  Stage stage_ ABSL_GUARDED_BY(mutex_) = Stage::kReading;
  GroupValues values_ ABSL_GUARDED_BY(mutex_);
  int32_t state_epoch_ ABSL_GUARDED_BY(mutex_) = 0;                  // from kChoosingStart on
  std::unique_ptr<SharePartition> records_ ABSL_GUARDED_BY(mutex_);  // only while kServing
  ShareError why_unloaded_ ABSL_GUARDED_BY(mutex_);
  IntrusiveList<Waiter> fetches_ ABSL_GUARDED_BY(mutex_);
  std::vector<WaitingAcknowledgement> acknowledgements_ ABSL_GUARDED_BY(mutex_);
  // After a failure, no call goes to the coordinator before this time.
  int64_t pause_end_ms_ ABSL_GUARDED_BY(mutex_) = kNever;
  int64_t timer_deadline_ms_ ABSL_GUARDED_BY(mutex_) = kNever;
  int64_t counted_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_wanted_ ABSL_GUARDED_BY(mutex_) = true;
  bool has_letters_out_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_turn_posted_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_LEADER_LOADED_SHARE_PARTITION_H_
