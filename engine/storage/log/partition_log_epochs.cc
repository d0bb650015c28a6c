// Starting leader epochs, and saving them before a recovery could miss their batches (decision
// 0085).
#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/storage/log/partition_log.h"
#include "glog/logging.h"

namespace gyre {

std::string PartitionLog::EpochPath() const { return LeaderEpochCache::PathIn(path()); }

void PartitionLog::FenceEpochsBelow(int32_t epoch) {
  MutexLock lock(write_mutex_);
  first_open_epoch_ = std::max(first_open_epoch_, epoch);
}

absl::Status PartitionLog::StartLeaderEpoch(int32_t epoch) {
  MutexLock lock(write_mutex_);
  if (is_offline()) return offline_reason();
  const int32_t latest = epochs_.latest_epoch();
  if (epoch < latest) {
    return absl::FailedPreconditionError(absl::StrCat(
        topic_partition_.ToString(), ": leader epoch ", epoch, " is below the latest, ", latest));
  }
  epochs_.Assign(epoch, log_end_offset());
  return absl::OkStatus();
}

absl::Status PartitionLog::DropLeaderEpochsAbove(int32_t epoch) {
  MutexLock write_lock(write_mutex_);
  LOG(WARNING) << EpochPath() << ": has epoch " << epochs_.latest_epoch()
               << ", above the latest that was given out, " << epoch << "; rebuilding it";
  GYRE_RETURN_IF_ERROR(MakeLoader().RebuildEpochs());
  if (epochs_.latest_epoch() <= epoch) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(path(), ": batches of leader epoch ",
                                          epochs_.latest_epoch(), ", above ", epoch));
}

absl::Status PartitionLog::DropEpochAtEnd(int64_t end_offset) {
  const int32_t latest_epoch = epochs_.latest_epoch();
  epochs_.TruncateFromEnd(end_offset);
  absl::Status written = epochs_.Persist(file_system(), EpochPath());
  if (!written.ok()) epochs_.Assign(latest_epoch, end_offset);
  return written;
}

bool PartitionLog::has_unsaved_epochs() const {
  return epochs_.first_unsaved_offset() < log_end_offset();
}

// Deleted records of the first segment keep their epochs, because a crash may take the log start
// back until a checkpoint has it.
void PartitionLog::ForgetEpochsOfRemovedSegments() {
  epochs_.TruncateFromStart(segments_.Oldest()->base_offset());
}

void PartitionLog::MaybeSaveEpochs() {
  MutexLock lock(write_mutex_);
  if (!has_unsaved_epochs() || !CheckChangeable().ok()) return;
  const absl::Status saved = epochs_.Persist(file_system(), EpochPath());
  if (saved.ok()) return;
  GYRE_LOG_EVERY(WARNING, 10) << saved << "; until a later checkpoint writes that file, a recovery "
                              << "would read more of the log";
}

absl::Status PartitionLog::SaveEpochsAtClose() {
  // A file whose last write failed may hold a removed epoch, and so is written in any case.
  const bool lacks_only_empty_epoch =
      epochs_.first_unsaved_offset() == log_end_offset() && epochs_.persisted().has_value();
  if (epochs_.latest_epoch() < 0 || lacks_only_empty_epoch) return absl::OkStatus();
  return epochs_.Persist(file_system(), EpochPath());
}

}  // namespace gyre
