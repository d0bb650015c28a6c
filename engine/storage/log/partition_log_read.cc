// Reading a log: batches from an offset on, and offsets by timestamp or epoch.
#include "engine/storage/log/partition_log.h"

#include <algorithm>
#include <string>

#include "engine/base/status_macros.h"
#include "engine/record/compression.h"
#include "engine/record/legacy_message.h"
#include "engine/record/record_scanner.h"
#include "glog/logging.h"

namespace gyre {

absl::StatusOr<LogSegment::Batch> PartitionLog::FindBatchFrom(int64_t offset,
                                                              LogSegmentRef* segment,
                                                              LogSegment::Extent* extent) const {
  LogSegmentRef next;
  *segment = SegmentFor(offset, &next);
  if (!*segment) return absl::InternalError("no segment holds it");
  while (true) {
    *extent = (*segment)->extent();
    absl::StatusOr<LogSegment::Batch> found = (*segment)->FindBatch(offset, extent->size_bytes);
    // Compaction may have removed the rest of this segment; then the search goes on in the next.
    if (!absl::IsOutOfRange(found.status()) || !next) return found;
    *segment = SegmentFor(next->base_offset(), &next);
  }
}

ReadResult PartitionLog::Read(int64_t offset, int64_t max_bytes, int64_t upper_bound_offset,
                              bool min_one_batch) const {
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
  if (offset >= bound_offset) return result;
  const auto failed = [&](const absl::Status& status) {
    LOG_EVERY_N(ERROR, 100) << topic_partition_.ToString() << ": read at offset " << offset << ": "
                            << status;
    result.error = ErrorCode::kKafkaStorageError;
    return result;
  };
  LogSegmentRef segment;
  LogSegment::Extent extent;
  const absl::StatusOr<LogSegment::Batch> first = FindBatchFrom(offset, &segment, &extent);
  if (absl::IsOutOfRange(first.status()) || (first.ok() && first->last_offset >= bound_offset)) {
    // Compaction removed every batch below the bound.
    result.next_offset = bound_offset;
    return result;
  }
  if (!first.ok()) return failed(first.status());

  int64_t end_position = extent.size_bytes;
  int64_t end_offset = extent.end_offset;
  if (upper_bound_offset < extent.end_offset) {
    const absl::StatusOr<LogSegment::Batch> bound =
        segment->FindBatch(upper_bound_offset, extent.size_bytes);
    if (bound.ok()) {
      end_position = bound->position;
      end_offset = bound->base_offset;
    } else if (!absl::IsOutOfRange(bound.status())) {
      return failed(bound.status());
    }
  }
  const int64_t limit = first->position + std::max<int64_t>(max_bytes, 0);
  if (limit < end_position) {
    if (first->end_position > limit) {
      if (!min_one_batch) return result;
      end_position = first->end_position;
      end_offset = first->last_offset + 1;
    } else {
      end_offset = first->last_offset + 1;
      const absl::StatusOr<int64_t> end =
          segment->EndOfBatchesBefore(first->end_position, limit, end_position, &end_offset);
      if (!end.ok()) return failed(end.status());
      end_position = *end;
    }
  }
  result.slice = {segment->file(), first->position, end_position - first->position};
  result.next_offset = end_offset;
  result.reached_segment_end = end_position == extent.size_bytes;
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
      const absl::Status status =
          found.ok() ? FindRecord(*segment, *found, timestamp, from_offset, &result)
                     : found.status();
      if (!status.ok()) {
        LOG(ERROR) << topic_partition_.ToString() << ": offset by timestamp: " << status;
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

absl::Status PartitionLog::FindRecord(const LogSegment& segment, const LogSegment::Batch& found,
                                      int64_t timestamp, int64_t from_offset,
                                      TimestampResult* result) {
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
    LOG_EVERY_N(WARNING, 100) << segment.file()->path() << ": offset " << view.base_offset() << ": "
                              << scanner.status();
    result->offset = std::max(view.base_offset(), from_offset);
    result->timestamp = view.max_timestamp();
    result->leader_epoch = view.leader_epoch();
  }
  return absl::OkStatus();
}

EpochEndOffset PartitionLog::EndOffsetForEpoch(int32_t epoch) const {
  return epochs_.EndOffsetFor(epoch, log_end_offset());
}

int32_t PartitionLog::latest_leader_epoch() const { return epochs_.latest_epoch(); }

}  // namespace gyre
