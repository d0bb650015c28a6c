// All that one log knows about its producers, kept across starts: their sequences and open
// transactions, the snapshots of both, and the aborted transactions. Every roll and every clean
// stop leaves a snapshot unless the log has no producers, so a start replays at most the last
// segment (decision 0017).
//
// Threads: one at a time; open_transactions() and aborted_transactions() any.
// Borrows: the FileSystem, the clock and the log's segments.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_MANAGER_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_MANAGER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/fs/file_system.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/producers/log_location.h"
#include "engine/storage/producers/open_transactions.h"
#include "engine/storage/producers/producer_budget.h"
#include "engine/storage/producers/producer_state.h"
#include "engine/storage/producers/snapshot_files.h"
#include "engine/storage/producers/transaction_index.h"
#include "engine/storage/segment/log_segments.h"

namespace gyre {

class ProducerStateManager {
 public:
  ProducerStateManager(FileSystem& file_system, std::string directory, const Clock& clock,
                       const LogSegments& segments, std::shared_ptr<ProducerBudget> budget);

  ProducerState& state() { return state_; }
  TransactionIndex& index() { return index_; }
  OpenTransactions& open_transactions() { return open_transactions_; }
  const AbortedTransactions& aborted_transactions() const { return index_.entries(); }

  // ProducerState::Check, which also refuses a new transaction whose abort would find no room.
  ProducerVerdict Check(const RecordBatchView& header, TransactionVersion version,
                        VerificationGuard guard) const;
  // ProducerState::Commit, which also shows readers the transactions that the run begins and ends.
  // Call before the run's batches are published.
  void Commit();

  // Notes the snapshots among the directory's entries `names`, and loads the ".txnindex" files.
  // Load rebuilds the index from `first_doubted_offset` on, and from any damaged file on.
  void Discover(const std::vector<std::string>& names, int64_t first_doubted_offset);
  // Rebuilds the state from the newest snapshot and the batches behind it. When that snapshot is
  // empty or absent, no batch below `first_unsaved_offset` is read.
  absl::Status Load(int64_t first_unsaved_offset);

  // Saves the state as that of the records below `offset`, if SnapshotFiles::IsDue. Saves the
  // index in any case.
  absl::Status MaybeSnapshot(int64_t offset);
  // Saves the state if the active segment has grown much since the newest snapshot.
  absl::Status MaybeSnapshotAfterGrowth();
  // A snapshot beyond the log end would later pass for a snapshot of the new records at the same
  // offsets. A snapshot before the first segment cannot be brought up to date.
  absl::Status RemoveSnapshotsOutsideLog();
  // Removes the snapshots in [from_offset, end_offset), without a sync.
  absl::Status RemoveSnapshots(int64_t from_offset, int64_t end_offset);
  // Goes on in `directory`, which has copies of the snapshots and a whole transaction index.
  void Relocate(FileSystem& file_system, const std::string& directory);

 private:
  int64_t LogEndOffset() const { return segments_.Active()->extent().end_offset; }
  absl::Status Snapshot(int64_t offset);
  // Replays the batches in [from_offset, end_offset) into the state, and corrects the index by
  // them.
  absl::Status Replay(int64_t from_offset, int64_t end_offset);

  LogLocation location_;
  const Clock& clock_;
  const LogSegments& segments_;
  ProducerState state_;
  SnapshotFiles snapshots_;
  OpenTransactions open_transactions_;
  TransactionIndex index_;
  int64_t first_doubted_offset_ = INT64_MAX;  // from Discover to Load
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_MANAGER_H_
