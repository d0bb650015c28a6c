#include "engine/storage/producers/producer_state_manager.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/segment/batch_cursor.h"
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
    : file_system_(file_system),
      directory_(std::move(directory)),
      clock_(clock),
      segments_(segments),
      state_(std::move(budget)),
      snapshots_(file_system, directory_) {}

void ProducerStateManager::Discover(const std::vector<std::string>& names) {
  snapshots_.Discover(names);
  for (const std::string& name : names) {
    const std::optional<int64_t> base = LogSegment::ParseFileName(name, ".txnindex");
    if (!base.has_value()) continue;
    LogSegmentRef next;
    const LogSegmentRef segment = segments_.SegmentFor(*base, &next);
    if (!segment || segment->base_offset() != *base) continue;
    // The last segment may have lost its end, and an abort marker with it. That transaction still
    // counts as aborted.
    const absl::Status loaded =
        aborted_transactions_.Load(file_system_, absl::StrCat(directory_, "/", name), *base,
                                   next ? next->base_offset() : INT64_MAX);
    if (loaded.ok()) continue;
    LOG(WARNING) << loaded
                 << "; consumers get the records of aborted transactions that it does not name";
  }
}

absl::Status ProducerStateManager::MaybeSnapshot(int64_t offset) {
  return snapshots_.IsDue(offset, state_.producers()) ? Snapshot(offset) : absl::OkStatus();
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
  return has_removed ? file_system_.SyncDirectory(directory_) : absl::OkStatus();
}

absl::Status ProducerStateManager::RemoveSnapshots(int64_t from_offset, int64_t end_offset) {
  return snapshots_.RemoveIf([&](int64_t at) { return at >= from_offset && at < end_offset; })
      .status();
}

absl::Status ProducerStateManager::Load(int64_t first_unsaved_offset) {
  GYRE_RETURN_IF_ERROR(RemoveSnapshotsOutsideLog());
  SnapshotFiles::Loaded loaded = snapshots_.LoadNewest();
  const bool had_no_producers = loaded.producers.empty() && !loaded.has_skipped_damage;
  const int64_t from_offset =
      had_no_producers ? std::max(loaded.offset, first_unsaved_offset) : loaded.offset;
  state_.Reset(std::move(loaded.producers), clock_.WallTimeMs());
  for (const LogSegmentRef& segment : segments_.All()) {
    if (segment->extent().end_offset <= from_offset) continue;
    absl::Status replayed = Replay(*segment, from_offset);
    if (replayed.ok()) continue;
    if (!absl::IsDataLoss(replayed)) return replayed;
    // Outdated sequences would refuse correct batches, whereas unknown producers may go on.
    LOG(WARNING) << replayed << "; the idempotent producers before this damage are forgotten";
    state_.Reset({}, clock_.WallTimeMs());
  }
  if (loaded.has_skipped_damage || from_offset < segments_.Active()->base_offset()) {
    // Spares the next start the long replay. A full disk must not keep the log from opening.
    const absl::Status saved = MaybeSnapshot(LogEndOffset());
    if (!saved.ok()) LOG(WARNING) << directory_ << ": " << saved;
  }
  return absl::OkStatus();
}

absl::Status ProducerStateManager::Replay(const LogSegment& segment, int64_t from_offset) {
  const LogSegment::Extent extent = segment.extent();
  const absl::StatusOr<LogSegment::Batch> first = segment.FindBatch(from_offset, extent.size_bytes);
  if (absl::IsOutOfRange(first.status())) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(first.status());
  const int64_t now_ms = clock_.WallTimeMs();
  BatchCursor cursor(*segment.file(), first->position, extent.size_bytes);
  while (cursor.Next()) {
    const RecordBatchView header = cursor.header();
    if (header.base_offset() < segment.base_offset() ||
        header.base_offset() >= extent.end_offset - header.last_offset_delta()) {
      return absl::DataLossError(absl::StrCat(segment.file()->path(), ": the batch at ",
                                              cursor.position(),
                                              " has offsets outside the segment"));
    }
    state_.Stage(header, now_ms);
    state_.Commit();
  }
  return cursor.status();
}

}  // namespace gyre
