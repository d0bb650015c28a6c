// Creating a log, loading a closed log, and recovering a log after a crash.
#include "engine/storage/log/partition_log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "engine/storage/recovery/interrupted_compaction.h"
#include "engine/storage/recovery/resume_point.h"
#include "engine/storage/recovery/segment_tail.h"
#include "engine/storage/recovery/set_aside.h"
#include "engine/storage/recovery/unsynced_tail.h"
#include "engine/storage/segment/batch_cursor.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::string_view kTopicIdKey = "topic_id: ";
constexpr absl::string_view kItsLine =
    "its line from recovery-point-offset-checkpoint (whose second line counts them)";

std::string MetadataPath(absl::string_view directory) {
  return absl::StrCat(directory, "/partition.metadata");
}

absl::Status WriteTopicId(FileSystem& file_system, absl::string_view directory,
                          const Uuid& topic_id) {
  return file_system.WriteFileAtomically(
      MetadataPath(directory),
      absl::StrCat("version: 0\n", kTopicIdKey, topic_id.ToString(), "\n"));
}

// True when the files explain a log start above the checkpointed start. Retention keeps its
// ".deleted" files until the checkpoint is written, and a metadata snapshot replaces old records.
bool ShowsDeliberateDeletion(FileSystem& file_system, const std::string& directory) {
  const absl::StatusOr<std::vector<std::string>> names = file_system.List(directory);
  return names.ok() && absl::c_any_of(*names, [](absl::string_view name) {
           return absl::EndsWith(name, ".log.deleted") || absl::EndsWith(name, ".checkpoint");
         });
}

}  // namespace

absl::StatusOr<std::shared_ptr<PartitionLog>> PartitionLog::Create(
    const std::string& path, const TopicPartition& topic_partition, const Uuid& topic_id,
    const PartitionLogOptions& options) {
  FileSystem& file_system = *options.file_system;
  GYRE_RETURN_IF_ERROR(file_system.CreateDirectory(path));
  std::shared_ptr<PartitionLog> log(new PartitionLog(path, topic_partition, topic_id, options));
  GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment, LogSegment::Create(file_system, path, 0));
  // This write syncs the directory, and so the segment's names too.
  GYRE_RETURN_IF_ERROR(WriteTopicId(file_system, path, topic_id));
  MutexLock lock(log->mutex_);
  log->segments_.push_back(std::move(segment));
  return log;
}

std::shared_ptr<PartitionLog> PartitionLog::Open(const std::string& path,
                                                 const TopicPartition& topic_partition, bool clean,
                                                 int64_t recovery_point, int64_t log_start_offset,
                                                 const PartitionLogOptions& options,
                                                 const LogSummary* summary) {
  std::shared_ptr<PartitionLog> log(new PartitionLog(path, topic_partition, Uuid(), options));
  absl::Status status;
  if (summary == nullptr || !log->Restore(*summary, recovery_point, log_start_offset).ok()) {
    status = log->LoadTopicId();
    if (status.ok()) status = log->Load(clean, recovery_point, log_start_offset);
  }
  if (status.ok()) {
    log->epochs_.TruncateFromStart(log->log_start_offset());
    MutexLock lock(log->write_mutex_);
    status = log->LoadProducers(log->first_recovered_producer_offset_);
  }
  if (!status.ok()) log->GoOffline(status);
  return log;
}

absl::Status PartitionLog::LoadTopicId() {
  const std::string path = MetadataPath(this->path());
  const absl::StatusOr<std::string> text = file_system_.ReadFile(path);
  if (absl::IsNotFound(text.status())) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(text.status());
  if (text->empty()) return absl::OkStatus();  // A power loss emptied the file.
  for (const absl::string_view line : absl::StrSplit(*text, '\n')) {
    if (!absl::StartsWith(line, kTopicIdKey)) continue;
    const std::optional<Uuid> id = Uuid::Parse(line.substr(kTopicIdKey.size()));
    if (!id.has_value()) break;
    topic_id_ = *id;
    return absl::OkStatus();
  }
  return absl::DataLossError(
      absl::StrCat(path, ": no topic id in it; restore it, or remove it and it is written anew"));
}

