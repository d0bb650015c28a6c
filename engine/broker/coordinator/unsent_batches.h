// Gathers a shard's records into as few batches as their order allows. A batch holds plain records,
// the records of one producer's transaction, or one marker. The records of an atomic write share a
// batch if any batch can hold them.
//
// Threads: one at a time.
// Owns: the batches until TakeAll.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_UNSENT_BATCHES_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_UNSENT_BATCHES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "engine/record/batch_builder.h"
#include "engine/record/transaction_marker.h"

namespace gyre {

class UnsentBatches {
 public:
  // The fate of the records that the present atomic write had added before.
  enum class Earlier : uint8_t { kStayed, kMovedToNextBatch };

  explicit UnsentBatches(int32_t leader_epoch) : leader_epoch_(leader_epoch) {}

  void set_max_batch_bytes(int64_t size_bytes) { max_batch_bytes_ = size_bytes; }
  // The most that the key and the value of one record may take together.
  size_t max_record_bytes() const;

  // A `producer` without an id adds a plain record.
  Earlier Add(ProducerIdAndEpoch producer, int64_t timestamp, absl::string_view key,
              std::optional<absl::string_view> value);
  void AddMarker(const TransactionMarker& marker, int64_t timestamp);
  void EndAtomicWrite() { atomic_count_ = 0; }

  int64_t count() const { return std::ssize(closed_) + (open_.has_value() ? 1 : 0); }
  int64_t size_bytes() const;
  // Hands the batches over, oldest first.
  void TakeAll(absl::FunctionRef<void(std::string batch)> take);
  void Clear();

 private:
  bool HasRoom(int64_t size_bytes) const;
  void Open(ProducerIdAndEpoch producer);
  void Close();
  void MoveAtomicWriteToNextBatch();

  const int32_t leader_epoch_;
  int64_t max_batch_bytes_ = 0;
  std::vector<std::string> closed_;
  std::optional<BatchBuilder> open_;  // never empty between calls
  ProducerIdAndEpoch open_producer_;
  int32_t atomic_count_ = 0;  // the last records of open_, which belong to the present atomic write
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_UNSENT_BATCHES_H_
