#include "engine/storage/log/partition_log.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/wal/write_ahead_log.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// An overlay does not rename the directories of its lower layer, and renames a file by copying it.
absl::Status MoveFileByFile(FileSystem& file_system, const std::string& from, const std::string& to,
                            bool keeps_files) {
  GYRE_ASSIGN_OR_RETURN(std::vector<std::string> names, file_system.List(from));
  GYRE_RETURN_IF_ERROR(file_system.CreateDirectory(to));
  GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(to.substr(0, to.rfind('/'))));
  // The topic id goes last, or after a crash a new topic of this name would adopt the old records.
  const auto is_id = [](const std::string& name) { return name == "partition.metadata"; };
  absl::c_stable_partition(names, std::not_fn(is_id));
  for (const std::string& name : names) {
    if (is_id(name)) GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(from));
    const std::string path = absl::StrCat(from, "/", name);
    const absl::Status moved = keeps_files ? file_system.Rename(path, absl::StrCat(to, "/", name))
                                           : file_system.Remove(path);
    // The cleaner removes the files of deleted segments at any time.
    if (!absl::IsNotFound(moved)) GYRE_RETURN_IF_ERROR(moved);
  }
  GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(to));
  return file_system.RemoveRecursively(from);
}

}  // namespace

PartitionLog::PartitionLog(std::string path, const TopicPartition& topic_partition,
                           const Uuid& topic_id, const PartitionLogOptions& options)
    : topic_partition_(topic_partition),
      topic_id_(topic_id),
      file_system_(options.file_system),
      reserve_(options.reserve.get()),
      wal_(options.wal),
      clock_(*options.clock),
      flusher_(options.flusher),
      write_path_(options.write_path),
      lane_(options.lane),
      config_(options.config),
      checkpoints_(options.checkpoints),
      owned_reserve_(options.reserve),
      producers_(file_system(), path, clock_, segments_, options.producer_budget),
      open_transactions_(producers_.open_transactions()),
      path_(std::move(path)) {
  continuation_.run = &PartitionLog::ContinueWriting;
  // The queued requests need their answers even when the lane shuts down.
  continuation_.drop = &PartitionLog::ContinueWriting;
  continuation_.log = this;
}

PartitionLog::~PartitionLog() = default;

std::string PartitionLog::path() const {
  MutexLock lock(mutex_);
  return path_;
}

absl::Status PartitionLog::SyncDirectory() { return file_system().SyncDirectory(path()); }

int64_t PartitionLog::committable_offset() const {
  return flusher_->mode() == FlushMode::kGroup ? durable_offset() : log_end_offset();
}

int64_t PartitionLog::last_stable_offset() const {
  const int64_t committed_offset = high_watermark().value_or(committable_offset());
  OnCommitted(committed_offset);
  return LastStableOffsetBelow(committed_offset);
}

absl::Status PartitionLog::offline_reason() const {
  MutexLock lock(mutex_);
  return offline_reason_;
}

absl::Status PartitionLog::RecentRefusal(int64_t within_ms) const {
  const int64_t refused_at_ns = refused_at_ns_.load(std::memory_order_relaxed);
  if (refused_at_ns < 0 || clock_.NowNs() - refused_at_ns > within_ms * 1'000'000) {
    return absl::OkStatus();
  }
  MutexLock lock(mutex_);
  return refusal_;
}

void PartitionLog::RememberRefusal(const absl::Status& status) {
  {
    MutexLock lock(mutex_);
    refusal_ = status;
  }
  refused_at_ns_.store(clock_.NowNs(), std::memory_order_relaxed);
}

bool PartitionLog::TryAdmitChange(int64_t size_bytes) const {
  return reserve() == nullptr || reserve()->TryAdmit(size_bytes);
}

absl::Status PartitionLog::AdmitChange(int64_t size_bytes) const {
  return reserve() == nullptr ? absl::OkStatus() : reserve()->AdmitChange(size_bytes);
}

Ballast::Permit PartitionLog::AllowBallast(Ballast::Share share) const {
  return reserve() == nullptr ? Ballast::Permit() : reserve()->AllowBallast(share);
}

LogConfig PartitionLog::config() const {
  MutexLock lock(config_mutex_);
  return config_;
}

void PartitionLog::UpdateConfig(const LogConfig& config) {
  MutexLock lock(config_mutex_);
  config_ = config;
}

void PartitionLog::CheckOffsets() const {
  // Only the log end moves without mutex_, and then only upwards.
  CHECK_LE(log_start_offset(), synced_offset()) << path_;
  CHECK_LE(synced_offset(), durable_offset()) << path_;
  CHECK_LE(durable_offset(), log_end_offset()) << path_;
}

void PartitionLog::CheckInvariants() {
  MutexLock write_lock(write_mutex_);
  MutexLock lock(mutex_);
  // A failed start or truncation leaves the log half done.
  if (!offline_reason_.ok()) return;
  CheckOffsets();
  const std::vector<LogSegmentRef> segments = Segments();
  CHECK(!segments.empty()) << path_;
  CHECK_LE(segments.front()->base_offset(), log_start_offset()) << path_;
  for (size_t i = 1; i < segments.size(); ++i) {
    CHECK_LT(segments[i - 1]->base_offset(), segments[i]->base_offset()) << path_;
  }
  CHECK_EQ(segments.back().get(), &segments_.ActiveForWriter()) << path_;
  CHECK_EQ(segments.back()->extent().end_offset, log_end_offset()) << path_;
  producers_.state().CheckInvariants(log_end_offset());
  open_transactions_.CheckInvariants(producers_.state().OpenTransactionSet());
  aborted_transactions().CheckInvariants(log_end_offset());
}

void PartitionLog::ExpireProducers(int64_t expiration_ms) {
  MutexLock lock(write_mutex_);
  producers_.state().Expire(clock_.WallTimeMs(), expiration_ms);
}

void PartitionLog::VisitProducers(absl::FunctionRef<void(const ProducerMap&)> visit) {
  MutexLock lock(write_mutex_);
  visit(producers_.state().producers());
}

void PartitionLog::GoOffline(const absl::Status& reason) {
  {
    MutexLock lock(mutex_);
    if (!offline_reason_.ok()) return;
    offline_reason_ = reason;
  }
  offline_.store(true, std::memory_order_release);
  LOG(ERROR) << "partition " << topic_partition_.ToString() << " is offline: " << reason;
  if (wal() != nullptr) wal()->OnOffline(*this);
  listeners_.Tell(&LogListener::OnOffline, *this);
}

absl::Status PartitionLog::MarkDeleted(const std::string& new_path, bool keeps_files) {
  MutexLock files_lock(files_mutex_);
  MutexLock write_lock(write_mutex_);
  absl::Status renamed = file_system().Rename(path(), new_path);
  if (absl::IsUnimplemented(renamed))
    renamed = MoveFileByFile(file_system(), path(), new_path, keeps_files);
  if (!renamed.ok() && !absl::IsNotFound(renamed)) return renamed;
  deleted_.store(true, std::memory_order_release);
  MutexLock lock(mutex_);
  path_ = new_path;
  return absl::OkStatus();
}

absl::Status PartitionLog::RemoveFiles() { return file_system().RemoveRecursively(path()); }

}  // namespace gyre
