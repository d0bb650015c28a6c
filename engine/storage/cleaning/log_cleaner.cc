#include "engine/storage/cleaning/log_cleaner.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/storage/cleaning/log_facts.h"
#include "engine/storage/cleaning/transaction_outcomes.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A failing round may fill the disk, so it is not repeated at once.
constexpr int64_t kBackoffsAfterFailure = 4;

bool IsUsable(const PartitionLog& log) { return !log.is_offline() && !log.is_deleted(); }

bool IsCompacted(const std::shared_ptr<PartitionLog>& log) {
  return log != nullptr && IsUsable(*log) && log->config().is_compacted;
}

}  // namespace

LogCleaner::LogCleaner(LogCleanerOptions options)
    : options_(std::move(options)),
      clock_(*options_.clock),
      deleted_files_(clock_),
      random_(options_.seed) {
  counts_.last_run_at_ms = clock_.NowMs();
}

void LogCleaner::ApplyRetention(const PaceFunction& pace) {
  bool has_moved = false;
  for (const Log& log : options_.logs()) {
    if (!pace(0).ok()) return;
    if (!IsUsable(*log)) continue;
    const int64_t old_start = log->log_start_offset();
    const absl::Status retained = Retain(log);
    has_moved = has_moved || log->log_start_offset() != old_start;
    MutexLock lock(mutex_);
    Report(retention_problems_, log, Annotate(retained, "retention failed and will be repeated"));
  }
  if (has_moved) options_.write_checkpoints();
  std::erase_if(oldest_transactions_, [](const auto& entry) { return entry.first.expired(); });
  MutexLock lock(mutex_);
  std::erase_if(retention_problems_, [](const auto& entry) { return entry.first.expired(); });
}

std::optional<OpenTransaction> LogCleaner::FindHangingTransaction(const Log& log) {
  const std::optional<OpenTransaction> oldest = log->oldest_open_transaction();
  if (!oldest.has_value()) {
    oldest_transactions_.erase(log);
    return std::nullopt;
  }
  SeenTransaction& seen = oldest_transactions_[log];
  if (seen.transaction != *oldest) seen = {*oldest, clock_.NowMs()};
  return clock_.NowMs() - seen.since_ms > config().hanging_transaction_ms ? oldest : std::nullopt;
}

absl::Status LogCleaner::Retain(const Log& shared_log) {
  PartitionLog& log = *shared_log;
  const int64_t now_ms = clock_.WallTimeMs();
  LogFacts facts = FactsOf(log, now_ms);
  if (const std::optional<OpenTransaction> hanging = FindHangingTransaction(shared_log)) {
    GYRE_LOG_EVERY(WARNING, 60) << log.topic_partition().ToString()
                                << ": the transaction of producer " << hanging->producer_id
                                << " from offset " << hanging->first_offset
                                << " has outlasted every timeout, and holds back compaction and "
                                << "read_committed consumers, but no longer retention; end it with "
                                << "`kafka-transactions.sh find-hanging` and `abort`";
    facts.last_stable_offset = INT64_MAX;
  }
  const RetentionPlan plan =
      PlanRetention(facts, log.config(), now_ms, config().trusts_future_timestamps);
  if (plan.deleted_count == 0) return absl::OkStatus();
  const int64_t new_start = facts.segments[plan.deleted_count - 1].end_offset;
  // When a full disk refuses the roll, the older segments must still go.
  absl::Status status;
  if (plan.deleted_count == facts.segments.size()) status = log.MaybeRollAt(new_start);
  std::vector<std::string> retired;
  status.Update(log.RetireSegmentsBefore(new_start, &retired));
  deleted_files_.Add(log, retired);
  if (retired.empty()) return status;
  const int64_t start = log.log_start_offset();
  LOG(INFO) << log.topic_partition().ToString() << ": deleted up to the segment before offset "
            << start << ": " << DescribeFate(plan.fates[plan.deleted_count - 1]);
  MutexLock lock(mutex_);
  for (size_t i = 0; i < plan.deleted_count && facts.segments[i].end_offset <= start; ++i) {
    ++counts_.deleted_segments;
    counts_.deleted_bytes += facts.segments[i].size_bytes;
  }
  return status;
}

