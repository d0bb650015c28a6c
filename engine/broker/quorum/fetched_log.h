// The offsets and epochs of the local copy of the metadata log, as the copy will be once the disk
// has caught up. Judges a leader's batches and truncations before they reach the disk.
//
// Threads: one at a time. No clock, lock or I/O.
// Invariant: the high watermark lies on a border of batches and never falls; epochs never fall.
#ifndef GYRE_ENGINE_BROKER_QUORUM_FETCHED_LOG_H_
#define GYRE_ENGINE_BROKER_QUORUM_FETCHED_LOG_H_

#include <cstdint>
#include <deque>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/broker/quorum/log_edit.h"
#include "engine/storage/log/offset.h"

namespace gyre {

class FetchedLog {
 public:
  struct Batch {
    Offset base_offset;
    LogBorder border;
    uint32_t crc = 0;
    int32_t size_bytes = 0;
  };

  // A log whose records up to `committed` are in a snapshot.
  explicit FetchedLog(LogBorder committed = {}) : committed_(committed) {}

  LogBorder end() const { return tail_.empty() ? committed_ : tail_.back().border; }
  Offset high_watermark() const { return committed_.end_offset; }
  int64_t uncommitted_bytes() const { return uncommitted_bytes_; }
  // The last batch that has neither a later offset nor a later epoch than `limit`. Of the committed
  // batches only the last is known, and none of a snapshot.
  std::optional<Batch> LastBatchWithin(LogBorder limit) const;

  // Adds the whole batches of `records`, and returns their bytes; a leader may cut the last batch
  // short. INVALID_ARGUMENT, and no change, unless the batches are intact, continue the log without
  // a gap, and have no epoch above `leader_epoch`.
  absl::StatusOr<absl::string_view> Append(absl::string_view records, int32_t leader_epoch);
  // Commits the batches that lie wholly below `offset`. Precondition: the leader that names the
  // offset has found no divergence.
  void CommitBelow(Offset offset);
  // Drops the batches that a leader lacks whose largest epoch up to end().epoch ends at `leaders`.
  // DATA_LOSS if a committed batch would go, INVALID_ARGUMENT if no batch would; no change then.
  absl::Status TruncateToMatch(LogBorder leaders);

  void CheckInvariants() const;

 private:
  LogBorder committed_;
  std::optional<Batch> last_committed_;
  std::deque<Batch> tail_;  // the batches above the high watermark
  int64_t uncommitted_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_FETCHED_LOG_H_
