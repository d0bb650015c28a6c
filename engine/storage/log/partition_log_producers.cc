// Keeping the producers' state across starts. Every roll and every clean stop leaves a snapshot
// unless the log has no producers, so a start replays at most the last segment (decision 0017).
#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/segment/batch_cursor.h"
#include "glog/logging.h"

namespace gyre {

void PartitionLog::ExpireProducers(int64_t expiration_ms) {
  MutexLock lock(write_mutex_);
  producers_.Expire(clock_.WallTimeMs(), expiration_ms);
}

void PartitionLog::VisitProducers(absl::FunctionRef<void(const ProducerMap&)> visit) {
  MutexLock lock(write_mutex_);
  visit(producers_.producers());
}

absl::Status PartitionLog::MaybeSnapshotProducers(int64_t offset) {
  if (!snapshots_.IsDue(offset, producers_.producers())) return absl::OkStatus();
  return SnapshotProducers(offset);
}

absl::Status PartitionLog::SnapshotProducers(int64_t offset) {
  GYRE_RETURN_IF_ERROR(snapshots_.Write(offset, producers_.producers()));
  // The snapshot at a segment's base stays, for a truncation into that segment.
  const auto is_superseded = [&](int64_t older) {
    LogSegmentRef next;
    const LogSegmentRef segment = SegmentFor(older, &next);
    return older < offset && (!segment || segment->base_offset() != older);
  };
  return snapshots_.RemoveIf(is_superseded).status();
}

absl::Status PartitionLog::RemoveSnapshotsOutsideLog() {
  const int64_t first_base = Segments().front()->base_offset();
  const auto is_outside = [&](int64_t offset) {
    return offset < first_base || offset > log_end_offset();
  };
  GYRE_ASSIGN_OR_RETURN(const bool has_removed, snapshots_.RemoveIf(is_outside));
  return has_removed ? SyncDirectory() : absl::OkStatus();
}

absl::Status PartitionLog::LoadProducers(int64_t first_unsaved_offset) {
  GYRE_RETURN_IF_ERROR(RemoveSnapshotsOutsideLog());
  SnapshotFiles::Loaded loaded = snapshots_.LoadNewest();
  const bool had_no_producers = loaded.producers.empty() && !loaded.has_skipped_damage;
  const int64_t from_offset =
      had_no_producers ? std::max(loaded.offset, first_unsaved_offset) : loaded.offset;
  producers_.Reset(std::move(loaded.producers), clock_.WallTimeMs());
  for (const LogSegmentRef& segment : Segments()) {
    if (segment->extent().end_offset <= from_offset) continue;
    absl::Status replayed = ReplayProducers(*segment, from_offset);
    if (replayed.ok()) continue;
    if (!absl::IsDataLoss(replayed)) return replayed;
    // Outdated sequences would refuse correct batches, whereas unknown producers may go on.
    LOG(WARNING) << replayed << "; the idempotent producers before this damage are forgotten";
    producers_.Reset({}, clock_.WallTimeMs());
  }
  if (loaded.has_skipped_damage || from_offset < ActiveSegment()->base_offset()) {
    // Spares the next start the long replay. A full disk must not keep the log from opening.
    const absl::Status saved = MaybeSnapshotProducers(log_end_offset());
    if (!saved.ok()) LOG(WARNING) << topic_partition_.ToString() << ": " << saved;
  }
  return absl::OkStatus();
}

absl::Status PartitionLog::ReplayProducers(const LogSegment& segment, int64_t from_offset) {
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
    producers_.Stage(header, now_ms);
    producers_.Commit();
  }
  return cursor.status();
}

}  // namespace gyre
