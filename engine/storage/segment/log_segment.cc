#include "engine/storage/segment/log_segment.h"

#include <unistd.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/blocking.h"
#include "engine/storage/segment/batch_cursor.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr size_t kNameDigits = 20;
constexpr absl::string_view kLogSuffix = ".log";
constexpr absl::string_view kIndexSuffix = ".index";
constexpr absl::string_view kTimeIndexSuffix = ".timeindex";
constexpr absl::string_view kTransactionIndexSuffix = ".txnindex";
// Walking this far takes fewer reads than a search of the index.
constexpr int64_t kWalkBytes = 16 << 10;

std::string PathOf(const std::string& directory, int64_t base_offset, absl::string_view suffix) {
  return absl::StrCat(directory, "/", LogSegment::FileName(base_offset, suffix));
}

LogSegment::Batch BatchAt(const BatchCursor& cursor) {
  const RecordBatchView header = cursor.header();
  return {cursor.position(), cursor.end_position(), header.base_offset(), header.last_offset(),
          header.max_timestamp()};
}

// The place after the last batch that ends at or before `limit`, or position 0 if the cursor cannot
// tell. The cursor has not stepped yet.
absl::StatusOr<OffsetPosition> WalkToLimit(BatchCursor& cursor, int64_t limit) {
  OffsetPosition end;
  while (cursor.Next()) {
    const RecordBatchView header = cursor.header();
    if (cursor.end_position() > limit) {
      // The batch before the cursor's first need not be read, unless this one names only its last
      // offset, as a compressed message of the old formats does.
      if (end.position > 0 || IsLegacyMagic(header.magic())) return end;
      return OffsetPosition{header.base_offset(), cursor.position()};
    }
    end = {header.last_offset() + 1, cursor.end_position()};
  }
  GYRE_RETURN_IF_ERROR(cursor.status());
  return end;
}

}  // namespace

std::string LogSegment::FileName(int64_t base_offset, absl::string_view suffix) {
  return absl::StrFormat("%020d%s", base_offset, suffix);
}

std::optional<int64_t> LogSegment::ParseFileName(absl::string_view name, absl::string_view suffix) {
  if (name.size() != kNameDigits + suffix.size() || !absl::EndsWith(name, suffix)) {
    return std::nullopt;
  }
  const absl::string_view digits = name.substr(0, kNameDigits);
  int64_t base_offset = 0;
  if (!std::all_of(digits.begin(), digits.end(), [](char c) { return c >= '0' && c <= '9'; }) ||
      !absl::SimpleAtoi(digits, &base_offset)) {
    return std::nullopt;
  }
  return base_offset;
}

absl::StatusOr<LogSegmentRef> LogSegment::Create(FileSystem& file_system,
                                                 const std::string& directory, int64_t base_offset,
                                                 absl::string_view suffix) {
  const std::string path = PathOf(directory, base_offset, absl::StrCat(kLogSuffix, suffix));
  GYRE_ASSIGN_OR_RETURN(FileRef file, file_system.Open(path, OpenMode::kCreate));
  GYRE_RETURN_IF_ERROR(file->Truncate(0));
  LogSegmentRef segment(new LogSegment(base_offset, std::move(file)));
  GYRE_RETURN_IF_ERROR(segment->ResetIndexes(file_system, directory, suffix));
  segment->Publish({0, base_offset, -1});
  return segment;
}

absl::StatusOr<LogSegmentRef> LogSegment::Open(FileSystem& file_system,
                                               const std::string& directory, int64_t base_offset) {
  GYRE_ASSIGN_OR_RETURN(FileRef file, file_system.Open(PathOf(directory, base_offset, kLogSuffix),
                                                       OpenMode::kReadWrite));
  return LogSegmentRef(new LogSegment(base_offset, std::move(file)));
}