LogCleaner::Progress& LogCleaner::ProgressOf(const Log& log) {
  const auto [entry, is_new] = progress_.try_emplace(log);
  Progress& progress = entry->second;
  const int64_t opaque_offset = progress.findings.first_opaque_offset;
  // A truncation lowers the log's cleaned offset, and retention may delete the opaque batch.
  if (is_new || log->cleaned_offset() < std::min(progress.dirty_offset, opaque_offset) ||
      opaque_offset < log->Segments().front()->base_offset()) {
    progress = {.dirty_offset = log->cleaned_offset()};
    // The horizons of earlier rounds are unknown, but all have passed by this time.
    if (progress.dirty_offset > 0) {
      progress.findings.delete_horizon_ms =
          TimeAfter(clock_.WallTimeMs(), log->config().delete_retention_ms);
    }
    MutexLock lock(mutex_);
    compaction_problems_.erase(log);
  }
  return progress;
}

LogFacts LogCleaner::FactsWithProgress(const Log& log) {
  const Progress& progress = ProgressOf(log);
  LogFacts facts = FactsOf(*log, clock_.WallTimeMs());
  facts.cleaned_offset = progress.dirty_offset;
  const CompactionFindings& findings = progress.findings;
  int64_t horizon_ms = findings.delete_horizon_ms;
  if (std::min(facts.synced_offset, facts.high_watermark) > findings.last_offset + 1)
    horizon_ms = std::min(horizon_ms, findings.last_record_horizon_ms);
  if (config().compacts_idle_logs) facts.delete_horizon_ms = horizon_ms;
  return facts;
}

void LogCleaner::MaybeRollIdle(const Log& log) {
  const int64_t end_offset = log->log_end_offset();
  Progress& progress = ProgressOf(log);
  if (std::exchange(progress.seen_end_offset, end_offset) != end_offset) return;
  const int64_t now_ms = clock_.WallTimeMs();
  if (!IsIdleRollDue(FactsOf(*log, now_ms), log->config(), now_ms, progress.last_idle_roll_ms))
    return;
  const absl::Status rolled = log->MaybeRollAt(end_offset);
  if (rolled.ok()) {
    progress.last_idle_roll_ms = now_ms;
  } else {
    GYRE_LOG_EVERY(WARNING, 10) << rolled << "; the idle segment is compacted later";
  }
}

std::vector<LogCleaner::Log> LogCleaner::FindDueLogs(const PaceFunction& pace) {
  std::multimap<double, Log, std::greater<>> by_ratio;
  double max_dirty_ratio = 0;
  int64_t max_overdue_ms = 0;
  for (const Log& log : options_.logs()) {
    if (!pace(0).ok()) return {};
    if (!IsCompacted(log)) continue;
    if (config().compacts_idle_logs) MaybeRollIdle(log);
    const CompactionPlan plan =
        PlanCompaction(FactsWithProgress(log), log->config(), clock_.WallTimeMs());
    max_dirty_ratio = std::max(max_dirty_ratio, plan.dirty_ratio);
    max_overdue_ms = std::max(max_overdue_ms, plan.overdue_ms);
    const Progress& progress = ProgressOf(log);
    MutexLock lock(mutex_);
    if (!plan.is_due) {
      Report(compaction_problems_, log, progress.findings.unreadable);
    } else if (progress.retry_at_ms <= clock_.NowMs()) {
      by_ratio.emplace(plan.dirty_ratio, log);
    }
  }
  std::vector<Log> due;
  due.reserve(by_ratio.size());
  for (auto& [ratio, log] : by_ratio) due.push_back(std::move(log));
  std::erase_if(progress_, [](const auto& entry) { return !IsCompacted(entry.first.lock()); });
  MutexLock lock(mutex_);
  std::erase_if(compaction_problems_,
                [&](const auto& entry) { return !progress_.contains(entry.first); });
  counts_.max_dirty_ratio = max_dirty_ratio;
  counts_.max_overdue_ms = max_overdue_ms;
  counts_.last_run_at_ms = clock_.NowMs();
  return due;
}

bool LogCleaner::CompactDueLogs(const PaceFunction& pace) {
  bool has_compacted = false;
  for (const Log& log : FindDueLogs(pace)) {
    if (!pace(0).ok()) return false;
    if (!IsUsable(*log) || !log->TryBeginCompaction()) continue;
    has_compacted |= TryCompact(log, pace);
    log->EndCompaction();
  }
  if (has_compacted) options_.write_checkpoints();
  return has_compacted;
}

