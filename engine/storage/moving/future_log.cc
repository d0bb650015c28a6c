#include "engine/storage/moving/future_log.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/directory/future_name.h"
#include "engine/storage/directory/partition_metadata.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/segment/batch_cursor.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::string_view kCopiedSnapshotSuffix = ".snapshot";
// The syncs of the target's other logs may have to wait for all of the copy's unsynced bytes.
constexpr int64_t kMaxUnsyncedCopyBytes = 16 << 20;
// A long log is compared with its copy only every few steps, which keeps a move's time linear.
constexpr size_t kComparedSegmentsPerStep = 16;

}  // namespace

FutureLog::FutureLog(std::shared_ptr<PartitionLog> log, DataDirectory& target, std::string path)
    : log_(std::move(log)),
      target_(target),
      file_system_(target.file_system()),
      path_(std::move(path)) {}

absl::StatusOr<std::unique_ptr<FutureLog>> FutureLog::Create(std::shared_ptr<PartitionLog> log,
                                                             DataDirectory& target,
                                                             const Uuid& unique) {
  // The mount point of a disk that has gone must not get the copy.
  GYRE_RETURN_IF_ERROR(target.CheckStillThere());
  FileSystem& file_system = target.file_system();
  const std::string path =
      absl::StrCat(target.path(), "/", FutureName(log->topic_partition(), unique));
  GYRE_RETURN_IF_ERROR(file_system.CreateDirectory(path));
  absl::Status made = WriteTopicId(file_system, path, log->topic_id());
  if (made.ok()) made = file_system.SyncDirectory(target.path());
  if (made.ok()) return std::unique_ptr<FutureLog>(new FutureLog(std::move(log), target, path));
  const absl::Status removed = file_system.RemoveRecursively(path);
  LOG_IF(WARNING, !removed.ok()) << removed;
  return made;
}

std::string FutureLog::PathOf(int64_t offset, absl::string_view suffix) const {
  return absl::StrCat(path_, "/", LogSegment::FileName(offset, suffix));
}

int64_t FutureLog::offset_lag() const {
  const int64_t end_offset =
      std::max(end_offset_.load(std::memory_order_relaxed), log_->log_start_offset());
  return std::max<int64_t>(log_->log_end_offset() - end_offset, 0);
}

void FutureLog::SetAside() const {
  const std::string stray = RetiredFuturePath(path_, "-stray");
  absl::Status kept = file_system_.Rename(path_, stray);
  if (kept.ok()) kept = file_system_.SyncDirectory(target_.path());
  // The last segment is not synced yet.
  for (const Segment& segment : segments_) {
    if (segment.copy) kept.Update(segment.copy->SyncAll());
  }
  LOG_IF(WARNING, !kept.ok()) << kept;
  LOG_IF(WARNING, kept.ok()) << log_->topic_partition().ToString()
                             << " is offline, so its unfinished copy is kept in " << stray
                             << "; remove that directory once the partition serves again";
}

absl::Status FutureLog::Remove(const Segment& segment) {
  if (!segment.copy) return absl::OkStatus();
  size_bytes_.fetch_sub(segment.copied_bytes, std::memory_order_relaxed);
  return LogSegment::RemoveFiles(file_system_, path_, segment.source->base_offset());
}

absl::Status FutureLog::Follow(const LogFiles& files) {
  steps_since_follow_ = 0;
  // New records at the same offsets get snapshots of the same names.
  if (std::exchange(truncation_count_, files.truncation_count) != files.truncation_count) {
    GYRE_RETURN_IF_ERROR(KeepSnapshots({}));
  }
  const int64_t first_base = files.segments.front()->base_offset();
  while (!segments_.empty() && segments_.front().source->base_offset() < first_base) {
    GYRE_RETURN_IF_ERROR(Remove(segments_.front()));
    segments_.pop_front();
    if (finished_count_ > 0) --finished_count_;
  }
  // A segment that a truncation has cut is another object.
  size_t same_count = 0;
  while (same_count < std::min(segments_.size(), files.segments.size()) &&
         segments_[same_count].source.get() == files.segments[same_count].get()) {
    ++same_count;
  }
  for (; segments_.size() > same_count; segments_.pop_back()) {
    GYRE_RETURN_IF_ERROR(Remove(segments_.back()));
    end_offset_.store(std::min(end_offset_.load(std::memory_order_relaxed),
                               segments_.back().source->base_offset()),
                      std::memory_order_relaxed);
  }
  finished_count_ = std::min(finished_count_, same_count);
  for (size_t i = same_count; i < files.segments.size(); ++i) {
    segments_.push_back({.source = files.segments[i]});
  }
  DCHECK_LT(finished_count_, segments_.size());
  return absl::OkStatus();
}

