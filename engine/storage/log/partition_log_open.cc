// Creating a log, and opening a log that exists.
#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/storage/directory/partition_metadata.h"
#include "engine/storage/log/partition_log.h"
#include "glog/logging.h"

namespace gyre {

std::shared_ptr<PartitionLog> PartitionLog::MakeShared(const std::string& path,
                                                       const TopicPartition& topic_partition,
                                                       const Uuid& topic_id,
                                                       const PartitionLogOptions& options) {
  // make_shared needs a public constructor.
  struct Shared final : PartitionLog {
    Shared(const std::string& path, const TopicPartition& topic_partition, const Uuid& topic_id,
           const PartitionLogOptions& options)
        : PartitionLog(path, topic_partition, topic_id, options) {}
  };
  return std::make_shared<Shared>(path, topic_partition, topic_id, options);
}

absl::StatusOr<std::shared_ptr<PartitionLog>> PartitionLog::Create(
    const std::string& path, const TopicPartition& topic_partition, const Uuid& topic_id,
    const PartitionLogOptions& options) {
  FileSystem& file_system = *options.file_system;
  GYRE_RETURN_IF_ERROR(file_system.CreateDirectory(path));
  std::shared_ptr<PartitionLog> log = MakeShared(path, topic_partition, topic_id, options);
  GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment, LogSegment::Create(file_system, path, 0));
  // This write syncs the directory, and so the segment's names too.
  GYRE_RETURN_IF_ERROR(WriteTopicId(file_system, path, topic_id));
  log->segments_.Append(std::move(segment));
  log->epochs_.Adopt({});
  return log;
}

std::shared_ptr<PartitionLog> PartitionLog::Open(const std::string& path,
                                                 const TopicPartition& topic_partition, bool clean,
                                                 int64_t recovery_point, int64_t log_start_offset,
                                                 const PartitionLogOptions& options,
                                                 const LogSummary* summary) {
  std::shared_ptr<PartitionLog> log = MakeShared(path, topic_partition, Uuid(), options);
  LogLoader loader = log->MakeLoader();
  const absl::Status status = log->Load(loader, clean, recovery_point, log_start_offset, summary);
  log->findings_ = loader.findings();
  if (!status.ok()) log->GoOffline(status);
  return log;
}

LogLoader PartitionLog::MakeLoader() {
  return {file_system(), path(), topic_partition_, config().index_interval_bytes,
          segments_,     epochs_};
}

absl::Status PartitionLog::Load(LogLoader& loader, bool clean, int64_t recovery_point,
                                int64_t log_start_offset, const LogSummary* summary) {
  if (summary != nullptr && loader.Restore(*summary, recovery_point).ok()) {
    topic_id_ = summary->topic_id;
  } else {
    GYRE_ASSIGN_OR_RETURN(topic_id_, ReadTopicId(file_system(), path()));
    GYRE_RETURN_IF_ERROR(loader.Load(clean, recovery_point, log_start_offset));
  }
  const int64_t end_offset = segments_.Active()->extent().end_offset;
  const int64_t start_offset =
      std::min(std::max(log_start_offset, segments_.Oldest()->base_offset()), end_offset);
  log_start_offset_.store(start_offset, std::memory_order_release);
  log_end_offset_.store(end_offset, std::memory_order_release);
  on_disk_.OnSynced(end_offset, on_disk_.generation());
  MutexLock lock(write_mutex_);
  ForgetEpochsOfRemovedSegments();
  producers_.Discover(loader.names(), loader.findings().first_doubted_marker_offset);
  return producers_.Load(loader.findings().first_producer_offset);
}

absl::Status PartitionLog::AdoptTopicId(const Uuid& topic_id) {
  DCHECK(topic_id_.is_zero());
  GYRE_RETURN_IF_ERROR(WriteTopicId(file_system(), path(), topic_id));
  topic_id_ = topic_id;
  return absl::OkStatus();
}

}  // namespace gyre