absl::Status LogSegment::RemoveFiles(FileSystem& file_system, const std::string& directory,
                                     int64_t base_offset) {
  // After a crash in between, the next start rebuilds the missing indexes from the log file. A log
  // file without its transaction index would show aborted records.
  for (const absl::string_view suffix :
       {kIndexSuffix, kTimeIndexSuffix, kLogSuffix, kTransactionIndexSuffix}) {
    const absl::Status status = file_system.Remove(PathOf(directory, base_offset, suffix));
    if (!status.ok() && !absl::IsNotFound(status)) return status;
  }
  return absl::OkStatus();
}

absl::Status LogSegment::LoadIndexes(FileSystem& file_system, const std::string& directory,
                                     int64_t log_bytes) {
  GYRE_ASSIGN_OR_RETURN(
      FileRef index,
      file_system.Open(PathOf(directory, base_offset_, kIndexSuffix), OpenMode::kReadWrite));
  GYRE_RETURN_IF_ERROR(offset_index_.Load(std::move(index), log_bytes));
  GYRE_ASSIGN_OR_RETURN(
      FileRef time_index,
      file_system.Open(PathOf(directory, base_offset_, kTimeIndexSuffix), OpenMode::kReadWrite));
  GYRE_RETURN_IF_ERROR(time_index_.Load(std::move(time_index)));
  largest_ = time_index_.Last();
  bytes_since_index_entry_ = log_bytes - offset_index_.Last().position;
  return absl::OkStatus();
}

absl::Status LogSegment::AdoptIndexes(FileSystem& file_system, const std::string& directory,
                                      int64_t log_bytes, const IndexFile::Summary& offsets,
                                      const IndexFile::Summary& times) {
  const auto open = [&](absl::string_view suffix) {
    return file_system.Open(PathOf(directory, base_offset_, suffix), OpenMode::kReadWrite);
  };
  GYRE_ASSIGN_OR_RETURN(FileRef index, open(kIndexSuffix));
  GYRE_ASSIGN_OR_RETURN(FileRef time_index, open(kTimeIndexSuffix));
  offset_index_.Adopt(std::move(index), offsets);
  time_index_.Adopt(std::move(time_index), times);
  largest_ = time_index_.Last();
  bytes_since_index_entry_ = log_bytes - offset_index_.Last().position;
  return absl::OkStatus();
}

absl::Status LogSegment::ResumeIndexes(FileSystem& file_system, const std::string& directory,
                                       int64_t position) {
  GYRE_RETURN_IF_ERROR(LoadIndexes(file_system, directory, position + 1));
  bytes_since_index_entry_ = 0;
  is_dirty_ = true;
  return absl::OkStatus();
}

absl::Status LogSegment::CheckIndexOrder() const {
  GYRE_RETURN_IF_ERROR(offset_index_.CheckOrder());
  return time_index_.CheckOrder();
}

absl::Status LogSegment::ResetIndexes(FileSystem& file_system, const std::string& directory,
                                      absl::string_view suffix) {
  GYRE_ASSIGN_OR_RETURN(FileRef index, file_system.Open(PathOf(directory, base_offset_,
                                                               absl::StrCat(kIndexSuffix, suffix)),
                                                        OpenMode::kCreate));
  GYRE_RETURN_IF_ERROR(offset_index_.Reset(std::move(index)));
  GYRE_ASSIGN_OR_RETURN(
      FileRef time_index,
      file_system.Open(PathOf(directory, base_offset_, absl::StrCat(kTimeIndexSuffix, suffix)),
                       OpenMode::kCreate));
  GYRE_RETURN_IF_ERROR(time_index_.Reset(std::move(time_index)));
  largest_ = {-1, base_offset_};
  bytes_since_index_entry_ = 0;
  is_dirty_ = true;
  return absl::OkStatus();
}

LogSegment::Extent LogSegment::extent() const {
  MutexLock lock(mutex_);
  return extent_;
}

void LogSegment::Publish(const Extent& extent) {
  MutexLock lock(mutex_);
  extent_ = extent;
}