absl::StatusOr<int64_t> FutureLog::CopySome(int64_t max_bytes) {
  if (finished_count_ + 1 >= segments_.size() ||
      ++steps_since_follow_ * kComparedSegmentsPerStep >= segments_.size()) {
    const LogFiles files = log_->Files();
    // A failed truncation leaves the segments half done.
    GYRE_RETURN_IF_ERROR(log_->offline_reason());
    GYRE_RETURN_IF_ERROR(Follow(files));
  }
  absl::StatusOr<int64_t> copied = Step(std::min(max_bytes, kMaxStepBytes));
  if (copied.ok()) return copied;
  // A segment that has left the log may be cut or unreadable.
  const LogFiles files = log_->Files();
  GYRE_RETURN_IF_ERROR(log_->offline_reason());
  const LogSegment* const failed = segments_[finished_count_].source.get();
  if (std::ranges::count(files.segments, failed, &LogSegmentRef::get) > 0) return copied;
  GYRE_RETURN_IF_ERROR(Follow(files));
  return 0;
}

absl::StatusOr<int64_t> FutureLog::Step(int64_t max_bytes) {
  is_caught_up_ = false;
  Segment& segment = segments_[finished_count_];
  if (!segment.copy) {
    const int64_t base_offset = segment.source->base_offset();
    GYRE_RETURN_IF_ERROR(CopySnapshot(base_offset));
    GYRE_ASSIGN_OR_RETURN(segment.copy, LogSegment::Create(file_system_, path_, base_offset));
  }
  const int64_t source_bytes = segment.source->extent().size_bytes;
  const int64_t size_bytes = std::clamp<int64_t>(source_bytes - segment.copied_bytes, 0, max_bytes);
  if (size_bytes > 0) GYRE_RETURN_IF_ERROR(CopyBytes(segment, size_bytes, source_bytes));
  if (segment.copied_bytes < source_bytes) return size_bytes;
  is_caught_up_ = finished_count_ + 1 == segments_.size();
  if (is_caught_up_) return size_bytes;
  GYRE_RETURN_IF_ERROR(Finish(segment, segments_[finished_count_ + 1].source->base_offset()));
  ++finished_count_;
  return size_bytes;
}

absl::Status FutureLog::CopyBytes(Segment& segment, int64_t size_bytes, int64_t source_bytes) {
  GYRE_RETURN_IF_ERROR(target_.reserve()->Admit(size_bytes));
  const File& from = *segment.source->file();
  File& to = *segment.copy->file();
  const auto size = static_cast<size_t>(size_bytes);
  const auto bytes = std::make_unique_for_overwrite<char[]>(size);
  GYRE_RETURN_IF_ERROR(from.ReadExactly(segment.copied_bytes, bytes.get(), size));
  GYRE_RETURN_IF_ERROR(to.WriteAll(segment.copied_bytes, bytes.get(), size));
  segment.copied_bytes += size_bytes;
  size_bytes_.fetch_add(size_bytes, std::memory_order_relaxed);

  const int32_t index_interval_bytes = log_->config().index_interval_bytes;
  BatchCursor cursor(from, segment.indexed_bytes, source_bytes);
  while (segment.indexed_bytes < segment.copied_bytes && cursor.Next()) {
    segment.copy->IndexBatch(cursor.position(), cursor.header(), index_interval_bytes);
    segment.indexed_bytes = cursor.end_position();
    const bool is_whole = segment.indexed_bytes <= segment.copied_bytes;
    end_offset_.store(is_whole ? cursor.header().next_offset() : cursor.header().base_offset(),
                      std::memory_order_relaxed);
  }
  GYRE_RETURN_IF_ERROR(cursor.status());

  unsynced_bytes_ += size_bytes;
  if (unsynced_bytes_ < kMaxUnsyncedCopyBytes) return absl::OkStatus();
  unsynced_bytes_ = 0;
  return to.Sync();
}

