// The cleaner's problems and metrics.
#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/storage/cleaning/log_cleaner.h"
#include "glog/logging.h"

namespace gyre {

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

void LogCleaner::Collect(MetricSink& sink) {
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
}

}  // namespace gyre
