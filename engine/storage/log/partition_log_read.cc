// Reading a log: batches from an offset on, and offsets by timestamp or epoch.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/blocking.h"
#include "engine/record/compression.h"
#include "engine/record/legacy_message.h"
#include "engine/record/record_scanner.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/log/write_path.h"
#include "engine/storage/segment/batch_cursor.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The largest timestamp among the records from `from_offset` on in the batch at `cursor`.
absl::StatusOr<int64_t> MaxTimestampInBatch(const File& file, const BatchCursor& cursor,
                                            int64_t from_offset) {
  const RecordBatchView header = cursor.header();
  // A batch that compaction has emptied keeps its timestamp.
  if (!IsLegacyMagic(header.magic()) && header.record_count() == 0) return kNoTimestamp;
  if (header.base_offset() >= from_offset || IsLegacyMagic(header.magic()) ||
      header.codec_id() > static_cast<int>(Codec::kZstd)) {
    return header.max_timestamp();
  }
  std::string bytes(static_cast<size_t>(header.size_bytes()), '\0');
  GYRE_RETURN_IF_ERROR(file.ReadExactly(cursor.position(), bytes.data(), bytes.size()));
  const RecordBatchView view(bytes);
  Decompressor decompressor;
  RecordScanner scanner(view, decompressor);
  int64_t largest = kNoTimestamp;
  for (ScannedRecord record; scanner.Next(&record);) {
    if (view.base_offset() + record.offset_delta < from_offset) continue;
    largest = std::max(largest, record.timestamp);
  }
  return scanner.status().ok() ? largest : header.max_timestamp();
}

// The largest timestamp among the segment's records in [from_offset, end_offset).
absl::StatusOr<int64_t> ScanForMaxTimestamp(const LogSegment& segment, int64_t from_offset,
                                            int64_t end_offset) {
  const LogSegment::Extent extent = segment.extent();
  const absl::StatusOr<LogSegment::Batch> first = segment.FindBatch(from_offset, extent.size_bytes);
  if (absl::IsOutOfRange(first.status())) return kNoTimestamp;
  GYRE_RETURN_IF_ERROR(first.status());
  int64_t largest = kNoTimestamp;
  BatchCursor cursor(*segment.file(), first->position, extent.size_bytes);
  while (largest < extent.max_timestamp && cursor.Next() &&
         cursor.header().last_offset() < end_offset) {
    GYRE_ASSIGN_OR_RETURN(const int64_t timestamp,
                          MaxTimestampInBatch(*segment.file(), cursor, from_offset));
    largest = std::max(largest, timestamp);
  }
  GYRE_RETURN_IF_ERROR(cursor.status());
  return largest;
}

// The same result, usually from the last few batches of the range.
absl::StatusOr<int64_t> MaxTimestampInSegment(const LogSegment& segment, int64_t from_offset,
                                              int64_t end_offset) {
  // No batch before the batch of a time index entry has a larger timestamp.
  const TimestampOffset entry = segment.time_index().LookupBeforeOffset(end_offset);
  const absl::StatusOr<LogSegment::Batch> indexed =
      segment.FindBatch(entry.offset, segment.extent().size_bytes);
  if (indexed.ok() && indexed->base_offset > from_offset) {
    GYRE_ASSIGN_OR_RETURN(const int64_t largest,
                          ScanForMaxTimestamp(segment, indexed->base_offset, end_offset));
    // Otherwise compaction has emptied the entry's batch.
    if (largest >= entry.timestamp) return largest;
  }
  return ScanForMaxTimestamp(segment, from_offset, end_offset);
}

