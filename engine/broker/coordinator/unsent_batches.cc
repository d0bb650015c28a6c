#include "engine/broker/coordinator/unsent_batches.h"

#include <algorithm>
#include <utility>

#include "engine/base/endian.h"
#include "engine/record/marker_batch.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"

namespace gyre {

namespace {

// The most that the lengths, deltas and attributes of a record take.
constexpr int64_t kRecordOverheadBytes = 32;

}  // namespace

size_t UnsentBatches::max_record_bytes() const {
  constexpr int64_t kOverheadBytes = int64_t{batch::kHeaderBytes} + kRecordOverheadBytes;
  return static_cast<size_t>(std::max<int64_t>(max_batch_bytes_ - kOverheadBytes, 0));
}

UnsentBatches::Earlier UnsentBatches::Add(ProducerIdAndEpoch producer, int64_t timestamp,
                                          absl::string_view key,
                                          std::optional<absl::string_view> value) {
  const int64_t size_bytes =
      static_cast<int64_t>(key.size() + value.value_or("").size()) + kRecordOverheadBytes;
  if (producer != open_producer_) Close();
  const bool must_move =
      atomic_count_ > 0 && atomic_count_ < open_->record_count() && !HasRoom(size_bytes);
  if (must_move) MoveAtomicWriteToNextBatch();
  if (!HasRoom(size_bytes)) {
    Close();
    Open(producer);
  }
  open_->Add(timestamp, key, value);
  ++atomic_count_;
  return must_move ? Earlier::kMovedToNextBatch : Earlier::kStayed;
}

void UnsentBatches::AddMarker(const TransactionMarker& marker, int64_t timestamp) {
  Close();
  std::string& encoded = closed_.emplace_back(EncodeMarkerBatch(marker, timestamp));
  StoreBigEndian<int32_t>(encoded.data() + batch::kLeaderEpochAt, leader_epoch_);
}

int64_t UnsentBatches::size_bytes() const {
  int64_t bytes = open_.has_value() ? open_->size_bytes() : 0;
  for (const std::string& batch : closed_) bytes += std::ssize(batch);
  return bytes;
}

void UnsentBatches::TakeAll(absl::FunctionRef<void(std::string batch)> take) {
  for (std::string& batch : closed_) take(std::move(batch));
  if (open_.has_value()) take(open_->Build());
  Clear();
}

void UnsentBatches::Clear() {
  closed_.clear();
  open_.reset();
  atomic_count_ = 0;
}

bool UnsentBatches::HasRoom(int64_t size_bytes) const {
  return open_.has_value() && open_->size_bytes() + size_bytes <= max_batch_bytes_;
}

void UnsentBatches::Open(ProducerIdAndEpoch producer) {
  const bool is_transactional = producer.id != kNoProducerId;
  // Kafka gives every transactional batch of a coordinator the sequence 0.
  open_.emplace(BatchOptions{.leader_epoch = leader_epoch_,
                             .is_transactional = is_transactional,
                             .producer_id = producer.id,
                             .producer_epoch = producer.epoch,
                             .base_sequence = is_transactional ? 0 : kNoSequence});
  open_producer_ = producer;
}

void UnsentBatches::Close() {
  if (open_.has_value()) closed_.push_back(open_->Build());
  open_.reset();
  atomic_count_ = 0;
}

// Batches seldom fill, so building one again costs less than staging the records of every write.
void UnsentBatches::MoveAtomicWriteToNextBatch() {
  const int32_t staying_count = open_->record_count() - atomic_count_;
  const std::string whole = open_->Build();
  const RecordBatchView view(whole);
  RecordReader reader(view, view.payload());
  Record record;
  for (int32_t index = 0; reader.Next(&record); ++index) {
    if (index == staying_count) closed_.push_back(open_->Build());
    open_->Add(record.timestamp, record.key, record.value);
  }
}

}  // namespace gyre
