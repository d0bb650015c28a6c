#include "engine/storage/producers/producer_state_manager.h"

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/storage/producers/producer_replay.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A snapshot costs two syncs, during which appends wait. Fewer bytes are replayed sooner.
constexpr int64_t kMinBytesBetweenSnapshots = 4 << 20;
// The snapshots of finished segments may take this part of the log's size.
constexpr int64_t kLogBytesPerSnapshotByte = 20;

}  // namespace

ProducerStateManager::ProducerStateManager(FileSystem& file_system, std::string directory,
                                           const Clock& clock, const LogSegments& segments,
                                           std::shared_ptr<ProducerBudget> budget)
    : location_{&file_system, std::move(directory)},
      clock_(clock),
      segments_(segments),
      state_(budget),
      snapshots_(location_),
      index_(location_, segments, std::move(budget)) {}

ProducerVerdict ProducerStateManager::Check(const RecordBatchView& header,
                                            TransactionVersion version,
                                            VerificationGuard guard) const {
  ProducerVerdict verdict = state_.Check(header, version, guard);
  if (!verdict.needs_verification) return verdict;
  const absl::Status room = index_.CheckRoom();
  if (room.ok()) return verdict;
  return ProducerVerdict::Refusal(ErrorCode::kPolicyViolation, header, room.message());
}

void ProducerStateManager::Commit() {
  for (const TransactionStep& step : state_.staged_steps()) {
    if (step.kind == TransactionStep::Kind::kBegin) {
      open_transactions_.Begin(step.transaction);
      continue;
    }
    // Readers must find the abort before they may pass its records.
    if (step.kind == TransactionStep::Kind::kAbort) index_.Add(AbortedBy(step, open_transactions_));
    open_transactions_.End(step.transaction, step.offset);
  }
  state_.Commit();
}

void ProducerStateManager::Discover(const std::vector<std::string>& names,
                                    int64_t first_doubted_offset) {
  snapshots_.Discover(names);
  first_doubted_offset_ = std::min(first_doubted_offset, index_.Load(names));
}

absl::Status ProducerStateManager::MaybeSnapshot(int64_t offset) {
  return snapshots_.IsDue(offset, state_.producers()) ? Snapshot(offset) : index_.Save();
}

absl::Status ProducerStateManager::MaybeSnapshotAfterGrowth() {
  const LogSegmentRef active = segments_.Active();
  const OffsetIndex& index = active->offset_index();
  const int64_t last_position = index.Last().position;
  if (last_position < kMinBytesBetweenSnapshots ||
      last_position - index.Lookup(snapshots_.newest_offset()).position <
          kMinBytesBetweenSnapshots) {
    return absl::OkStatus();
  }
  // Even an empty snapshot helps: it proves that the batches before it need no replay.
  return Snapshot(LogEndOffset());
}

absl::Status ProducerStateManager::Snapshot(int64_t offset) {
  // No start looks for aborts below a snapshot.
  GYRE_RETURN_IF_ERROR(index_.Save());
  GYRE_RETURN_IF_ERROR(snapshots_.Write(offset, state_.producers()));
  // The snapshot at a segment's base shortens the replay after a truncation into that segment. But
  // each snapshot repeats all producers, so with many producers only the last segment keeps its
  // own.
  const int64_t size_bytes = snapshots_.written_bytes();
  const bool are_too_large =
      size_bytes > File::kPageBytes &&
      size_bytes * snapshots_.count() > segments_.size_bytes() / kLogBytesPerSnapshotByte;
  const int64_t first_kept = are_too_large ? segments_.Active()->base_offset() : 0;
  const auto is_superseded = [&](int64_t older) {
    if (older < first_kept) return true;
    LogSegmentRef next;
    const LogSegmentRef segment = segments_.SegmentFor(older, &next);
    return older < offset && (!segment || segment->base_offset() != older);
  };
  return snapshots_.RemoveIf(is_superseded).status();
}

absl::Status ProducerStateManager::RemoveSnapshotsOutsideLog() {
  const int64_t first_base = segments_.Oldest()->base_offset();
  const int64_t end_offset = LogEndOffset();
  const auto is_outside = [&](int64_t at) { return at < first_base || at > end_offset; };
  GYRE_ASSIGN_OR_RETURN(const bool has_removed, snapshots_.RemoveIf(is_outside));
  return has_removed ? location_.file_system->SyncDirectory(location_.directory) : absl::OkStatus();
}

absl::Status ProducerStateManager::RemoveSnapshots(int64_t from_offset, int64_t end_offset) {
  return snapshots_.RemoveIf([&](int64_t at) { return at >= from_offset && at < end_offset; })
      .status();
}

void ProducerStateManager::Relocate(FileSystem& file_system, const std::string& directory) {
  location_ = {&file_system, directory};
  index_.OnRelocated();
}

absl::Status ProducerStateManager::Load(int64_t first_unsaved_offset) {
  GYRE_RETURN_IF_ERROR(RemoveSnapshotsOutsideLog());
  GYRE_RETURN_IF_ERROR(index_.CutAtLogEnd());
  SnapshotFiles::Loaded loaded = snapshots_.LoadNewest();
  const bool had_no_producers = loaded.producers.empty() && !loaded.has_skipped_damage;
  const int64_t from_offset =
      had_no_producers ? std::max(loaded.offset, first_unsaved_offset) : loaded.offset;
  if (const int64_t doubted = std::exchange(first_doubted_offset_, INT64_MAX);
      doubted < from_offset) {
    SnapshotFiles::Loaded older = snapshots_.ReadUpTo(doubted);
    state_.Reset(std::move(older.producers), clock_.WallTimeMs());
    GYRE_RETURN_IF_ERROR(Replay(older.offset, from_offset));
  }
  state_.Reset(std::move(loaded.producers), clock_.WallTimeMs());
  GYRE_RETURN_IF_ERROR(Replay(from_offset, INT64_MAX));
  // A marker that a truncation has spared may still await its commit.
  open_transactions_.Reset(state_.OpenTransactionSet(), LogEndOffset());
  // A snapshot spares the next start a long replay. A full disk must not keep the log from opening.
  const bool was_long =
      loaded.has_skipped_damage || from_offset < segments_.Active()->base_offset();
  const absl::Status saved = was_long ? MaybeSnapshot(LogEndOffset()) : index_.Save();
  LOG_IF(WARNING, !saved.ok()) << location_.directory << ": " << saved;
  return absl::OkStatus();
}

absl::Status ProducerStateManager::Replay(int64_t from_offset, int64_t end_offset) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<AbortedTransaction> aborted,
                        ReplayProducers(segments_, from_offset, end_offset, index_.entries(),
                                        clock_.WallTimeMs(), state_));
  index_.Correct(from_offset, end_offset, aborted);
  return absl::OkStatus();
}

}  // namespace gyre