absl::Status PartitionLog::AdoptTopicId(const Uuid& topic_id) {
  DCHECK(topic_id_.is_zero());
  GYRE_RETURN_IF_ERROR(WriteTopicId(file_system_, path(), topic_id));
  topic_id_ = topic_id;
  return absl::OkStatus();
}

absl::StatusOr<std::vector<int64_t>> PartitionLog::ListSegments() {
  const std::string path = this->path();
  GYRE_RETURN_IF_ERROR(FinishInterruptedCompaction(file_system_, path));
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system_.List(path));
  std::vector<int64_t> bases;
  for (const std::string& name : names) {
    if (const auto base = LogSegment::ParseFileName(name, ".log")) bases.push_back(*base);
  }
  std::sort(bases.begin(), bases.end());
  for (const std::string& name : names) {
    std::optional<int64_t> index = LogSegment::ParseFileName(name, ".index");
    if (!index.has_value()) index = LogSegment::ParseFileName(name, ".timeindex");
    if (!index.has_value()) index = LogSegment::ParseFileName(name, ".txnindex");
    const bool is_orphan =
        index.has_value() && !std::binary_search(bases.begin(), bases.end(), *index);
    if (is_orphan || absl::EndsWith(name, ".deleted") || absl::EndsWith(name, ".tmp")) {
      GYRE_RETURN_IF_ERROR(file_system_.Remove(absl::StrCat(path, "/", name)));
    }
  }
  LoadAbortedTransactions(names, bases);
  MutexLock lock(write_mutex_);
  snapshots_.Discover(names);
  return bases;
}

void PartitionLog::LoadAbortedTransactions(const std::vector<std::string>& names,
                                           const std::vector<int64_t>& bases) {
  for (const std::string& name : names) {
    const std::optional<int64_t> base = LogSegment::ParseFileName(name, ".txnindex");
    if (!base.has_value()) continue;
    const auto next = std::upper_bound(bases.begin(), bases.end(), *base);
    if (next == bases.begin() || *std::prev(next) != *base) continue;
    // The last segment may have lost its end, and an abort marker with it. That transaction still
    // counts as aborted.
    const absl::Status loaded =
        aborted_transactions_.Load(file_system_, absl::StrCat(path(), "/", name), *base,
                                   next == bases.end() ? INT64_MAX : *next);
    if (loaded.ok()) continue;
    LOG(WARNING) << loaded
                 << "; consumers get the records of aborted transactions that it does not name";
  }
}

absl::Status PartitionLog::Load(bool clean, int64_t recovery_point, int64_t log_start_offset) {
  // ListSegments removes the evidence.
  const bool may_begin_later = ShowsDeliberateDeletion(file_system_, path());
  absl::StatusOr<std::vector<int64_t>> listed = ListSegments();
  if (absl::IsNotFound(listed.status())) {
    is_missing_ = true;
    return absl::FailedPreconditionError(absl::StrCat(
        path(), ": is missing, but was synced up to ", recovery_point,
        ": acknowledged records are lost; restore it, or begin it anew by removing ", kItsLine));
  }
  GYRE_RETURN_IF_ERROR(listed.status());
  std::vector<int64_t> bases = *std::move(listed);
  const absl::Status epochs = epochs_.Load(file_system_, EpochPath());
  if (!epochs.ok() && !absl::IsNotFound(epochs)) LOG(WARNING) << epochs << "; rebuilding it";
  if (bases.empty()) {
    const int64_t base_offset = std::max<int64_t>(log_start_offset, 0);
    GYRE_RETURN_IF_ERROR(LogSegment::Create(file_system_, path(), base_offset).status());
    GYRE_RETURN_IF_ERROR(SyncDirectory());
    bases.push_back(base_offset);
  }
  absl::Status status = clean ? LoadClosed(bases) : absl::DataLossError("not closed");
  if (absl::IsDataLoss(status)) {
    // Even a clean stop of Kafka leaves such indexes. Recover warns if records are damaged.
    LOG_IF(INFO, clean) << topic_partition_.ToString() << ": " << status.message()
                        << "; checking the newest records and rebuilding their indexes";
    status = Recover(bases, std::max<int64_t>(recovery_point, 0));
  }
  GYRE_RETURN_IF_ERROR(status);
  const LogSegment::Extent end = ActiveSegment()->extent();
  // Going on would give the offsets of acknowledged records to new records.
  if (end.end_offset < recovery_point) {
    return absl::FailedPreconditionError(absl::StrCat(
        path(), ": ends at offset ", end.end_offset, ", but was synced up to ", recovery_point,
        ": acknowledged records are lost; restore its files, or serve what is left by removing ",
        kItsLine));
  }
  if (!may_begin_later && bases.front() > std::max<int64_t>(log_start_offset, 0)) {
    LOG(WARNING) << path() << ": begins at offset " << bases.front()
                 << ": the records before were deleted, or are lost";
  }
  SetOffsets(log_start_offset);
  if (!epochs.ok() && end.end_offset > 0) return RebuildEpochs();
  if (epochs_.TruncateFromEnd(end.end_offset + 1) || was_recovered_) {
    return epochs_.Persist(file_system_, EpochPath());
  }
  return absl::OkStatus();
}

