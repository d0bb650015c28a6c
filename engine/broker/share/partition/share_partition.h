// One partition as one share group consumes it, at the partition's leader (KIP-932): which records
// are available, which member holds which until when, and which are finished.
//
// After any call the owner looks for work: TakeWrite, TakeDeadLetters, next_deadline_ms, and
// next_fetch_offset for the waiting fetches. One write is under way at a time, and all changes that
// come meanwhile share the next write. An acquisition is never stored.
//
// A call takes time in proportion to the number of runs (record_window.h) and to its arguments.
// The accessors take constant time.
//
// Threads: a plain value, without clock, lock or I/O.
// Invariants: an offset has at most one holder; an acknowledgement takes effect only once its write
// has succeeded; the stored start offset never passes an unfinished offset of the log.
#ifndef GYRE_ENGINE_BROKER_SHARE_PARTITION_SHARE_PARTITION_H_
#define GYRE_ENGINE_BROKER_SHARE_PARTITION_SHARE_PARTITION_H_

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/share/partition/record_window.h"
#include "engine/broker/share/partition/share_partition_messages.h"
#include "engine/broker/share/state/share_state.h"

namespace gyre {

class SharePartition {
 public:
  // `stored` is the answer of a read, with this leader's epoch. The constructor skips ranges that
  // no leader can have written. Precondition: the start offset is decided.
  SharePartition(const ShareState& stored, const SharePartitionRules& rules);

  // Locks that exist keep their deadlines.
  void SetRules(const SharePartitionRules& rules);
  const SharePartitionRules& rules() const { return rules_; }

  // --- Fetching.

  // The lowest offset that a fetch could acquire. None while the window is full.
  std::optional<int64_t> next_fetch_offset() const { return next_fetch_offset_; }
  // Locks available offsets of `excerpt` for the member, and returns them in ascending order. Other
  // calls may have come since the excerpt was read. If the excerpt holds next_fetch_offset() and
  // max_records is positive, the call acquires an offset or moves next_fetch_offset().
  std::vector<AcquiredRange> Acquire(absl::string_view member_id, const AcquireLimits& limits,
                                     const LogExcerpt& excerpt, int64_t now_ms);
  // The log has lost the offsets below `offset`. They are finished, without dead letters.
  void OnLogStart(int64_t offset);

  // --- Ending locks.

  // Applies all acknowledgements or none. `may_renew` is the request's is_renew_ack. Errors:
  // INVALID_REQUEST, INVALID_RECORD_STATE. Offsets below the start offset are ignored.
  AcknowledgeResult Acknowledge(absl::string_view member_id,
                                absl::Span<const Acknowledgement> acknowledgements, bool may_renew,
                                int64_t now_ms);
  // Releases all that the member holds.
  void ReleaseMember(absl::string_view member_id);
  // The time at which the first lock ends.
  std::optional<int64_t> next_deadline_ms() const { return next_deadline_ms_; }
  void ExpireLocks(int64_t now_ms);

  // --- Storing.

  // None while a write is under way, or if all is stored. OnWritten must follow.
  std::optional<SharePartitionWrite> TakeWrite();
  // A failure gives the offsets that the write acknowledged back to their holders. TakeWrite then
  // has a write at once, so an owner pauses after a failure that took no time.
  void OnWritten(bool is_stored);
  // Whether a write is under way or due.
  bool has_unstored_changes() const { return is_writing_ || has_changes_; }

  // --- Dead letters.

  // The stored offsets that wait for their letters, ascending; none while earlier ones are out.
  // Unless the result is empty, OnDeadLettersDone must follow.
  std::vector<DeadLetterRange> TakeDeadLetters();
  // Archives the offsets that TakeDeadLetters returned, whether their letters were written or not.
  void OnDeadLettersDone();

  // --- Inspection.

  // All lower offsets are finished.
  int64_t start_offset() const { return window_.start_offset(); }
  // The offset after the last tracked one.
  int64_t end_offset() const { return window_.end_offset(); }
  // The counts since the last call.
  SharePartitionCounts TakeCounts() { return std::exchange(counts_, {}); }
  // Beyond sizeof(SharePartition).
  int64_t memory_bytes() const;
  // Ends the process if the state is inconsistent.
  void CheckInvariants() const;

 private:
  // These three change a run's state and leave its lock.
  void Release(RecordRun& run);
  void GiveUp(RecordRun& run, DeadLetterCause cause) const;
  void Apply(AcknowledgeType type, int64_t now_ms, RecordRun& run);
  AcknowledgeResult CheckHolder(uint64_t holder,
                                absl::Span<const Acknowledgement> acknowledgements);
  // The write after which the offsets from `first_offset` to the start are stored as finished.
  uint64_t WriteThatFinishes(int64_t first_offset) const;
  // Ends each call that changes a run: compacts the window, and derives the members below.
  void FinishChange();

  const int32_t state_epoch_;
  const int32_t leader_epoch_;
  SharePartitionRules rules_;
  RecordWindow window_;
  SharePartitionCounts counts_;
  std::vector<DeadLetterRange> letters_under_way_;

  uint64_t last_write_id_ = 0;
  bool is_writing_ = false;
  int64_t stored_start_offset_;
  int64_t written_start_offset_;  // of the write under way; else the stored one

  std::optional<int64_t> next_fetch_offset_;
  std::optional<int64_t> next_deadline_ms_;
  bool has_changes_ = false;  // that no write has taken
  bool has_due_letters_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_PARTITION_SHARE_PARTITION_H_