absl::Status FutureLog::Finish(const Segment& segment, int64_t next_base) {
  GYRE_RETURN_IF_ERROR(segment.copy->Seal());
  GYRE_RETURN_IF_ERROR(segment.copy->SyncAll());
  unsynced_bytes_ = 0;
  const int64_t base_offset = segment.source->base_offset();
  const std::string aborted =
      EncodeAbortedTransactions(log_->aborted_transactions().EndingIn(base_offset, next_base));
  if (aborted.empty()) return absl::OkStatus();
  return file_system_.WriteFileAtomically(PathOf(base_offset, ".txnindex"), aborted);
}

absl::Status FutureLog::CopySnapshot(int64_t offset) {
  if (snapshots_.contains(offset)) return absl::OkStatus();
  const absl::StatusOr<std::string> bytes = log_->file_system().ReadFile(
      absl::StrCat(log_->path(), "/", LogSegment::FileName(offset, kCopiedSnapshotSuffix)));
  // Not every segment has a snapshot, and the log removes superseded snapshots at any time.
  if (absl::IsNotFound(bytes.status())) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(bytes.status());
  snapshots_.insert(offset);
  return file_system_.WriteFileAtomically(PathOf(offset, kCopiedSnapshotSuffix), *bytes);
}

absl::Status FutureLog::KeepSnapshots(const std::set<int64_t>& offsets) {
  for (const int64_t offset : snapshots_) {
    if (offsets.contains(offset)) continue;
    GYRE_RETURN_IF_ERROR(file_system_.Remove(PathOf(offset, kCopiedSnapshotSuffix)));
  }
  std::erase_if(snapshots_, [&](int64_t offset) { return !offsets.contains(offset); });
  return absl::OkStatus();
}

absl::Status FutureLog::MirrorSnapshots() {
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                        log_->file_system().List(log_->path()));
  std::set<int64_t> offsets;
  for (const std::string& name : names) {
    const std::optional<int64_t> offset = LogSegment::ParseFileName(name, kCopiedSnapshotSuffix);
    if (offset.has_value()) offsets.insert(*offset);
  }
  GYRE_RETURN_IF_ERROR(KeepSnapshots(offsets));
  for (const int64_t offset : offsets) GYRE_RETURN_IF_ERROR(CopySnapshot(offset));
  return absl::OkStatus();
}

absl::Status FutureLog::CheckRest() const {
  if (log_->size_bytes() - size_bytes() <= kMaxRestBytes) return absl::OkStatus();
  return absl::AbortedError("the copy has fallen behind");
}

absl::Status FutureLog::PrepareToComplete() {
  DCHECK(is_caught_up_);
  GYRE_RETURN_IF_ERROR(MirrorSnapshots());
  const Segment& last = segments_.back();
  GYRE_RETURN_IF_ERROR(last.copy->file()->Sync());
  unsynced_bytes_ = 0;
  // The file remembers a failure for the log's own sync.
  last.source->file()->Sync().IgnoreError();
  return CheckRest();
}

absl::Status FutureLog::Complete(const LogFiles& files) {
  GYRE_RETURN_IF_ERROR(Follow(files));
  GYRE_RETURN_IF_ERROR(CheckRest());
  do {
    GYRE_RETURN_IF_ERROR(Step(kMaxStepBytes).status());
  } while (!is_caught_up_);
  GYRE_RETURN_IF_ERROR(Finish(segments_.back(), INT64_MAX));
  GYRE_RETURN_IF_ERROR(MirrorSnapshots());
  GYRE_RETURN_IF_ERROR(log_->CopyEpochsTo(file_system_, path_));
  return file_system_.SyncDirectory(path_);
}

absl::StatusOr<std::vector<LogSegmentRef>> FutureLog::OpenSegments(const std::string& path) const {
  std::vector<LogSegmentRef> opened;
  opened.reserve(segments_.size());
  for (const Segment& segment : segments_) {
    const LogSegment::Extent extent = segment.source->extent();
    DCHECK_EQ(extent.size_bytes, segment.copied_bytes);
    GYRE_ASSIGN_OR_RETURN(LogSegmentRef each,
                          LogSegment::Open(file_system_, path, segment.source->base_offset()));
    GYRE_RETURN_IF_ERROR(each->AdoptIndexes(file_system_, path, extent.size_bytes,
                                            segment.copy->offset_index().summary(),
                                            segment.copy->time_index().summary()));
    each->Publish(extent);
    opened.push_back(std::move(each));
  }
  return opened;
}

}  // namespace gyre
