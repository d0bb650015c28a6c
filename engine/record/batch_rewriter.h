// Kafka takes some batches that do not reach every consumer whole: records whose
// offset deltas have gaps make Java's consumer skip records of the batches behind
// them, and librdkafka does not read every payload that Java's clients do.
// Refusing such a batch would break its producer, storing it as it is would lose
// records: it is stored as the batch that the producer meant.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_RECORD_BATCH_REWRITER_H_
#define GYRE_ENGINE_RECORD_BATCH_REWRITER_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "engine/record/compression.h"
#include "engine/record/compression_choice.h"
#include "engine/record/record_batch.h"

namespace gyre {

// A rewritten batch is held in memory expanded.
inline constexpr int64_t kMaxRewrittenBytes = 64 << 20;

// The same records (keys, values, headers, timestamps), producer and codec, with
// the offset deltas 0, 1, 2, … in the form that Kafka's own clients write. `batch`
// has passed a RecordScanner. RESOURCE_EXHAUSTED: its records take more than
// kMaxRewrittenBytes.
absl::StatusOr<std::string> RewriteBatch(const RecordBatchView& batch);

// The same batch with its records in another codec. The precondition and the limit are those above.
absl::StatusOr<std::string> RecompressBatch(const RecordBatchView& batch, Codec codec,
                                            const CompressionLevels& levels);
// The same, with the contexts that `decompressor` has kept.
absl::StatusOr<std::string> RecompressBatch(const RecordBatchView& batch, Codec codec,
                                            const CompressionLevels& levels,
                                            Decompressor& decompressor);

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_BATCH_REWRITER_H_