// Looks inside a batch for the first record from `from_offset` on whose timestamp is at least
// `timestamp`. Leaves `result` alone when there is no such record.
absl::Status FindRecord(const LogSegment& segment, const LogSegment::Batch& found,
                        int64_t timestamp, int64_t from_offset, TimestampResult* result) {
  std::string bytes(static_cast<size_t>(found.end_position - found.position), '\0');
  GYRE_RETURN_IF_ERROR(segment.file()->ReadExactly(found.position, bytes.data(), bytes.size()));
  const RecordBatchView view(bytes);
  if (IsLegacyMagic(view.magic())) {
    GYRE_ASSIGN_OR_RETURN(const std::optional<OffsetAndTimestamp> record,
                          FindInLegacyMessage(bytes, timestamp, from_offset));
    if (record.has_value()) {
      result->offset = record->offset;
      result->timestamp = record->timestamp;
    }
    return absl::OkStatus();
  }
  if (view.codec_id() > static_cast<int>(Codec::kZstd)) {
    return absl::DataLossError("unknown compression type");
  }
  Decompressor decompressor;
  RecordScanner scanner(view, decompressor);
  ScannedRecord record;
  while (scanner.Next(&record)) {
    const int64_t offset = view.base_offset() + record.offset_delta;
    if (record.timestamp < timestamp || offset < from_offset) continue;
    result->offset = offset;
    result->timestamp = record.timestamp;
    result->leader_epoch = view.leader_epoch();
    return absl::OkStatus();
  }
  if (!scanner.status().ok()) {
    // The records are unreadable, but the batch's largest timestamp matches. The client begins at
    // this batch, because an error would block every lookup that leads here.
    GYRE_LOG_EVERY(WARNING, 10) << segment.file()->path() << ": offset " << view.base_offset()
                                << ": " << scanner.status();
    result->offset = std::max(view.base_offset(), from_offset);
    result->timestamp = view.max_timestamp();
    result->leader_epoch = view.leader_epoch();
  }
  return absl::OkStatus();
}

// Whole batches of one segment. An empty range still tells the offset at which to go on.
struct Range {
  LogSegmentRef segment;  // null: none was found
  LogSegment::Extent extent;
  int64_t position = 0;
  OffsetPosition end;
  bool is_exact = true;  // Otherwise end.offset is the offset after the first batch.
};

// Serves a reader that follows the log's end without reading a header: the active segment
// remembers both ends of the range.
Range FindRecentRange(const LogSegments& segments, int64_t offset, int64_t bound_offset,
                      int64_t max_bytes) {
  LogSegmentRef active = segments.Active();
  if (offset <= active->base_offset()) return {};
  const LogSegment::Extent extent = active->extent();
  const std::optional<int64_t> position = active->FindRemembered(offset);
  const std::optional<int64_t> end_position =
      bound_offset == extent.end_offset ? extent.size_bytes : active->FindRemembered(bound_offset);
  if (!position.has_value() || !end_position.has_value() || *end_position - *position > max_bytes) {
    return {};
  }
  return {std::move(active), extent, *position, {bound_offset, *end_position}};
}

// Serves a reader that lags, and goes on where an earlier read ended, from memory alone.
Range FindNextRange(const LogSegments& segments, int64_t offset, int64_t bound_offset,
                    int64_t max_bytes) {
  LogSegmentRef next;
  LogSegmentRef segment = segments.SegmentFor(offset, &next);
  if (!segment) return {};
  const LogSegment::Extent extent = segment->extent();
  const std::optional<int64_t> position = segment->FindRemembered(offset);
  if (!position.has_value() || max_bytes <= 0 || extent.size_bytes - *position <= max_bytes) {
    return {};
  }
  const std::optional<OffsetPosition> end =
      segment->TryEndOfBatchesBefore(*position, *position + max_bytes, extent.size_bytes);
  // An offset outside this range may also come from a damaged index entry inside the first batch.
  if (!end.has_value() || end->offset <= offset || end->offset > bound_offset) return {};
  return {std::move(segment), extent, *position, *end};
}

