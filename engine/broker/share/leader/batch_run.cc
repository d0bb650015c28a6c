#include "engine/broker/share/leader/batch_run.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "engine/base/limited_log.h"
#include "engine/concurrent/blocking.h"
#include "engine/record/legacy_message.h"
#include "engine/record/record_batch.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/segment/batch_cursor.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A batch with the records of a transaction.
struct TransactionalBatch {
  size_t index = 0;  // in the run
  int64_t producer_id = -1;
};

void MarkAbortedBatches(const AbortedTransactions& all,
                        absl::Span<const TransactionalBatch> candidates, BatchRun& run) {
  if (candidates.empty() || all.empty()) return;
  std::vector<AbortedTransaction> aborted = all.Overlapping(run.from_offset, run.end_offset);
  const auto by_marker = [](const AbortedTransaction& transaction) {
    return std::pair(transaction.producer_id, transaction.last_offset);
  };
  std::ranges::sort(aborted, {}, by_marker);
  for (const auto& [index, producer_id] : candidates) {
    LogBatch& batch = run.batches[index];
    const auto next =
        std::ranges::lower_bound(aborted, std::pair(producer_id, batch.last_offset), {}, by_marker);
    batch.is_aborted = next != aborted.end() && next->producer_id == producer_id &&
                       next->first_offset <= batch.last_offset;
  }
}

BatchRun WalkBatchHeaders(const PartitionLog& log, const BatchRunLimits& limits) {
  // Without a limit in bytes, the log spares the search for the last batch that fits.
  const ReadResult read =
      log.Read(limits.from_offset, INT32_MAX, limits.bound_offset, /*min_one_batch=*/true);
  BatchRun run{.error = read.error, .from_offset = limits.from_offset};
  const FileSlice& slice = read.slice;
  run.end_offset = slice.size_bytes == 0 ? read.next_offset : limits.from_offset;
  if (slice.size_bytes == 0) return run;
  run.file = slice.file;
  run.recent = read.recent;
  run.positions.push_back(slice.position);
  std::vector<TransactionalBatch> transactional;
  BatchCursor cursor(*slice.file, slice.position, slice.position + slice.size_bytes, read.recent);
  for (int64_t count = 0; count < limits.offset_count && cursor.Next();) {
    const bool is_exempt = limits.min_one_batch && run.batches.empty();
    if (cursor.end_position() - slice.position > limits.max_bytes && !is_exempt) break;
    const RecordBatchView header = cursor.header();
    if (limits.marks_aborted && header.is_transactional() && !header.is_control()) {
      transactional.push_back({run.batches.size(), header.producer_id()});
    }
    // A compressed message of the old formats names only its last offset.
    const int64_t first_offset =
        IsLegacyMagic(header.magic()) ? run.end_offset : header.base_offset();
    run.batches.push_back({first_offset, header.last_offset()});
    run.positions.push_back(cursor.end_position());
    run.end_offset = header.last_offset() + 1;
    count += run.end_offset - std::max(first_offset, limits.from_offset);
  }
  if (run.batches.empty() && !cursor.status().ok()) {
    GYRE_LOG_EVERY(ERROR, 10) << cursor.status();
    run.error = ErrorCode::kKafkaStorageError;
  }
  MarkAbortedBatches(log.aborted_transactions(), transactional, run);
  return run;
}

// None if the batches must be told apart after all, or if this thread cannot read them.
std::optional<BatchRun> TryJoinBatches(const PartitionLog& log, const BatchRunLimits& limits) {
  // The holes that compaction leaves would be delivered, instead of being archived at once.
  if (!limits.may_join || log.config().is_compacted) return std::nullopt;
  const int64_t from_offset = limits.from_offset;
  int64_t end_offset = limits.bound_offset;
  if (limits.offset_count < end_offset - from_offset) {
    if (!MayBlock()) return std::nullopt;
    const ReadResult last = log.Read(from_offset + limits.offset_count - 1, /*max_bytes=*/0,
                                     end_offset, /*min_one_batch=*/true);
    if (last.slice.size_bytes == 0) return std::nullopt;
    end_offset = last.next_offset;
  }
  const ReadResult read =
      log.TryRead(from_offset, limits.max_bytes, end_offset, limits.min_one_batch)
          .value_or(ReadResult());
  const FileSlice& slice = read.slice;
  if (slice.size_bytes == 0 ||
      (limits.marks_aborted &&
       !log.aborted_transactions().Overlapping(from_offset, read.next_offset).empty())) {
    return std::nullopt;
  }
  return BatchRun{.from_offset = from_offset,
                  .end_offset = read.next_offset,
                  .batches = {{from_offset, read.next_offset - 1}},
                  .positions = {slice.position, slice.position + slice.size_bytes},
                  .file = slice.file,
                  .recent = read.recent};
}

}  // namespace

FileSlice BatchRun::SliceOf(int64_t first_offset, int64_t last_offset) const {
  const auto index_of = [this](int64_t offset) {
    const auto holder = std::ranges::lower_bound(batches, offset, {}, &LogBatch::last_offset);
    DCHECK(holder != batches.end());
    return static_cast<size_t>(holder - batches.begin());
  };
  const int64_t position = positions[index_of(first_offset)];
  return {file, position, positions[index_of(last_offset) + 1] - position};
}

std::optional<BatchRun> TryReadBatchRun(const PartitionLog& log, const BatchRunLimits& limits) {
  while (true) {
    const uint64_t removal_count = log.aborted_transactions().removal_count();
    std::optional<BatchRun> run = TryJoinBatches(log, limits);
    if (!run.has_value() && MayBlock()) run = WalkBatchHeaders(log, limits);
    // A file outlives the cleaning of its segment, but the segment's aborted transactions do not.
    if (log.aborted_transactions().removal_count() == removal_count) return run;
  }
}

}  // namespace gyre
