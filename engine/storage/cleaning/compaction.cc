#include "engine/storage/cleaning/compaction.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "engine/base/status_macros.h"
#include "engine/storage/cleaning/cleaned_segment.h"
#include "engine/storage/cleaning/cleaning_plan.h"
#include "engine/storage/cleaning/key_map.h"
#include "engine/storage/cleaning/log_facts.h"
#include "engine/storage/cleaning/low_priority.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/segment/segment_renaming.h"

namespace gyre {
namespace {

// A batch may expand to a quarter of the map's budget, and always to this size.
constexpr int64_t kMinPayloadBytes = 16 << 20;

LogSnapshot TakeSnapshot(PartitionLog& log, int64_t now_ms) {
  LogSnapshot snapshot{
      .config = log.config(),
      .now_ms = now_ms,
      .lasting_offset = std::min(log.synced_offset(), log.high_watermark().value_or(INT64_MAX)),
      .markers_end_offset =
          std::min(log.log_end_offset(), log.high_watermark().value_or(INT64_MAX)),
      .segments = log.Segments()};
  log.VisitProducers([&](const ProducerMap& producers) {
    snapshot.producers.reserve(producers.size());
    for (const auto& [id, producer] : producers) {
      snapshot.producers[id] = {
          producer.epoch, producer.batches().empty() ? -1 : producer.batches().back().last_offset};
    }
  });
  return snapshot;
}

class Round {
 public:
  Round(PartitionLog& log, const CompactionOptions& options, KeyMap& keys)
      : log_(log),
        options_(options),
        directory_(log.path()),
        truncation_count_(log.truncation_count()),
        snapshot_(TakeSnapshot(log, options.now_ms)),
        filter_(snapshot_, keys, options.pace, std::max(options.map_bytes / 4, kMinPayloadBytes)) {
    filter_.NoteOpaque(options.first_opaque_offset);
  }

  absl::StatusOr<CompactionResult> Run() {
    GYRE_RETURN_IF_ERROR(RemoveCleanedFiles(log_.file_system(), directory_));
    GYRE_RETURN_IF_ERROR(SyncMarkers());
    GYRE_RETURN_IF_ERROR(RunAtLowPriority(options_.cpu, [&] { return LearnKeys(); }));
    std::vector<SegmentFacts> facts;
    for (const LogSegmentRef& segment : snapshot_.segments) {
      if (segment->base_offset() >= end_offset()) break;
      facts.push_back(FactsOf(*segment));
      result_.bytes_before += facts.back().size_bytes;
    }
    result_.bytes_after = result_.bytes_before;
    for (size_t first = 0, count = 0; first < facts.size(); first += count) {
      count = CountMergeable(absl::MakeSpan(facts).subspan(first), snapshot_.config);
      GYRE_RETURN_IF_ERROR(CleanAroundDamage(Group(snapshot_.segments).subspan(first, count)));
      // A removed file keeps its disk space for as long as it is open.
      for (size_t i = first; i < first + count; ++i) snapshot_.segments[i] = LogSegmentRef();
    }
    result_.cleaned_offset = end_offset();
    result_.findings = filter_.findings();
    return result_;
  }

 private:
  using Group = absl::Span<const LogSegmentRef>;

  int64_t end_offset() const { return std::min(options_.end_offset, filter_.unlearned_offset()); }

  // A damaged segment stays as it is, because recovery accepts no damage in a new segment.
  absl::Status TolerateDamage(const LogSegment& segment, const absl::Status& status) {
    if (!absl::IsDataLoss(status)) return status;
    filter_.NoteOpaque(
        segment.base_offset(),
        absl::DataLossError(absl::StrCat(
            status.message(), "; the segment is kept as it is until `gyre_log repair` mends it")));
    return absl::OkStatus();
  }

  // The marker of a transaction in the cleanable segments may lie in the unsynced tail. If a crash
  // took a commit marker back, the transaction could still be aborted, after superseding records.
  absl::Status SyncMarkers() {
    for (const LogSegmentRef& segment : snapshot_.segments) {
      if (segment->extent().end_offset <= snapshot_.lasting_offset) continue;
      GYRE_RETURN_IF_ERROR(segment->file()->Sync());
    }
    return absl::OkStatus();
  }