void LogSegment::PublishRun(const Extent& extent) {
  MutexLock lock(mutex_);
  std::copy_backward(run_starts_.begin(), run_starts_.end() - 1, run_starts_.end());
  run_starts_.front() = {extent_.end_offset, extent_.size_bytes};
  extent_ = extent;
}

void LogSegment::NoteReadEnd(const OffsetPosition& end) {
  MutexLock lock(mutex_);
  std::copy_backward(read_ends_.begin(), read_ends_.end() - 1, read_ends_.end());
  read_ends_.front() = end;
}

std::optional<int64_t> LogSegment::FindRemembered(int64_t offset) const {
  MutexLock lock(mutex_);
  for (const OffsetPosition& start : run_starts_) {
    if (start.offset == offset) return start.position;
  }
  for (const OffsetPosition& end : read_ends_) {
    if (end.offset == offset) return end.position;
  }
  return std::nullopt;
}

absl::Status LogSegment::Write(int64_t position, const iovec* parts, int part_count,
                               const AppendRoute& route) {
  DCHECK_GE(position, extent().size_bytes) << "published bytes never change";
  is_dirty_ = true;
  return appender_.Append(position, {parts, static_cast<size_t>(part_count)}, route);
}

int64_t LogSegment::FirstTimestamp() {
  if (!first_timestamp_.has_value()) {
    BatchCursor cursor(*file_, 0, extent().size_bytes);
    const bool has_batch = cursor.Next();
    if (absl::IsResourceExhausted(cursor.status()))
      return -1;  // A later call may get a descriptor.
    first_timestamp_ = has_batch ? cursor.header().max_timestamp() : -1;
  }
  return *first_timestamp_;
}

absl::StatusOr<uint32_t> LogSegment::LastCrc() {
  if (!last_crc_.has_value()) {
    uint32_t crc = 0;
    BatchCursor cursor(*file_, offset_index_.Last().position, extent().size_bytes);
    while (cursor.Next()) crc = cursor.header().crc();
    GYRE_RETURN_IF_ERROR(cursor.status());
    last_crc_ = crc;
  }
  return *last_crc_;
}

void LogSegment::PreloadTail() {
  const int64_t size_bytes = extent().size_bytes;
  if (size_bytes == 0) return;
  FirstTimestamp();
  LastCrc().IgnoreError();
  if (!appender_.holds_tail()) Preload(size_bytes - 1, size_bytes);
}

void LogSegment::Preload(int64_t position, int64_t end_position) const {
  const int64_t size_bytes = end_position - position;
  if (size_bytes <= 0 || file_->IsResident(position, static_cast<size_t>(size_bytes))) {
    return;
  }
  file_->StartReading(position, size_bytes);
  char last = 0;
  file_->ReadExactly(end_position - 1, &last, 1).IgnoreError();
}

void LogSegment::IndexBatch(int64_t position, const RecordBatchView& batch,
                            int32_t index_interval_bytes) {
  if (position == 0) first_timestamp_ = batch.max_timestamp();
  last_crc_ = batch.crc();
  if (batch.max_timestamp() > largest_.timestamp) {
    largest_ = {batch.max_timestamp(), batch.last_offset()};
  }
  if (bytes_since_index_entry_ > index_interval_bytes) {
    offset_index_.Append(batch.last_offset(), position);
    time_index_.MaybeAppend(largest_.timestamp, largest_.offset);
    bytes_since_index_entry_ = 0;
  }
  bytes_since_index_entry_ += batch.size_bytes();
}

bool LogSegment::MightWriteIndexes(int32_t index_interval_bytes) const {
  const auto lacks_one = [](int64_t count) { return (count + 1) % IndexFile::kBlockEntries == 0; };
  return bytes_since_index_entry_ > index_interval_bytes &&
         (lacks_one(offset_index_.entry_count()) || lacks_one(time_index_.entry_count()));
}

