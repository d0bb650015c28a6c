// The cleaner's problems and metrics.
#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/storage/cleaning/log_cleaner.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The size of the finished segments that are not fully compacted.
int64_t DirtyBytesOf(const PartitionLog& log) {
  const std::vector<LogSegmentRef> segments = log.Segments();
  int64_t size_bytes = 0;
  for (size_t i = 0; i + 1 < segments.size(); ++i) {
    if (segments[i + 1]->base_offset() > log.cleaned_offset())
      size_bytes += segments[i]->extent().size_bytes;
  }
  return size_bytes;
}

}  // namespace

void LogCleaner::Report(ByLog<absl::Status>& problems, const Log& log, const absl::Status& status) {
  // An offline log is reported by the storage itself.
  if (status.ok() || log->is_deleted() || log->is_offline()) {
    problems.erase(log);
    return;
  }
  const absl::Status named =
      Annotate(status, absl::StrCat("cleaning ", log->topic_partition().ToString()));
  absl::Status& known = problems[log];
  LOG_IF(ERROR, known != named) << named.message();
  known = named;
}

absl::Status LogCleaner::Health() const {
  MutexLock lock(mutex_);
  for (const auto* problems : {&retention_problems_, &compaction_problems_}) {
    for (const auto& [log, problem] : *problems) {
      if (!log.expired()) return problem;
    }
  }
  return absl::OkStatus();
}

void LogCleaner::CollectUncleanable(MetricSink& sink) const {
  std::vector<Log> logs;
  {
    MutexLock lock(mutex_);
    for (const auto& [known, problem] : compaction_problems_) {
      if (Log log = known.lock()) logs.push_back(std::move(log));
    }
  }
  struct Uncleanable {
    int64_t count = 0;
    int64_t size_bytes = 0;
  };
  std::map<std::string, Uncleanable> by_directory;
  for (const std::string& directory : options_.directories) by_directory.try_emplace(directory);
  for (const Log& log : logs) {
    const std::string path = log->path();
    Uncleanable& sum = by_directory[path.substr(0, path.rfind('/'))];
    ++sum.count;
    sum.size_bytes += DirtyBytesOf(*log);
  }
  for (const auto& [directory, sum] : by_directory) {
    const std::string label = MetricLabel("logdirectory", directory);
    sink.Gauge("kafka_log_logcleanermanager_uncleanable_partitions_count",
               "A directory's logs with an unreadable batch, or whose last round failed.", label,
               static_cast<double>(sum.count));
    sink.Gauge("kafka_log_logcleanermanager_uncleanable_bytes",
               "The finished segments of those logs that are not fully compacted.", label,
               static_cast<double>(sum.size_bytes));
  }
}

void LogCleaner::Collect(MetricSink& sink) {
  CollectUncleanable(sink);
  const auto count = [&](absl::string_view name, absl::string_view help, int64_t value) {
    sink.Counter(name, help, "", static_cast<double>(value));
  };
  const auto show = [&](absl::string_view name, absl::string_view help, auto value) {
    sink.Gauge(name, help, "", static_cast<double>(value));
  };
  MutexLock lock(mutex_);
  count("gyre_log_retention_deleted_segments_total", "Segments that retention deleted.",
        counts_.deleted_segments);
  count("gyre_log_retention_deleted_bytes_total", "Bytes that retention deleted.",
        counts_.deleted_bytes);
  count("gyre_log_cleaner_rounds_total", "Finished rounds of compaction.", counts_.rounds);
  count("gyre_log_cleaner_removed_bytes_total", "Bytes that compaction removed.",
        counts_.removed_bytes);
  count("gyre_log_cleaner_io_bytes_total", "Bytes that compaction read and wrote.",
        counts_.io_bytes);
  const CompactionResult& last = counts_.last_round;
  show("kafka_log_logcleaner_max_buffer_utilization_percent",
       "How full the map of keys was in the last round.", 100 * last.map_utilization);
  show("kafka_log_logcleaner_cleaner_recopy_percent",
       "The share of bytes that the last round kept.",
       100 * last.bytes_after / std::max<int64_t>(last.bytes_before, 1));
  show("kafka_log_logcleaner_max_clean_time_seconds", "The duration of the last round.",
       static_cast<double>(counts_.last_round_ms) / 1000);
  show("kafka_log_logcleaner_max_compaction_delay_seconds",
       "The longest wait of a log beyond its max.compaction.lag.ms.",
       counts_.max_overdue_ms / 1000);
  show("kafka_log_logcleanermanager_max_dirty_percent", "The largest uncompacted share of a log.",
       100 * counts_.max_dirty_ratio);
  show("kafka_log_logcleanermanager_time_since_last_run_seconds",
       "The time since the cleaner looked for logs to compact.",
       (clock_.NowMs() - counts_.last_run_at_ms) / 1000);
  show("kafka_log_logcleanermanager_uncleanable_partitions",
       "Logs with an unreadable batch, or whose last round failed.", compaction_problems_.size());
  // Alerts for Kafka use these names. A cleaner that is turned off must not look overdue.
  if (!config().compacts) return;
  show("kafka_log_logcleaner_max_clean_time_secs", "The duration of the last round.",
       static_cast<double>(counts_.last_round_ms) / 1000);
  show("kafka_log_logcleaner_max_compaction_delay_secs",
       "The longest wait of a log beyond its max.compaction.lag.ms.",
       counts_.max_overdue_ms / 1000);
  show("kafka_log_logcleanermanager_time_since_last_run_ms",
       "The time since the cleaner looked for logs to compact.",
       clock_.NowMs() - counts_.last_run_at_ms);
  show("kafka_log_logcleaner_deadthreadcount",
       "Always 0: the cleaner's thread outlives a failed round, and ends only with the process.",
       0);
}

}  // namespace gyre
