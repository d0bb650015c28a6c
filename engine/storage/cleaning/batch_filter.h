// Takes records out of a stored batch. The kept records keep their offsets and timestamps.
//
// Threads: one at a time.
// Owns: its buffers, which serve one batch after another.  Borrows: the open batch.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_BATCH_FILTER_H_
#define GYRE_ENGINE_STORAGE_CLEANING_BATCH_FILTER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/record/compression.h"
#include "engine/record/compression_choice.h"
#include "engine/record/record_batch.h"

namespace gyre {

// A record as far as compaction decodes it.
struct KeyedRecord {
  int64_t offset = 0;
  int64_t timestamp = 0;  // the producer's, even with LogAppendTime
  std::optional<absl::string_view> key;
  bool is_tombstone = false;
  absl::string_view tail;  // the encoded record from its offset delta on
};

// The time from which the batch's tombstones, or its transaction marker, may go (KIP-534).
std::optional<int64_t> DeleteHorizonOf(const RecordBatchView& header);

class BatchFilter {
 public:
  explicit BatchFilter(int64_t max_payload_bytes) : max_payload_bytes_(max_payload_bytes) {}

  // Decompresses and checks the whole `batch` of magic 2. Fails when a record is malformed, or the
  // records expand to more than max_payload_bytes.
  absl::Status Open(absl::string_view batch);

  // --- For the open batch. Returned bytes are valid until the next call.

  void ForEach(absl::FunctionRef<void(const KeyedRecord&)> visit) const;
  // The batch with only the records that `keeps` accepts, which must be at least one. `keeps` is
  // asked once for each record, in order.
  absl::string_view Rewrite(absl::FunctionRef<bool(const KeyedRecord&)> keeps,
                            std::optional<int64_t> delete_horizon_ms,
                            const CompressionLevels& levels);

  // --- For any batch.

  // A batch without records that keeps the offsets and the producer of `header`.
  absl::string_view Emptied(const RecordBatchView& header);

 private:
  absl::Status Expand();
  // Completes the header at the start of output_.
  absl::string_view Finish(int attributes, int64_t base_timestamp, int32_t record_count);

  const int64_t max_payload_bytes_;
  Decompressor decompressor_;
  RecordBatchView batch_{absl::string_view()};
  absl::string_view payload_;
  std::string expanded_;
  std::string output_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_BATCH_FILTER_H_
