// How the transactions of a log ended, read from their markers. The `.txnindex` files are not
// asked, because a lost entry there would let an aborted record supersede a committed record.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_TRANSACTION_OUTCOMES_H_
#define GYRE_ENGINE_STORAGE_CLEANING_TRANSACTION_OUTCOMES_H_

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/record/record_batch.h"
#include "engine/storage/cleaning/segment_reader.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

// kUnreplicated: the marker lies beyond the high watermark. kOpen: the log has no marker.
enum class TransactionOutcome : uint8_t { kCommitted, kAborted, kUnreplicated, kOpen };

// Ends a round of compaction that has met kUnreplicated. The cleaner compares the whole status,
// so it must arrive without an annotation.
inline absl::Status UnreplicatedMarkerError() {
  return absl::AbortedError("a transaction's marker is not replicated yet");
}

class TransactionOutcomes {
 public:
  // Reads the markers up to the first damage. Those from `end_offset` on count as unreplicated.
  // Skips null segments.
  static absl::StatusOr<TransactionOutcomes> Read(absl::Span<const LogSegmentRef> segments,
                                                  int64_t end_offset, const PaceFunction& pace);

  // The outcome for a transactional batch of records.
  TransactionOutcome Of(const RecordBatchView& header) const;

 private:
  // Consecutive transactions of one producer with the same outcome.
  struct Run {
    int64_t last_marker_offset;
    TransactionOutcome outcome;
  };

  // False when the control batch is no marker.
  bool TryAdd(const RecordBatchView& marker, int64_t end_offset);

  absl::flat_hash_map<int64_t, std::vector<Run>> runs_;  // by producer id
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_TRANSACTION_OUTCOMES_H_