// The arguments are those of PartitionLog::TryRead.
absl::StatusOr<Range> FindRange(const LogSegments& segments, int64_t offset, int64_t bound_offset,
                                int64_t max_bytes, bool min_one_batch, ReadEnd read_end) {
  AssertMayBlock("searches in a segment");
  Range range;
  auto& [segment, extent, position, end, is_exact] = range;
  const absl::StatusOr<LogSegment::Batch> first = segments.FindBatch(offset, &segment, &extent);
  if (!segment) return range;
  if (absl::IsOutOfRange(first.status()) || (first.ok() && first->last_offset >= bound_offset)) {
    // Compaction removed every batch below the bound.
    end = {bound_offset, position};
    return range;
  }
  GYRE_RETURN_IF_ERROR(first.status());
  position = first->position;
  end = {extent.end_offset, extent.size_bytes};
  // The extent may be ahead of the log end, which the writer publishes later.
  if (bound_offset < extent.end_offset) {
    const absl::StatusOr<LogSegment::Batch> bound =
        segment->FindBatch(bound_offset, extent.size_bytes);
    if (!bound.ok() && !absl::IsOutOfRange(bound.status())) return bound.status();
    // A compressed message of the old formats has its last offset as its base.
    if (bound.ok()) end = {std::min(bound->base_offset, bound_offset), bound->position};
  }
  const int64_t limit = position + std::max<int64_t>(max_bytes, 0);
  if (limit >= end.position) return range;
  if (first->end_position > limit) {
    end = min_one_batch ? OffsetPosition{first->last_offset + 1, first->end_position}
                        : OffsetPosition{offset, position};
    return range;
  }
  end.offset = first->last_offset + 1;
  if (read_end == ReadEnd::kByIndexIfCold) {
    if (const std::optional<int64_t> indexed = segment->FindEndOfColdRead(position, limit)) {
      segment->file()->AdviseSequential();
      is_exact = *indexed <= first->end_position;
      end.position = std::max(*indexed, first->end_position);
      return range;
    }
  }
  GYRE_ASSIGN_OR_RETURN(end.position, segment->EndOfBatchesBefore(first->end_position, limit,
                                                                  end.position, &end.offset));
  return range;
}

}  // namespace

void PartitionLog::NoteReader(int64_t behind_bytes) const {
  if (write_path_ == nullptr) return;
  const int64_t window_bytes = write_path_->direct_io().window.capacity_bytes();
  if (behind_bytes >= window_bytes) return;
  reader_expires_at_bytes_.store(appended_bytes_.load(std::memory_order_relaxed) + window_bytes,
                                 std::memory_order_relaxed);
}

ReadResult PartitionLog::Read(int64_t offset, int64_t max_bytes, int64_t upper_bound_offset,
                              bool min_one_batch) const {
  AssertMayBlock("reads a log");
  return TryRead(offset, max_bytes, upper_bound_offset, min_one_batch).value_or(ReadResult());
}

std::optional<ReadResult> PartitionLog::TryRead(int64_t offset, int64_t max_bytes,
                                                int64_t upper_bound_offset, bool min_one_batch,
                                                ReadEnd read_end) const {
  ReadResult result;
  result.next_offset = offset;
  if (deleted_.load(std::memory_order_acquire)) {
    result.error = ErrorCode::kUnknownTopicOrPartition;
    return result;
  }
  if (is_offline()) {
    result.error = ErrorCode::kKafkaStorageError;
    return result;
  }
  result.log_end_offset = log_end_offset();
  result.log_start_offset = log_start_offset();
  if (offset < result.log_start_offset || offset > result.log_end_offset) {
    result.error = ErrorCode::kOffsetOutOfRange;
    return result;
  }
  const int64_t bound_offset = std::min(upper_bound_offset, result.log_end_offset);
  if (offset >= bound_offset) {
    NoteReader(0);
    return result;
  }
  // The search for the first batch could read from the disk.
  if (max_bytes <= 0 && !min_one_batch) return result;
  // The log start may pass `offset` during this read, and a deleted file may be unreadable.
  const auto out_of_range = [&] {
    result.log_start_offset = log_start_offset();
    result.error = ErrorCode::kOffsetOutOfRange;
    result.slice = {};
    result.next_offset = offset;
    return result;
  };
  const auto failed = [&](const absl::Status& status) {
    if (offset < log_start_offset()) return out_of_range();
    GYRE_LOG_EVERY(ERROR, 10) << topic_partition_.ToString() << ": read at offset " << offset
                              << ": " << status;
    result.error = ErrorCode::kKafkaStorageError;
    return result;
  };
  const bool may_block = MayBlock();
  absl::StatusOr<Range> found = FindRecentRange(segments_, offset, bound_offset, max_bytes);
  if (!found->segment) found = FindNextRange(segments_, offset, bound_offset, max_bytes);
  if (!found->segment) {
    if (!may_block) return std::nullopt;
    result.had_to_search = true;
    found = FindRange(segments_, offset, bound_offset, max_bytes, min_one_batch, read_end);
  }
  if (!found.ok()) return failed(found.status());
  const auto& [segment, extent, position, end, is_exact] = *found;
  if (!segment) return out_of_range();
  result.next_offset = end.offset;
  if (end.position == position) return result;
  if (is_exact) segment->NoteReadEnd(end);
  result.slice = {may_block ? segment->file() : segment->file()->Pin(), position,
                  end.position - position};
  if (!result.slice.file) return std::nullopt;
  // The slice keeps its file readable only through a deletion that comes later.
  if (offset < log_start_offset()) return out_of_range();
  result.recent = segment->recent_bytes();
  if (extent.end_offset >= result.log_end_offset) NoteReader(extent.size_bytes - end.position);
  result.reached_segment_end = end.position == extent.size_bytes;
  return result;
}

