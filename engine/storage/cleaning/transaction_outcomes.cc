#include "engine/storage/cleaning/transaction_outcomes.h"

#include <algorithm>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/record/marker_batch.h"

namespace gyre {

bool TransactionOutcomes::TryAdd(const RecordBatchView& marker, int64_t end_offset) {
  const std::optional<TransactionMarker> parsed = ParseMarkerBatch(marker);
  if (!parsed.has_value()) return false;
  auto outcome = parsed->commits ? TransactionOutcome::kCommitted : TransactionOutcome::kAborted;
  if (marker.base_offset() >= end_offset) outcome = TransactionOutcome::kUnreplicated;
  std::vector<Run>& runs = runs_[marker.producer_id()];
  if (!runs.empty() && runs.back().outcome == outcome) runs.pop_back();
  runs.push_back({marker.base_offset(), outcome});
  return true;
}

absl::StatusOr<TransactionOutcomes> TransactionOutcomes::Read(
    absl::Span<const LogSegmentRef> segments, int64_t end_offset, const PaceFunction& pace) {
  TransactionOutcomes outcomes;
  for (const LogSegmentRef& segment : segments) {
    if (!segment) continue;
    SegmentReader reader(*segment, pace);
    const absl::Status read = reader.ForEach([&]() -> absl::Status {
      const RecordBatchView header = reader.header();
      if (!header.is_control() || !header.has_producer() || header.record_count() == 0)
        return absl::OkStatus();
      GYRE_ASSIGN_OR_RETURN(const absl::string_view marker, reader.Load());
      return outcomes.TryAdd(RecordBatchView(marker), end_offset)
                 ? absl::OkStatus()
                 : absl::DataLossError(reader.Where());
    });
    // Damage may hide a marker. A later marker would then be taken for that transaction's end.
    if (absl::IsDataLoss(read)) break;
    GYRE_RETURN_IF_ERROR(read);
  }
  return outcomes;
}

TransactionOutcome TransactionOutcomes::Of(const RecordBatchView& header) const {
  const auto found = runs_.find(header.producer_id());
  if (found == runs_.end()) return TransactionOutcome::kOpen;
  const auto run =
      std::ranges::upper_bound(found->second, header.last_offset(), {}, &Run::last_marker_offset);
  return run == found->second.end() ? TransactionOutcome::kOpen : run->outcome;
}

}  // namespace gyre