void PartitionLog::SetOffsets(int64_t log_start_offset) {
  const int64_t start_offset = std::max(log_start_offset, Segments().front()->base_offset());
  const int64_t end_offset = ActiveSegment()->extent().end_offset;
  log_start_offset_.store(std::min(start_offset, end_offset), std::memory_order_release);
  log_end_offset_.store(end_offset, std::memory_order_release);
  durable_offset_.store(end_offset, std::memory_order_release);
}

absl::StatusOr<SegmentScan> PartitionLog::Rescan(LogSegment& segment, int64_t recovery_point) {
  was_recovered_ = true;
  const int64_t position =
      CutIndexesAtResumePoint(file_system_, path(), segment, recovery_point).value_or(0);
  GYRE_RETURN_IF_ERROR(position > 0 ? segment.ResumeIndexes(file_system_, path(), position)
                                    : segment.ResetIndexes(file_system_, path()));
  GYRE_ASSIGN_OR_RETURN(
      SegmentScan scan,
      ScanAndIndexSegment(segment, config().index_interval_bytes, epochs_, position));
  // The skipped batches may have producers. The newest snapshot bounds their replay.
  if (position > 0) scan.first_producer_offset = segment.base_offset();
  segment.Publish({scan.valid_bytes, scan.end_offset, segment.largest_timestamp().timestamp});
  return scan;
}

absl::Status PartitionLog::CutTail(const LogSegment& segment, int64_t size_bytes,
                                   absl::string_view why) {
  GYRE_ASSIGN_OR_RETURN(const int64_t file_bytes, segment.file()->SizeBytes());
  GYRE_ASSIGN_OR_RETURN(const std::string kept,
                        SetAsideTail(file_system_, *segment.file(), size_bytes));
  LOG(WARNING) << topic_partition_.ToString() << ": " << file_bytes - size_bytes
               << " bytes cut off " << segment.file()->path()
               << (kept.empty() ? ", no record is in them" : ", kept in " + kept) << ": " << why;
  has_set_aside_ = has_set_aside_ || !kept.empty();
  return absl::OkStatus();
}

absl::Status PartitionLog::LoadSealed(LogSegment& segment, int64_t next_base, IndexCheck check) {
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, segment.file()->SizeBytes());
  absl::Status indexes = segment.LoadIndexes(file_system_, path(), size_bytes);
  if (indexes.ok() && check == IndexCheck::kThorough) indexes = segment.CheckIndexOrder();
  SegmentTail tail;
  if (indexes.ok()) {
    tail = ReadSegmentTail(segment, size_bytes, next_base, check);
    indexes = CheckIndexesCover(segment, tail, config().index_interval_bytes);
  }
  // A walk that misses the end may have been misled by the index, so the index is rebuilt first.
  const auto has_end = [&] {
    return tail.end_position == size_bytes || tail.end_offset == next_base;
  };
  if (indexes.ok() && !has_end()) indexes = absl::DataLossError("its last entry leads to no end");
  if (!indexes.ok()) {
    LOG(WARNING) << topic_partition_.ToString() << ": indexes of " << segment.file()->path() << ": "
                 << indexes.message() << "; rebuilding them";
    GYRE_ASSIGN_OR_RETURN(const SegmentScan scan, Rescan(segment));
    GYRE_RETURN_IF_ERROR(segment.Seal());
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

absl::Status PartitionLog::LoadActive(LogSegment& segment) {
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, segment.file()->SizeBytes());
  GYRE_RETURN_IF_ERROR(segment.LoadIndexes(file_system_, path(), size_bytes));
  const SegmentTail tail = ReadSegmentTail(segment, size_bytes, INT64_MAX, IndexCheck::kQuick);
  GYRE_RETURN_IF_ERROR(tail.status);
  if (tail.end_offset < segment.base_offset()) {
    return absl::DataLossError(
        absl::StrCat(segment.file()->path(), ": ends below its base offset"));
  }
  GYRE_RETURN_IF_ERROR(CheckIndexesCover(segment, tail, config().index_interval_bytes));
  segment.Publish({size_bytes, tail.end_offset, segment.largest_timestamp().timestamp});
  return absl::OkStatus();
}