bool LogCleaner::TryCompact(const Log& log, const PaceFunction& pace) {
  const int64_t truncation_count = log->truncation_count();
  const auto was_truncated = [&] { return log->truncation_count() != truncation_count; };
  // The rounds of other logs may have taken long, so the plan is made anew.
  const LogFacts facts = FactsWithProgress(log);
  const CompactionPlan plan = PlanCompaction(facts, log->config(), clock_.WallTimeMs());
  if (!plan.is_due) return false;
  Progress& progress = progress_[log];
  const int64_t begun_at_ms = clock_.NowMs();
  int64_t io_bytes = 0;
  CompactionOptions round{.dirty_offset = plan.dirty_offset,
                          .end_offset = facts.segments[plan.cleanable_count].base_offset,
                          .first_opaque_offset = progress.findings.first_opaque_offset,
                          .now_ms = clock_.WallTimeMs(),
                          .map_bytes = config().dedupe_buffer_bytes,
                          .seed = {random_.Next(), random_.Next()}};
  round.cpu = config().cpu;
  round.pace = [&](int64_t size_bytes) {
    io_bytes += size_bytes;
    if (!IsUsable(*log) || was_truncated()) return absl::AbortedError("the log has changed");
    if (log->is_compaction_paused()) return absl::AbortedError("the log is being moved");
    return pace(size_bytes);
  };
  round.on_retired = [&](const std::vector<std::string>& paths) {
    deleted_files_.Add(*log, paths);
  };
  const absl::StatusOr<CompactionResult> result = Compact(*log, round);
  if (result.ok() && !was_truncated()) {
    FinishRound(log, *result, clock_.NowMs() - begun_at_ms);
    // A truncation may have lowered the cleaned offset just before FinishRound raised it.
    if (was_truncated()) log->set_cleaned_offset(0);
  }
  // The marker's replication may take long, so the next round waits.
  if (result.status() == UnreplicatedMarkerError()) {
    progress.retry_at_ms = clock_.NowMs() + config().backoff_ms;
  }
  MutexLock lock(mutex_);
  counts_.io_bytes += io_bytes;
  // The cache of open files keeps only some deleted segments readable.
  const bool met_deletion = absl::IsNotFound(result.status()) &&
                            log->log_start_offset() >= facts.segments.front().end_offset;
  if (!result.ok() && !absl::IsAborted(result.status()) && !met_deletion && !was_truncated()) {
    progress.retry_at_ms = clock_.NowMs() + kBackoffsAfterFailure * config().backoff_ms;
    Report(compaction_problems_, log,
           Annotate(result.status(), "compaction failed and will be repeated"));
  }
  return result.ok();
}

void LogCleaner::FinishRound(const Log& log, const CompactionResult& result, int64_t took_ms) {
  Progress& progress = progress_[log];
  const int64_t opaque_offset = result.findings.first_opaque_offset;
  const std::string name = log->topic_partition().ToString();
  LOG(INFO) << name << ": compacted " << result.bytes_before << " bytes to " << result.bytes_after
            << " below offset " << result.cleaned_offset << " in " << took_ms << " ms";
  LOG_IF(WARNING, opaque_offset < progress.findings.first_opaque_offset)
      << name << ": tombstones from offset " << opaque_offset
      << " on are kept, because records there are unreadable, in a format before Kafka 0.11, or in "
         "a transaction whose marker is missing";
  progress.dirty_offset = result.cleaned_offset;
  progress.findings = result.findings;
  // Every round stamps its own horizon. Without a pause each would cost a round over the whole log.
  const int64_t pause_ms = log->config().delete_retention_ms / 4;
  for (int64_t* horizon_ms :
       {&progress.findings.delete_horizon_ms, &progress.findings.last_record_horizon_ms}) {
    *horizon_ms = std::max(*horizon_ms, TimeAfter(clock_.WallTimeMs(), pause_ms));
  }
  // After a restart the opaque batch may be readable, and its keys must be learned then.
  log->set_cleaned_offset(std::min(result.cleaned_offset, opaque_offset));
  MutexLock lock(mutex_);
  Report(compaction_problems_, log, result.findings.unreadable);
  ++counts_.rounds;
  counts_.removed_bytes += std::max<int64_t>(result.bytes_before - result.bytes_after, 0);
  counts_.last_round_ms = took_ms;
  counts_.last_round = result;
}

}  // namespace gyre