int64_t LogSegment::IndexRoom(int32_t segment_index_bytes) const {
  const int64_t max_bytes = segment_index_bytes;
  return std::min(max_bytes / int64_t{OffsetIndex::kEntryBytes} - offset_index_.entry_count(),
                  max_bytes / int64_t{TimeIndex::kEntryBytes} - 1 - time_index_.entry_count());
}

bool LogSegment::AreIndexesTooLarge(int32_t segment_index_bytes) const {
  const int64_t max_bytes = segment_index_bytes;
  return offset_index_.entry_count() > max_bytes / int64_t{OffsetIndex::kEntryBytes} ||
         time_index_.entry_count() > max_bytes / int64_t{TimeIndex::kEntryBytes};
}

absl::Status LogSegment::Seal() {
  is_dirty_ |= appender_.is_padded();
  GYRE_RETURN_IF_ERROR(appender_.CutPadding());
  if (!is_dirty_) return absl::OkStatus();
  has_unsynced_indexes_.store(true, std::memory_order_relaxed);
  time_index_.MaybeAppend(largest_.timestamp, largest_.offset);
  return FlushIndexes();
}

absl::Status LogSegment::FlushIndexes() {
  GYRE_RETURN_IF_ERROR(offset_index_.Flush());
  return time_index_.Flush();
}

absl::Status LogSegment::SyncAll() {
  if (!is_dirty_) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(file_->Sync());
  GYRE_RETURN_IF_ERROR(SyncIndexes());
  is_dirty_ = false;
  return absl::OkStatus();
}

bool LogSegment::TryStartWriteback(int64_t sync_offset) {
  const Extent now = extent();
  // The kernel writes whole folios, and the last one would be written again.
  const int64_t full_bytes = appender_.EndOfFullFolios(now.size_bytes);
  if (sync_offset <= base_offset_) return file_->TryStartWriteback(full_bytes);
  OffsetPosition end = {now.end_offset, now.size_bytes};
  if (sync_offset < now.end_offset) {
    const absl::StatusOr<Batch> next = FindBatch(sync_offset, now.size_bytes);
    if (!next.ok()) return false;
    end = {next->base_offset, next->position};
  }
  // The file rounds down to a page.
  const int64_t padded_end = end.position + getpagesize() - 1;
  if (!file_->TryStartWriteback(std::max(full_bytes, padded_end))) return false;
  MutexLock lock(mutex_);
  written_back_ = end;
  return true;
}

OffsetPosition LogSegment::written_back() const {
  MutexLock lock(mutex_);
  return written_back_;
}

absl::Status LogSegment::SyncIndexes() {
  GYRE_RETURN_IF_ERROR(offset_index_.Sync());
  GYRE_RETURN_IF_ERROR(time_index_.Sync());
  has_unsynced_indexes_.store(false, std::memory_order_relaxed);
  return absl::OkStatus();
}

absl::StatusOr<LogSegment::Batch> LogSegment::FindBatch(int64_t offset,
                                                        int64_t end_position) const {
  bool misled = false;
  if (const std::optional<int64_t> position = FindRemembered(offset)) {
    return FindBatchFrom(*position, offset, end_position, &misled);
  }
  const int64_t start = offset_index_.Lookup(offset).position;
  absl::StatusOr<Batch> found = FindBatchFrom(start, offset, end_position, &misled);
  if (!misled || start == 0) return found;
  // The index is damaged; the log need not be.
  GYRE_LOG_EVERY(WARNING, 10) << file_->path() << ": the index entry for offset " << offset
                              << " is wrong; searching from the start";
  return FindBatchFrom(0, offset, end_position, &misled);
}

absl::StatusOr<LogSegment::Batch> LogSegment::FindBatchFrom(int64_t start, int64_t offset,
                                                            int64_t end_position,
                                                            bool* misled) const {
  BatchCursor cursor(*file_, start, end_position, recent_bytes());
  bool more = cursor.Next();
  *misled = more ? cursor.header().base_offset() > offset : !cursor.status().ok();
  for (; more; more = cursor.Next()) {
    if (cursor.header().last_offset() >= offset) return BatchAt(cursor);
  }
  GYRE_RETURN_IF_ERROR(cursor.status());
  return absl::OutOfRangeError(absl::StrCat(file_->path(), ": no batch holds offset ", offset));
}

