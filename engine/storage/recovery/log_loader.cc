#include "engine/storage/recovery/log_loader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/fs/file_error.h"
#include "engine/storage/recovery/interrupted_compaction.h"
#include "engine/storage/recovery/resume_point.h"
#include "engine/storage/recovery/set_aside.h"
#include "engine/storage/recovery/unsynced_tail.h"
#include "engine/storage/segment/batch_cursor.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::string_view kItsLine =
    "its line from recovery-point-offset-checkpoint (whose second line counts them); in a cluster, "
    "first let a broker that has the records lead the partition";

// True when the files explain a log start above the checkpointed start. Retention keeps its
// ".deleted" files until the checkpoint is written, and a metadata snapshot replaces old records.
bool ShowsDeliberateDeletion(FileSystem& file_system, const std::string& directory) {
  const absl::StatusOr<std::vector<std::string>> names = file_system.List(directory);
  return names.ok() && absl::c_any_of(*names, [](absl::string_view name) {
           return absl::EndsWith(name, ".log.deleted") || absl::EndsWith(name, ".checkpoint");
         });
}

// Indexes and epochs follow from the batches, so a log on a full disk keeps them in memory.
absl::Status OkIfOutOfSpace(const absl::Status& written) {
  if (!IsOutOfSpace(written)) return written;
  GYRE_LOG_EVERY(WARNING, 10) << written.message()
                              << "; the log opens, and writes the file when there is room";
  return absl::OkStatus();
}

}  // namespace

LogLoader::LogLoader(FileSystem& file_system, std::string path,
                     const TopicPartition& topic_partition, int32_t index_interval_bytes,
                     LogSegments& segments, LeaderEpochCache& epochs)
    : file_system_(file_system),
      path_(std::move(path)),
      partition_name_(topic_partition.ToString()),
      index_interval_bytes_(index_interval_bytes),
      segments_(segments),
      epochs_(epochs) {}

absl::Status LogLoader::Restore(const LogSummary& summary, int64_t recovery_point) {
  GYRE_ASSIGN_OR_RETURN(names_, file_system_.List(path_));
  GYRE_ASSIGN_OR_RETURN(const uint64_t fingerprint, Fingerprint(file_system_, path_, names_));
  if (fingerprint != summary.fingerprint || summary.segments.back().end_offset < recovery_point) {
    return absl::AbortedError("the log has changed");
  }
  std::vector<LogSegmentRef> segments;
  for (const LogSummary::Segment& saved : summary.segments) {
    GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment,
                          LogSegment::Open(file_system_, path_, saved.base_offset));
    GYRE_RETURN_IF_ERROR(segment->AdoptIndexes(file_system_, path_, saved.size_bytes,
                                               saved.offset_index, saved.time_index));
    segment->Publish({saved.size_bytes, saved.end_offset, segment->largest_timestamp().timestamp});
    segments.push_back(std::move(segment));
  }
  findings_.matches_summary = true;
  epochs_.Adopt(summary.epochs);
  segments_.Reset(std::move(segments));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<int64_t>> LogLoader::ListSegments() {
  GYRE_RETURN_IF_ERROR(FinishInterruptedCompaction(file_system_, path_));
  GYRE_ASSIGN_OR_RETURN(names_, file_system_.List(path_));
  std::vector<int64_t> bases;
  for (const std::string& name : names_) {
    if (const auto base = LogSegment::ParseFileName(name, ".log")) bases.push_back(*base);
    findings_.has_metadata_snapshot |= absl::EndsWith(name, ".checkpoint");
  }
  std::sort(bases.begin(), bases.end());
  for (const std::string& name : names_) {
    std::optional<int64_t> index = LogSegment::ParseFileName(name, ".index");
    if (!index.has_value()) index = LogSegment::ParseFileName(name, ".timeindex");
    if (!index.has_value()) index = LogSegment::ParseFileName(name, ".txnindex");
    const bool is_orphan =
        index.has_value() && !std::binary_search(bases.begin(), bases.end(), *index);
    if (is_orphan || absl::EndsWith(name, ".deleted") || absl::EndsWith(name, ".tmp")) {
      GYRE_RETURN_IF_ERROR(file_system_.Remove(absl::StrCat(path_, "/", name)));
    }
  }
  return bases;
}

