#include "engine/broker/partitions/storage_health.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace gyre {

namespace {

// Producers retry more often than this, so a lasting problem stays reported.
constexpr int64_t kRefusalIsRecentMs = 60'000;

absl::Status OfflineLogs(const std::vector<LogRef>& logs) {
  int64_t count = 0;
  std::string first;
  for (const LogRef& log : logs) {
    if (!log->is_offline()) continue;
    if (count++ == 0) first = std::string(log->offline_reason().message());
  }
  if (count == 0) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("offline partitions: ", count, "; the first: ", first));
}

// A full disk refuses producers while the logs stay online.
absl::Status RefusedAppends(const std::vector<LogRef>& logs) {
  int64_t count = 0;
  std::string first;
  for (const LogRef& log : logs) {
    const absl::Status refusal = log->RecentRefusal(kRefusalIsRecentMs);
    if (refusal.ok()) continue;
    if (count++ == 0) {
      first = absl::StrCat(log->topic_partition().ToString(), ": ", refusal.message());
    }
  }
  if (count == 0) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "partitions that refuse appends: ", count, "; the first: ", first,
      "; make room on the disk (delete topics, say) or allow more open files, whichever "
      "the reason names: appends go on by themselves"));
}

void CollectUsage(const DataDirectory& directory, const std::string& label, MetricSink& sink) {
  const DiskReserve& reserve = *directory.reserve();
  if (const auto space = directory.file_system().Space(directory.path()); space.ok()) {
    sink.Gauge("gyre_log_directory_free_bytes", "Free space of a data directory's file system.",
               label, static_cast<double>(space->usable_bytes));
    sink.Gauge("gyre_log_directory_reserved_bytes", "Free space below which producers are refused.",
               label, static_cast<double>(reserve.ReservedOf(space->total_bytes)));
  }
  sink.Counter("gyre_log_directory_refused_batches_total", "Batches refused to keep the reserve.",
               label, static_cast<double>(reserve.refusal_count()));
  sink.Gauge("gyre_log_directory_reclaiming_bytes", "Space of removed files that is not free yet.",
             label, static_cast<double>(directory.file_system().reclaimer().held_bytes()));
  const OpenFileStats files = directory.file_system().stats();
  sink.Gauge("gyre_log_open_files", "Files of logs that have a descriptor.", label,
             static_cast<double>(files.open_count));
  sink.Counter("gyre_log_file_reopens_total",
               "Files that were opened again after the cache had closed them.", label,
               static_cast<double>(files.reopen_count));
}

void CollectWal(const WalStats& wal, const std::string& label, MetricSink& sink) {
  sink.Gauge("gyre_log_wal_running", "1 while the write-ahead log takes appends.", label,
             wal.is_running ? 1 : 0);
  sink.Gauge("gyre_log_wal_file_bytes", "Size of the write-ahead log.", label,
             static_cast<double>(wal.file_bytes));
  sink.Gauge("gyre_log_wal_used_bytes", "Bytes of the write-ahead log that a start would read.",
             label, static_cast<double>(wal.used_bytes));
  sink.Counter("gyre_log_wal_writes_total", "Durable writes to the write-ahead log.", label,
               static_cast<double>(wal.write_count));
  sink.Counter("gyre_log_wal_written_bytes_total", "Bytes of those writes.", label,
               static_cast<double>(wal.written_bytes));
  sink.Counter("gyre_log_wal_separate_syncs_total",
               "Writes of the write-ahead log that a separate sync made durable.", label,
               static_cast<double>(wal.separate_sync_count));
  sink.Counter("gyre_log_wal_deferrals_total",
               "Small appends that waited for room in the write-ahead log.", label,
               static_cast<double>(wal.deferral_count));
  sink.Counter("gyre_log_wal_overflows_total",
               "Small appends that the write-ahead log left to a sync of their segment.", label,
               static_cast<double>(wal.overflow_count));
  sink.Counter("gyre_log_writebacks_total",
               "Requests to write back a segment's dirty pages; on overlayfs, to sync the segment.",
               label, static_cast<double>(wal.writeback_count));
}

}  // namespace

absl::Status StorageHealth(const LogManager& logs, const ReplicaManager& replicas) {
  // The checks below would wait for such a disk.
  if (absl::Status hangs = logs.CheckForHangs(); !hangs.ok()) return hangs;
  const std::vector<LogRef> all = logs.All();
  std::vector<std::string> wrong;
  for (const DirectoryState& state : logs.DirectoryStates()) {
    const absl::Status status =
        state.status.ok() ? state.directory->reserve()->Check() : state.status;
    if (!status.ok()) wrong.emplace_back(status.message());
  }
  for (const absl::Status& status :
       {OfflineLogs(all), RefusedAppends(all), replicas.Unmade(), replicas.Undeleted()}) {
    if (!status.ok()) wrong.emplace_back(status.message());
  }
  if (wrong.empty()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrJoin(wrong, "; "));
}

void CollectDirectories(const LogManager& logs, bool is_metadata_log_offline, MetricSink& sink) {
  int offline_count = 0;
  for (const DirectoryState& state : logs.DirectoryStates()) {
    const std::string label = MetricLabel("logdirectory", state.path);
    const bool is_offline =
        !state.status.ok() || (is_metadata_log_offline && state.directory == &logs.directory());
    if (is_offline) ++offline_count;
    sink.Gauge("kafka_log_logmanager_logdirectoryoffline", "1 for an offline data directory.",
               label, is_offline ? 1 : 0);
    if (!state.status.ok()) continue;
    CollectUsage(*state.directory, label, sink);
    CollectWal(state.wal, label, sink);
  }
  sink.Gauge("kafka_log_logmanager_offlinelogdirectorycount",
             "Data directories that are missing, have failed, or failed to keep the metadata log.",
             "", offline_count);
}

int64_t OfflineReplicaCount(const LogManager& logs, const ReplicaManager& replicas) {
  int64_t count = replicas.unmade_count();
  for (const LogRef& log : logs.All()) {
    if (log->is_offline()) ++count;
  }
  return count;
}

}  // namespace gyre