  absl::Status LearnKeys() {
    for (const LogSegmentRef& segment : snapshot_.segments) {
      if (segment->base_offset() >= end_offset()) break;
      if (segment->extent().end_offset <= options_.dirty_offset) continue;
      SegmentReader reader(*segment, options_.pace);
      const auto learn = [&] { return filter_.Learn(reader, options_.dirty_offset); };
      GYRE_RETURN_IF_ERROR(TolerateDamage(*segment, reader.ForEach(learn)));
    }
    return absl::OkStatus();
  }

  // The segments on either side of a damaged segment are still merged, or they would pile up.
  absl::Status CleanAroundDamage(Group group) {
    while (!group.empty()) {
      absl::Status cleaned = Clean(group);
      if (!absl::IsDataLoss(cleaned) || read_count_ == group.size()) return cleaned;
      const size_t damaged = read_count_;
      if (damaged > 0) GYRE_RETURN_IF_ERROR(Clean(group.first(damaged)));
      GYRE_RETURN_IF_ERROR(TolerateDamage(*group[damaged], cleaned));
      group.remove_prefix(damaged + 1);
    }
    return absl::OkStatus();
  }

  absl::Status Clean(Group group) {
    CleanedSegment output(log_.file_system(), directory_, *group.front(),
                          snapshot_.config.index_interval_bytes, options_.pace);
    CompactionFilter::Transactions transactions{.unended = transactions_.unended};
    const int64_t group_end = group.back()->extent().end_offset;
    std::vector<AbortedTransaction> aborted =
        log_.aborted_transactions().EndingIn(group.front()->base_offset(), group_end);
    absl::Status status = RunAtLowPriority(options_.cpu, [&] {
      GYRE_RETURN_IF_ERROR(Write(group, transactions, output));
      if (!output.has_files()) return absl::OkStatus();
      std::erase_if(aborted, [&](const AbortedTransaction& each) {
        return std::ranges::binary_search(transactions.spent_markers, each.last_offset);
      });
      return output.Finish(group_end, aborted);
    });
    if (status.ok() && output.has_files()) {
      std::vector<std::string> retired;
      status = log_.SwapInCleaned(group, truncation_count_, &retired);
      options_.on_retired(retired);
    }
    if (!status.ok()) {
      // After a failed swap the next start needs the files as they are. Otherwise the next round
      // repeats a failed removal.
      if (!log_.is_offline()) RemoveCleanedFiles(log_.file_system(), directory_).IgnoreError();
      return status;
    }
    transactions_ = std::move(transactions);
    result_.bytes_after += output.size_bytes();
    for (const LogSegmentRef& segment : group) result_.bytes_after -= segment->extent().size_bytes;
    return absl::OkStatus();
  }

  absl::Status Write(Group group, CompactionFilter::Transactions& transactions,
                     CleanedSegment& output) {
    read_count_ = 0;
    if (group.size() > 1) GYRE_RETURN_IF_ERROR(output.Diverge());
    for (const LogSegmentRef& segment : group) {
      SegmentReader reader(*segment, options_.pace);
      GYRE_RETURN_IF_ERROR(reader.ForEach([&]() -> absl::Status {
        GYRE_ASSIGN_OR_RETURN(const CompactionFilter::Filtered filtered,
                              filter_.Filter(reader, transactions));
        if (!filtered.is_changed) return output.Add(reader.header(), filtered.batch);
        GYRE_RETURN_IF_ERROR(output.Diverge());
        return filtered.batch.empty() ? absl::OkStatus()
                                      : output.Add(RecordBatchView(filtered.batch), filtered.batch);
      }));
      ++read_count_;
    }
    return absl::OkStatus();
  }

  PartitionLog& log_;
  const CompactionOptions& options_;
  const std::string directory_;
  const int64_t truncation_count_;  // loaded before the snapshot is taken
  LogSnapshot snapshot_;
  CompactionFilter filter_;
  CompactionFilter::Transactions transactions_;  // after the last finished group
  size_t read_count_ = 0;  // of the segments that the last Write read to their end
  CompactionResult result_;
};

}  // namespace

absl::StatusOr<CompactionResult> Compact(PartitionLog& log, const CompactionOptions& options) {
  GYRE_ASSIGN_OR_RETURN(const std::unique_ptr<KeyMap> keys,
                        KeyMap::Create(options.map_bytes, options.seed));
  GYRE_ASSIGN_OR_RETURN(CompactionResult result, Round(log, options, *keys).Run());
  result.map_utilization = keys->utilization();
  return result;
}

}  // namespace gyre