TimestampResult PartitionLog::OffsetForTimestamp(int64_t timestamp,
                                                 int64_t upper_bound_offset) const {
  TimestampResult result;
  if (deleted_.load(std::memory_order_acquire) || is_offline()) {
    result.error =
        is_offline() ? ErrorCode::kKafkaStorageError : ErrorCode::kUnknownTopicOrPartition;
    return result;
  }
  const int64_t log_start = log_start_offset();
  for (const LogSegmentRef& segment : Segments()) {
    const LogSegment::Extent extent = segment->extent();
    if (extent.max_timestamp < timestamp || extent.end_offset <= log_start) continue;
    if (segment->base_offset() >= upper_bound_offset) break;
    int64_t from_offset = std::max(log_start, segment->base_offset());
    while (true) {
      const absl::StatusOr<LogSegment::Batch> found =
          segment->FindBatchByTimestamp(timestamp, from_offset, extent.size_bytes);
      if (absl::IsOutOfRange(found.status())) break;
      if (found.ok() && found->base_offset >= upper_bound_offset) return result;
      const absl::Status status =
          found.ok() ? FindRecord(*segment, *found, timestamp, from_offset, &result)
                     : found.status();
      if (!status.ok()) {
        if (log_start_offset() > log_start)
          return OffsetForTimestamp(timestamp, upper_bound_offset);
        GYRE_LOG_EVERY(ERROR, 10) << topic_partition_.ToString()
                                  << ": offset by timestamp: " << status;
        result.error = ErrorCode::kKafkaStorageError;
        return result;
      }
      if (result.offset >= upper_bound_offset) return TimestampResult();
      if (result.offset >= 0) return result;
      from_offset = found->last_offset + 1;
    }
  }
  return result;
}

TimestampResult PartitionLog::OffsetOfMaxTimestamp(int64_t upper_bound_offset) const {
  const int64_t log_start = log_start_offset();
  const int64_t largest_written = max_timestamp();
  if (largest_written < 0) return {};
  // That timestamp's record is usually neither removed nor beyond the bound.
  const TimestampResult found = OffsetForTimestamp(largest_written, upper_bound_offset);
  if (found.offset >= 0) return found;
  int64_t largest = kNoTimestamp;
  // The newest segment comes first, because its timestamps usually rule out all other segments.
  for (std::vector<LogSegmentRef> left = Segments(); !left.empty(); left.pop_back()) {
    if (left.back()->extent().max_timestamp <= largest) continue;
    const absl::StatusOr<int64_t> timestamp =
        MaxTimestampInSegment(*left.back(), log_start, upper_bound_offset);
    if (!timestamp.ok()) {
      if (log_start_offset() > log_start) return OffsetOfMaxTimestamp(upper_bound_offset);
      GYRE_LOG_EVERY(ERROR, 10) << topic_partition_.ToString()
                                << ": largest timestamp: " << timestamp.status();
      return {.error = ErrorCode::kKafkaStorageError};
    }
    largest = std::max(largest, *timestamp);
  }
  return largest < 0 ? TimestampResult() : OffsetForTimestamp(largest, upper_bound_offset);
}

EpochEndOffset PartitionLog::EndOffsetForEpoch(int32_t epoch) const {
  const EpochEndOffset end = epochs_.EndOffsetFor(epoch, log_end_offset());
  const int64_t start_offset = log_start_offset();
  if (end.end_offset < 0 || end.end_offset > start_offset) return end;
  return {epoch, start_offset};
}

int32_t PartitionLog::latest_leader_epoch() const { return epochs_.latest_epoch(); }

}  // namespace gyre
