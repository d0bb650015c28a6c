// The offsets that a share-partition tracks, as runs of offsets in the same state. A run is split
// only where a change begins or ends, so the work follows the number of runs and not of records.
//
// Threads: a plain value.
// Invariant: the runs are not empty, and cover [start_offset, end_offset) in order without gaps.
#ifndef GYRE_ENGINE_BROKER_SHARE_PARTITION_RECORD_WINDOW_H_
#define GYRE_ENGINE_BROKER_SHARE_PARTITION_RECORD_WINDOW_H_

#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "engine/broker/share/partition/share_partition_messages.h"
#include "engine/broker/share/state/share_state.h"

namespace gyre {

struct RecordRun {
  // How far the run's state has come on its way to the share coordinator.
  enum class Storage : uint8_t { kStored, kChanged, kWriting };

  int64_t size() const { return last_offset - first_offset + 1; }
  bool is_finished() const {
    return state == DeliveryState::kAcknowledged || state == DeliveryState::kArchived;
  }
  bool is_acquirable() const { return state == DeliveryState::kAvailable && !is_tentative; }

  int64_t first_offset = 0;
  int64_t last_offset = 0;
  // The lock, while the run is acquired or tentative; otherwise 0.
  uint64_t holder = 0;
  int64_t deadline_ms = 0;
  // The number of offsets with which the run was first delivered. Suspects travel in fractions of
  // it.
  int32_t first_delivery_size = 0;
  int16_t delivery_count = 0;
  DeliveryState state = DeliveryState::kAvailable;
  Storage storage = Storage::kStored;
  // An acknowledgement set the state. If its write fails, the run is acquired again.
  bool is_tentative = false;
  DeadLetterCause cause = DeadLetterCause::kRejected;  // of kArchiving

  bool operator==(const RecordRun&) const = default;
};

class RecordWindow {
 public:
  explicit RecordWindow(int64_t start_offset) : start_offset_(start_offset) {}

  int64_t start_offset() const { return start_offset_; }
  // The offset after the last tracked one.
  int64_t end_offset() const {
    return runs_.empty() ? start_offset_ : runs_.back().last_offset + 1;
  }
  absl::Span<const RecordRun> runs() const { return runs_; }
  // A caller may change all but the offsets.
  absl::Span<RecordRun> runs() { return absl::MakeSpan(runs_); }
  // The runs that overlap [first_offset, last_offset].
  absl::Span<RecordRun> Overlapping(int64_t first_offset, int64_t last_offset);

  // Tracks the offsets below `end_offset` too, as available and never delivered.
  void ExtendTo(int64_t end_offset);
  // Precondition: the run begins at end_offset() or later.
  void Append(const RecordRun& run);
  // Makes each tracked one of the ascending `offsets` the first of a run, in one pass.
  void SplitAt(absl::Span<const int64_t> offsets);
  // Forgets the offsets below `offset`, whatever their state.
  void DropBelow(int64_t offset);
  // Joins equal neighbours, and moves the start over the runs that are finished for good.
  void Compact();

  int64_t memory_bytes() const {
    return static_cast<int64_t>(runs_.capacity() * sizeof(RecordRun));
  }
  // Ends the process if the window is inconsistent.
  void CheckInvariants() const;

 private:
  int64_t start_offset_;
  std::vector<RecordRun> runs_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_PARTITION_RECORD_WINDOW_H_
