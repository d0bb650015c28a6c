#include "engine/broker/coordinator/replayer.h"

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/record/compression.h"
#include "engine/record/marker_batch.h"

namespace gyre {

namespace {

constexpr int64_t kMaxPayloadBytes = 128 << 20;

}  // namespace

absl::Status Replayer::Replay(absl::string_view batches, const std::function<bool()>& has_room) {
  while (!batches.empty()) {
    if (has_room && !has_room())
      return absl::ResourceExhaustedError("its state does not fit into memory");
    const BatchShape shape = CheckBatchShape(batches);
    if (shape != BatchShape::kOk) {
      return absl::DataLossError(absl::StrCat("has a damaged batch: ", BatchShapeName(shape)));
    }
    const RecordBatchView batch(batches);
    const auto size_bytes = static_cast<size_t>(batch.size_bytes());
    if (ComputeBatchCrc(batches.substr(0, size_bytes)) != batch.crc()) {
      return absl::DataLossError(
          absl::StrCat("has a wrong checksum at offset ", batch.base_offset()));
    }
    ReplayBatch(batch);
    batches.remove_prefix(size_bytes);
  }
  return absl::OkStatus();
}

void Replayer::ReplayBatch(const RecordBatchView& batch) {
  if (batch.record_count() == 0) return;  // Compaction has left only the header.
  if (batch.is_control()) {
    const std::optional<TransactionMarker> marker = ParseMarkerBatch(batch);
    if (marker.has_value()) machine_.OnTransactionEnded(marker->producer.id, marker->commits);
    return;
  }
  if (batch.codec() == Codec::kNone) return ReplayRecords(batch, batch.payload());
  if (batch.codec() <= Codec::kZstd) {
    const absl::StatusOr<std::string> payload =
        Decompress(batch.codec(), batch.payload(), kMaxPayloadBytes);
    if (payload.ok()) return ReplayRecords(batch, *payload);
  }
  ++unreadable_count_;
}

void Replayer::ReplayRecords(const RecordBatchView& batch, absl::string_view payload) {
  RecordReader reader(batch, payload);
  for (Record record; reader.Next(&record);) {
    if (Offset(record.offset) >= start_offset_ && !TryReplayRecord(batch, record))
      ++unreadable_count_;
  }
  if (!reader.ok()) ++unreadable_count_;
}

bool Replayer::TryReplayRecord(const RecordBatchView& batch, const Record& record) {
  const absl::string_view key = record.key.value_or("");
  return batch.is_transactional()
             ? machine_.TryReplayPending(batch.producer_id(), key, record.value)
             : machine_.TryReplay(key, record.value);
}

}  // namespace gyre