absl::Status LogLoader::Load(bool clean, int64_t recovery_point, int64_t log_start_offset) {
  // ListSegments removes the evidence.
  const bool may_begin_later = ShowsDeliberateDeletion(file_system_, path_);
  absl::StatusOr<std::vector<int64_t>> listed = ListSegments();
  if (absl::IsNotFound(listed.status())) {
    findings_.is_missing = true;
    return absl::FailedPreconditionError(absl::StrCat(
        path_, ": is missing, but was synced up to ", recovery_point,
        ": acknowledged records are lost; restore it, or begin it anew by removing ", kItsLine));
  }
  GYRE_RETURN_IF_ERROR(listed.status());
  std::vector<int64_t> bases = *std::move(listed);
  const absl::Status epochs = epochs_.Load(file_system_, LeaderEpochCache::PathIn(path_));
  LOG_IF(WARNING, !epochs.ok() && !absl::IsNotFound(epochs))
      << epochs.message() << "; rebuilding it";
  if (bases.empty()) {
    const int64_t base_offset = std::max<int64_t>(log_start_offset, 0);
    GYRE_RETURN_IF_ERROR(LogSegment::Create(file_system_, path_, base_offset).status());
    GYRE_RETURN_IF_ERROR(file_system_.SyncDirectory(path_));
    bases.push_back(base_offset);
  }
  // Kafka's DeleteRecords raises the recovery point without a sync. No record that a power cut may
  // take from below that point is missed.
  const bool may_end_early = recovery_point <= log_start_offset;
  absl::Status status = clean ? LoadClosed(bases) : absl::DataLossError("not closed");
  if (absl::IsDataLoss(status)) {
    // Even a clean stop of Kafka leaves such indexes. Recover warns if records are damaged.
    LOG_IF(INFO, clean) << partition_name_ << ": " << status.message()
                        << "; checking the newest records and rebuilding their indexes";
    status = Recover(bases, std::max<int64_t>(recovery_point, 0), may_end_early);
  }
  GYRE_RETURN_IF_ERROR(status);
  const LogSegment::Extent end = segments_.Active()->extent();
  if (end.end_offset < recovery_point && may_end_early) {
    LOG(INFO) << partition_name_ << ": ends at offset " << end.end_offset
              << ", among deleted records; it begins anew at offset " << log_start_offset;
    GYRE_RETURN_IF_ERROR(SetAsideSegments());
    return Load(/*clean=*/false, recovery_point, log_start_offset);
  }
  // Going on would give the offsets of acknowledged records to new records.
  if (end.end_offset < recovery_point) {
    return absl::FailedPreconditionError(absl::StrCat(
        path_, ": ends at offset ", end.end_offset, ", but was synced up to ", recovery_point,
        ": acknowledged records are lost; restore its files, or serve what is left by removing ",
        kItsLine));
  }
  if (!may_begin_later && bases.front() > std::max<int64_t>(log_start_offset, 0)) {
    LOG(WARNING) << path_ << ": begins at offset " << bases.front()
                 << ": the records before were deleted, or are lost";
  }
  if (!epochs.ok() && end.end_offset > 0) return RebuildEpochs();
  if (absl::IsNotFound(epochs)) epochs_.Adopt({});  // An empty log needs no file.
  const bool has_lost_epochs = epochs_.TruncateFromEnd(end.end_offset + 1);
  if (!has_lost_epochs && !findings_.was_recovered) return absl::OkStatus();
  const absl::Status written = epochs_.Persist(file_system_, LeaderEpochCache::PathIn(path_));
  // The next recovery would give new batches to a lost epoch that stayed in the file.
  return has_lost_epochs ? written : OkIfOutOfSpace(written);
}

absl::Status LogLoader::SetAsideSegments() {
  // The files may be a restored copy, even of another topic.
  for (const LogSegmentRef& segment : segments_.All()) {
    GYRE_ASSIGN_OR_RETURN(const std::string kept,
                          SetAsideSegment(file_system_, path_, segment->base_offset()));
    LOG_IF(WARNING, !kept.empty()) << partition_name_ << ": deleted records are kept in " << kept;
    findings_.has_set_aside |= !kept.empty();
  }
  // A new segment behind an old one would make the old one a finished segment.
  return file_system_.SyncDirectory(path_);
}

absl::StatusOr<SegmentScan> LogLoader::Rescan(LogSegment& segment, int64_t recovery_point,
                                              bool is_last) {
  findings_.was_recovered = true;
  const int64_t position =
      CutIndexesAtResumePoint(file_system_, path_, segment, recovery_point).value_or(0);
  GYRE_RETURN_IF_ERROR(position > 0 ? segment.ResumeIndexes(file_system_, path_, position)
                                    : segment.ResetIndexes(file_system_, path_));
  const auto doubt = [&](int64_t marker_offset) {
    if (position > 0 && is_last) return;
    findings_.first_doubted_marker_offset =
        std::min(findings_.first_doubted_marker_offset, marker_offset);
    // The next start reads a last segment beyond the recovery point from its beginning again.
    if (position == 0 && (!is_last || segment.base_offset() < recovery_point)) {
      MarkMissingTransactionIndex(segment.base_offset());
    }
  };
  GYRE_ASSIGN_OR_RETURN(SegmentScan scan, ScanAndIndexSegment(segment, index_interval_bytes_,
                                                              epochs_, position, doubt));
  // The skipped batches may have producers. The newest snapshot bounds their replay.
  if (position > 0) scan.first_producer_offset = segment.base_offset();
  segment.Publish({scan.valid_bytes, scan.end_offset, segment.largest_timestamp().timestamp});
  return scan;
}

