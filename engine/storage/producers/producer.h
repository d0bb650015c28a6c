// One idempotent producer as one partition knows it, and the rules for its next batch (KIP-98).
//
// Threads: a plain value.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/types/span.h"
#include "engine/record/record_batch.h"
#include "proto/wire/error_code.h"

namespace gyre {

// A stored batch, as far as the answer to a retry needs it.
struct ProducerBatch {
  int32_t last_sequence = kNoSequence;
  int32_t offset_delta = 0;  // from the first record to the last
  int64_t last_offset = -1;
  int64_t timestamp = kNoTimestamp;

  int64_t base_offset() const { return last_offset - offset_delta; }
  bool operator==(const ProducerBatch&) const = default;
};

// A batch is to be appended when its verdict has neither an error nor an original.
struct ProducerVerdict {
  ErrorCode error = ErrorCode::kNone;
  std::string message;
  // The stored batch of which the judged batch is a retry. Valid until the producer changes.
  const ProducerBatch* original = nullptr;

  bool is_new_batch() const { return error == ErrorCode::kNone && original == nullptr; }
};

struct Producer {
  // An idempotent client has at most five requests in flight.
  static constexpr size_t kMaxBatches = 5;

  // Judges a client's batch, whose header has passed validation.
  ProducerVerdict Check(const RecordBatchView& header) const;
  // Takes over a batch or transaction marker that has its offsets, without judging it.
  void Apply(const RecordBatchView& header);

  // A change of the epoch forgets the batches.
  void SetEpoch(int16_t new_epoch);
  void Remember(const ProducerBatch& stored);
  // Oldest first.
  absl::Span<const ProducerBatch> batches() const { return {slots.data(), batch_count}; }
  bool has_open_transaction() const { return transaction_first_offset >= 0; }

  int16_t epoch = kNoProducerEpoch;
  uint8_t batch_count = 0;
  // Only logs that Kafka wrote have transactions. Kafka finds these two in the snapshot again.
  int32_t coordinator_epoch = -1;
  int64_t transaction_first_offset = -1;
  int64_t timestamp = kNoTimestamp;  // of the last batch or marker
  int64_t seen_at_ms = 0;            // by the broker's clock: the last append, or the start
  std::array<ProducerBatch, kMaxBatches> slots;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_H_