absl::Status PartitionLog::LoadClosed(const std::vector<int64_t>& bases) {
  std::vector<LogSegmentRef> segments;
  for (size_t i = 0; i < bases.size(); ++i) {
    GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment, LogSegment::Open(file_system_, path(), bases[i]));
    if (i + 1 < bases.size()) {
      GYRE_RETURN_IF_ERROR(LoadSealed(*segment, bases[i + 1], IndexCheck::kQuick));
    } else if (const absl::Status status = LoadActive(*segment); !status.ok()) {
      return absl::DataLossError(status.message());
    }
    segments.push_back(std::move(segment));
  }
  MutexLock lock(mutex_);
  segments_ = std::move(segments);
  return absl::OkStatus();
}

absl::Status PartitionLog::Recover(const std::vector<int64_t>& bases, int64_t recovery_point) {
  std::vector<LogSegmentRef> segments;
  size_t used = 0;
  for (bool ends_here = false; used < bases.size() && !ends_here; ++used) {
    const int64_t next_base = used + 1 < bases.size() ? bases[used + 1] : INT64_MAX;
    if (next_base > recovery_point) {
      GYRE_RETURN_IF_ERROR(MakeTailReadFromDisk(file_system_, path(), bases[used], recovery_point));
    }
    GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment,
                          LogSegment::Open(file_system_, path(), bases[used]));
    segments.push_back(segment);
    if (next_base <= recovery_point) {
      GYRE_RETURN_IF_ERROR(LoadSealed(*segment, next_base, IndexCheck::kThorough));
      continue;
    }
    GYRE_ASSIGN_OR_RETURN(const SegmentScan scan, Rescan(*segment, recovery_point));
    first_recovered_producer_offset_ =
        std::min(first_recovered_producer_offset_, scan.first_producer_offset);
    if (!scan.damage.empty()) {
      if (scan.end_offset < recovery_point) {
        return absl::FailedPreconditionError(
            absl::StrCat(scan.damage, "; it was synced up to offset ", recovery_point,
                         ", so no crash explains this"));
      }
      GYRE_RETURN_IF_ERROR(scan.is_padding ? segment->file()->Truncate(scan.valid_bytes)
                                           : CutTail(*segment, scan.valid_bytes, scan.damage));
    }
    GYRE_RETURN_IF_ERROR(segment->Seal());
    GYRE_RETURN_IF_ERROR(segment->SyncAll());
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
                          SetAsideSegment(file_system_, path(), bases[i - 1]));
    LOG(WARNING) << topic_partition_.ToString() << ": segment " << bases[i - 1]
                 << " begins beyond the end of the log: "
                 << (kept.empty() ? "removed, no record is in it" : "kept in " + kept);
    has_set_aside_ = has_set_aside_ || !kept.empty();
  }
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  MutexLock lock(mutex_);
  segments_ = std::move(segments);
  return absl::OkStatus();
}

absl::Status PartitionLog::RebuildEpochs() {
  epochs_.TruncateFromEnd(0);
  for (const LogSegmentRef& segment : Segments()) {
    BatchCursor cursor(*segment->file(), 0, segment->extent().size_bytes);
    while (cursor.Next()) {
      epochs_.Assign(cursor.header().leader_epoch(), cursor.header().base_offset());
    }
    GYRE_RETURN_IF_ERROR(cursor.status());
  }
  return epochs_.Persist(file_system_, EpochPath());
}

}  // namespace gyre