absl::StatusOr<int64_t> LogSegment::EndOfBatchesBefore(int64_t from, int64_t limit,
                                                       int64_t end_position,
                                                       int64_t* next_offset) const {
  const auto walk_from = [&](int64_t start) {
    BatchCursor cursor(*file_, start, end_position, recent_bytes());
    return WalkToLimit(cursor, limit);
  };
  const int64_t start = limit - from <= kWalkBytes
                            ? from
                            : std::max(from, offset_index_.LookupPosition(limit).position);
  absl::StatusOr<OffsetPosition> end = walk_from(start);
  // The entry may be damaged, or may name a message that does not tell its first offset.
  if (start > from && (!end.ok() || end->position == 0)) end = walk_from(from);
  GYRE_RETURN_IF_ERROR(end.status());
  if (end->position <= from) return from;
  *next_offset = end->offset;
  return end->position;
}

std::optional<OffsetPosition> LogSegment::TryEndOfBatchesBefore(int64_t from, int64_t limit,
                                                                int64_t end_position) const {
  // Only a sparse index or a very large batch leaves a longer walk.
  constexpr int64_t kMaxWalkBytes = 1 << 20;
  if (IsLongAndCold(from, limit)) return std::nullopt;
  int64_t start = from;
  if (limit - from > kWalkBytes) {
    const std::optional<OffsetPosition> entry = offset_index_.TryLookupPosition(limit);
    if (!entry.has_value()) return std::nullopt;
    start = std::max(from, entry->position);
  }
  if (limit - start > kMaxWalkBytes) return std::nullopt;
  BatchCursor cursor(*file_, start, end_position, recent_bytes(), Blocking::kForbidden);
  const OffsetPosition end = WalkToLimit(cursor, limit).value_or(OffsetPosition());
  return end.position > from ? std::optional(end) : std::nullopt;
}

bool LogSegment::IsLongAndCold(int64_t position, int64_t limit) const {
  // The end of a shorter read lies within the kernel's default read-ahead.
  constexpr int64_t kMinBytes = 128 << 10;
  return limit - position >= kMinBytes && !recent_bytes().Contains(limit) &&
         file_->ResidentBytes(limit, 1, 1) == 0;
}

std::optional<int64_t> LogSegment::FindEndOfColdRead(int64_t position, int64_t limit) const {
  if (!IsLongAndCold(position, limit)) return std::nullopt;
  const int64_t end = offset_index_.LookupPosition(limit).position;
  if (end < std::midpoint(position, limit) || end > limit) return std::nullopt;
  return end;
}

absl::StatusOr<LogSegment::Batch> LogSegment::FindBatchByTimestamp(int64_t timestamp,
                                                                   int64_t from_offset,
                                                                   int64_t end_position) const {
  // All records up to the time index entry's offset have smaller timestamps.
  const int64_t start_offset = std::max(from_offset, time_index_.LookupBelow(timestamp).offset);
  int64_t start = offset_index_.Lookup(start_offset).position;
  while (true) {
    BatchCursor cursor(*file_, start, end_position, recent_bytes());
    bool more = cursor.Next();
    if (start > 0 && (!more || cursor.header().base_offset() > start_offset)) {
      start = 0;  // The index is damaged; the log need not be.
      continue;
    }
    for (; more; more = cursor.Next()) {
      const RecordBatchView header = cursor.header();
      if (header.max_timestamp() >= timestamp && header.last_offset() >= from_offset) {
        return BatchAt(cursor);
      }
    }
    GYRE_RETURN_IF_ERROR(cursor.status());
    return absl::OutOfRangeError("no batch is that young");
  }
}

}  // namespace gyre