void LogLoader::MarkMissingTransactionIndex(int64_t base_offset) {
  std::string name = LogSegment::FileName(base_offset, ".txnindex");
  absl::Status made =
      file_system_.Open(absl::StrCat(path_, "/", name), OpenMode::kCreateNew).status();
  if (absl::IsAlreadyExists(made)) return;
  if (made.ok()) {
    names_.push_back(std::move(name));
    made = file_system_.SyncDirectory(path_);
  }
  LOG_IF(WARNING, !made.ok()) << made << "; if this start is interrupted, check " << partition_name_
                              << " with gyre_log";
}

absl::Status LogLoader::CutTail(const LogSegment& segment, int64_t size_bytes,
                                absl::string_view why) {
  GYRE_ASSIGN_OR_RETURN(const int64_t file_bytes, segment.file()->SizeBytes());
  GYRE_ASSIGN_OR_RETURN(const std::string kept,
                        SetAsideTail(file_system_, *segment.file(), size_bytes));
  LOG(WARNING) << partition_name_ << ": " << file_bytes - size_bytes << " bytes cut off "
               << segment.file()->path()
               << (kept.empty() ? ", no record is in them" : ", kept in " + kept) << ": " << why;
  findings_.has_set_aside |= !kept.empty();
  return absl::OkStatus();
}

absl::Status LogLoader::CutDamage(const LogSegment& segment, const SegmentScan& scan,
                                  bool is_last) {
  // Any kill may interrupt a write. A copy would keep those bytes on the disk beyond all retention.
  const bool was_interrupted = scan.is_unfinished && is_last;
  if (!scan.is_padding && !was_interrupted) return CutTail(segment, scan.valid_bytes, scan.damage);
  GYRE_RETURN_IF_ERROR(segment.file()->Truncate(scan.valid_bytes));
  LOG_IF(WARNING, was_interrupted)
      << partition_name_ << ": " << scan.file_bytes - scan.valid_bytes << " bytes cut off "
      << segment.file()->path() << ", they are an unfinished write: " << scan.damage;
  return absl::OkStatus();
}

absl::Status LogLoader::LoadSealed(LogSegment& segment, int64_t next_base, IndexCheck check) {
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, segment.file()->SizeBytes());
  absl::Status indexes = segment.LoadIndexes(file_system_, path_, size_bytes);
  if (indexes.ok() && check == IndexCheck::kThorough) indexes = segment.CheckIndexOrder();
  SegmentTail tail;
  if (indexes.ok()) {
    tail = ReadSegmentTail(segment, size_bytes, next_base, check);
    indexes = CheckIndexesCover(segment, tail, index_interval_bytes_);
  }
  // A walk that misses the end may have been misled by the index, so the index is rebuilt first.
  const auto has_end = [&] {
    return tail.end_position == size_bytes || tail.end_offset == next_base;
  };
  if (indexes.ok() && !has_end()) indexes = absl::DataLossError("its last entry leads to no end");
  if (!indexes.ok()) {
    LOG(WARNING) << partition_name_ << ": indexes of " << segment.file()->path() << ": "
                 << indexes.message() << "; rebuilding them";
    GYRE_ASSIGN_OR_RETURN(const SegmentScan scan, Rescan(segment));
    GYRE_RETURN_IF_ERROR(OkIfOutOfSpace(segment.Seal()));
    tail.end_offset = scan.end_offset;
    tail.end_position = scan.valid_bytes;
    if (!has_end()) {
      return absl::FailedPreconditionError(
          absl::StrCat(scan.damage, ", but the next segment begins at offset ", next_base));
    }
  }
  if (tail.end_position < size_bytes) {
    GYRE_RETURN_IF_ERROR(CutTail(segment, tail.end_position, "the next segment goes on before it"));
  }
  segment.Publish({tail.end_position, next_base, segment.largest_timestamp().timestamp});
  return absl::OkStatus();
}

