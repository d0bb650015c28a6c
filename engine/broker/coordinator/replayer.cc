#include "engine/broker/coordinator/replayer.h"

#include <algorithm>
#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/record/compression.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

constexpr int16_t kAbortMarker = 0;
constexpr int16_t kCommitMarker = 1;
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
    if (record.offset >= start_offset_) ReplayRecord(batch, record);
  }
  if (!reader.ok()) ++unreadable_count_;
}

void Replayer::ReplayRecord(const RecordBatchView& batch, const Record& record) {
  const absl::string_view key = record.key.value_or("");
  const int64_t producer_id = batch.producer_id();
  if (batch.is_control()) return ReplayMarker(producer_id, key);
  if (batch.is_transactional()) {
    std::vector<Uncommitted>& records = uncommitted_[std::string(key)];
    std::erase_if(records, [&](const Uncommitted& old) { return old.producer_id == producer_id; });
    records.push_back({producer_id, std::optional<std::string>(record.value)});
    return;
  }
  if (!uncommitted_.empty()) uncommitted_.erase(std::string(key));
  Apply(key, record.value);
}

void Replayer::ReplayMarker(int64_t producer_id, absl::string_view marker_key) {
  wire::Reader reader(marker_key);
  reader.ReadInt16();  // the version
  const int16_t type = reader.ReadInt16();
  if (!reader.ok() || (type != kAbortMarker && type != kCommitMarker)) return;
  for (auto& [key, records] : uncommitted_) {
    const auto ended = std::ranges::find(records, producer_id, &Uncommitted::producer_id);
    if (ended == records.end()) continue;
    if (type == kCommitMarker) Apply(key, ended->value);
    records.erase(type == kCommitMarker ? records.begin() : ended, ended + 1);
  }
  std::erase_if(uncommitted_, [](const auto& entry) { return entry.second.empty(); });
}

void Replayer::Apply(absl::string_view key, std::optional<absl::string_view> value) {
  if (!machine_.TryReplay(key, value)) ++unreadable_count_;
}

}  // namespace gyre
