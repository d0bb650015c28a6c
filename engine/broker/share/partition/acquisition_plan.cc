#include "engine/broker/share/partition/acquisition_plan.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/types/span.h"

namespace gyre {
namespace {

// Walks the runs and the batches side by side, once.
class AcquisitionPlanner {
 public:
  AcquisitionPlanner(const RecordWindow& window, const SharePartitionRules& rules,
                     const AcquireLimits& limits)
      : rules_(rules),
        limits_(limits),
        runs_(window.runs()),
        untracked_{.first_offset = window.end_offset(), .last_offset = INT64_MAX - 1},
        start_offset_(window.start_offset()),
        budget_(limits.max_records) {}

  AcquisitionPlan Plan(const LogExcerpt& excerpt) && {
    offset_ = std::max(start_offset_, excerpt.from_offset);
    for (const LogBatch& batch : excerpt.batches) {
      if (budget_ <= 0) return std::move(steps_);
      ArchiveBelow(batch.is_aborted ? batch.last_offset + 1 : batch.first_offset);
      if (!TryAcquireBelow(batch.last_offset + 1)) return std::move(steps_);
    }
    ArchiveBelow(excerpt.end_offset);
    return std::move(steps_);
  }

 private:
  using Action = AcquisitionStep::Action;

  // The run of offset_.
  const RecordRun& CurrentRun() {
    while (!runs_.empty() && runs_.front().last_offset < offset_) runs_.remove_prefix(1);
    return runs_.empty() ? untracked_ : runs_.front();
  }

  void ArchiveBelow(int64_t end_offset) {
    while (offset_ < end_offset) {
      const RecordRun& run = CurrentRun();
      const int64_t last_offset = std::min(run.last_offset, end_offset - 1);
      if (run.is_acquirable()) {
        AddStep({offset_, last_offset, 0, Action::kArchive}, /*may_join=*/true);
        // The window moves at once, so a long hole does not use up a fetch.
        if (offset_ == start_offset_) start_offset_ = last_offset + 1;
      }
      offset_ = last_offset + 1;
    }
  }

  // Acquires from the rest of one batch. False: the fetch takes nothing from later batches.
  bool TryAcquireBelow(int64_t batch_end_offset) {
    bool is_first_of_batch = true;
    while (offset_ < batch_end_offset) {
      const RecordRun& run = CurrentRun();
      const int64_t end_offset = std::min(run.last_offset + 1, batch_end_offset);
      if (run.is_acquirable()) {
        const int64_t count = std::min(end_offset - offset_, Allowance(run));
        if (count <= 0) return false;
        const bool is_full = is_first_of_batch && !limits_.is_exact && !steps_.empty() &&
                             steps_.back().size() >= limits_.batch_size;
        AddStep({offset_, offset_ + count - 1, run.delivery_count, Action::kAcquire}, !is_full);
        is_first_of_batch = false;
        first_run_ = first_run_ == nullptr ? &run : first_run_;
        budget_ -= count;
        if (offset_ + count < end_offset) return false;
      }
      offset_ = end_offset;
    }
    return true;
  }

  // The most offsets of `run` that the fetch may still take from the current batch.
  int64_t Allowance(const RecordRun& run) const {
    int64_t count = limits_.is_exact ? budget_ : INT64_MAX;
    if (&run == &untracked_) {
      const int64_t room = rules_.max_record_locks - (offset_ - start_offset_);
      if (room <= 0) return 0;
      count = std::min(count, limits_.is_exact ? room : room + kMaxWindowOverrun);
    }
    if (first_run_ != nullptr && first_run_ != &run) {
      return SuspectLimit(run) || SuspectLimit(*first_run_) ? 0 : count;
    }
    const std::optional<int64_t> limit = SuspectLimit(run);
    return limit ? std::min(count, *limit - (limits_.max_records - budget_)) : count;
  }

  // The most offsets of one delivery, if the run is a suspect.
  std::optional<int64_t> SuspectLimit(const RecordRun& run) const {
    const int32_t limit = rules_.delivery_count_limit;
    const int32_t halvings = run.delivery_count - std::max(2, limit - limit / 2) + 1;
    if (halvings <= 0) return std::nullopt;
    if (run.delivery_count >= limit - 1) return 1;
    return std::max(1, run.first_delivery_size >> std::min(halvings, 31));
  }

  void AddStep(const AcquisitionStep& step, bool may_join) {
    if (may_join && !steps_.empty() && steps_.back().last_offset + 1 == step.first_offset &&
        steps_.back().action == step.action &&
        steps_.back().delivery_count == step.delivery_count) {
      steps_.back().last_offset = step.last_offset;
    } else {
      steps_.push_back(step);
    }
  }

  const SharePartitionRules& rules_;
  const AcquireLimits& limits_;
  absl::Span<const RecordRun> runs_;  // those that the walk has not passed
  const RecordRun untracked_;
  int64_t start_offset_;
  int64_t budget_;
  int64_t offset_ = 0;                    // the first that the walk has not passed
  const RecordRun* first_run_ = nullptr;  // from which the fetch acquired
  AcquisitionPlan steps_;
};

}  // namespace

AcquisitionPlan PlanAcquisition(const RecordWindow& window, const SharePartitionRules& rules,
                                const AcquireLimits& limits, const LogExcerpt& excerpt) {
  return AcquisitionPlanner(window, rules, limits).Plan(excerpt);
}

}  // namespace gyre