absl::Status LogLoader::LoadActive(LogSegment& segment) {
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, segment.file()->SizeBytes());
  GYRE_RETURN_IF_ERROR(segment.LoadIndexes(file_system_, path_, size_bytes));
  const SegmentTail tail = ReadSegmentTail(segment, size_bytes, INT64_MAX, IndexCheck::kQuick);
  GYRE_RETURN_IF_ERROR(tail.status);
  if (tail.end_offset < segment.base_offset()) {
    return absl::DataLossError(
        absl::StrCat(segment.file()->path(), ": ends below its base offset"));
  }
  GYRE_RETURN_IF_ERROR(CheckIndexesCover(segment, tail, index_interval_bytes_));
  segment.Publish({size_bytes, tail.end_offset, segment.largest_timestamp().timestamp});
  return absl::OkStatus();
}

absl::Status LogLoader::LoadClosed(const std::vector<int64_t>& bases) {
  std::vector<LogSegmentRef> segments;
  for (size_t i = 0; i < bases.size(); ++i) {
    GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment, LogSegment::Open(file_system_, path_, bases[i]));
    if (i + 1 < bases.size()) {
      GYRE_RETURN_IF_ERROR(LoadSealed(*segment, bases[i + 1], IndexCheck::kQuick));
    } else if (const absl::Status status = LoadActive(*segment); !status.ok()) {
      return absl::DataLossError(status.message());
    }
    segments.push_back(std::move(segment));
  }
  segments_.Reset(std::move(segments));
  return absl::OkStatus();
}

absl::Status LogLoader::Recover(const std::vector<int64_t>& bases, int64_t recovery_point,
                                bool may_end_early) {
  std::vector<LogSegmentRef> segments;
  size_t used = 0;
  for (bool ends_here = false; used < bases.size() && !ends_here; ++used) {
    const int64_t next_base = used + 1 < bases.size() ? bases[used + 1] : INT64_MAX;
    if (next_base > recovery_point) {
      GYRE_RETURN_IF_ERROR(MakeTailReadFromDisk(file_system_, path_, bases[used], recovery_point));
    }
    GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment,
                          LogSegment::Open(file_system_, path_, bases[used]));
    segments.push_back(segment);
    if (next_base <= recovery_point) {
      GYRE_RETURN_IF_ERROR(LoadSealed(*segment, next_base, IndexCheck::kThorough));
      continue;
    }
    const bool is_last = used + 1 == bases.size();
    GYRE_ASSIGN_OR_RETURN(const SegmentScan scan, Rescan(*segment, recovery_point, is_last));
    findings_.first_producer_offset =
        std::min(findings_.first_producer_offset, scan.first_producer_offset);
    if (!scan.damage.empty()) {
      const bool is_torn_end = is_last && (scan.is_zeros || scan.is_unfinished);
      if (scan.end_offset < recovery_point && !(may_end_early && is_torn_end)) {
        return absl::FailedPreconditionError(
            absl::StrCat(scan.damage, "; it was synced up to offset ", recovery_point,
                         ", so no crash explains this"));
      }
      GYRE_RETURN_IF_ERROR(CutDamage(*segment, scan, is_last));
    }
    const absl::Status sealed = segment->Seal();
    GYRE_RETURN_IF_ERROR(OkIfOutOfSpace(sealed));
    GYRE_RETURN_IF_ERROR(sealed.ok() ? segment->SyncAll() : segment->file()->Sync());
    if (scan.end_offset > next_base) {
      return absl::FailedPreconditionError(
          absl::StrCat(segment->file()->path(), ": ends at offset ", scan.end_offset,
                       ", beyond the start of the next segment ", next_base));
    }
    // Segments behind a torn segment were written after the lost records. A gap without damage is
    // no loss: compaction leaves such gaps, and a segment is synced before the next is begun.
    ends_here = !scan.damage.empty() && scan.end_offset < next_base;
  }
  for (size_t i = bases.size(); i > used; --i) {
    GYRE_ASSIGN_OR_RETURN(const std::string kept,
                          SetAsideSegment(file_system_, path_, bases[i - 1]));
    LOG(WARNING) << partition_name_ << ": segment " << bases[i - 1]
                 << " begins beyond the end of the log: "
                 << (kept.empty() ? "removed, no record is in it" : "kept in " + kept);
    findings_.has_set_aside |= !kept.empty();
  }
  GYRE_RETURN_IF_ERROR(file_system_.SyncDirectory(path_));
  segments_.Reset(std::move(segments));
  return absl::OkStatus();
}

absl::Status LogLoader::RebuildEpochs() {
  epochs_.TruncateFromEnd(0);
  for (const LogSegmentRef& segment : segments_.All()) {
    BatchCursor cursor(*segment->file(), 0, segment->extent().size_bytes);
    while (cursor.Next()) {
      epochs_.Assign(cursor.header().leader_epoch(), cursor.header().base_offset());
    }
    GYRE_RETURN_IF_ERROR(cursor.status());
  }
  return OkIfOutOfSpace(epochs_.Persist(file_system_, LeaderEpochCache::PathIn(path_)));
}

}  // namespace gyre
