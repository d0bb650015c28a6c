#include "engine/storage/directory/disk_reserve.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/concurrent/blocking.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kMaxAutomaticBytes = 256 << 20;
constexpr int64_t kMaxAllowanceBytes = 16 << 20;
// Closing or rolling a log adds a block to each index, and writes a snapshot and the epochs.
constexpr int64_t kBallastBytesPerLog = 16 << 10;
constexpr int64_t kBaseBallastBytes = 1 << 20;
constexpr int64_t kReservePerBallast = 4;

}  // namespace

int64_t DiskReserve::ReservedOf(int64_t total_bytes) const {
  return min_free_bytes_ == kAutomatic ? std::min(total_bytes / 20, kMaxAutomaticBytes)
                                       : min_free_bytes_;
}

bool DiskReserve::TryAdmit(int64_t size_bytes) {
  int64_t left_bytes = allowance_bytes_.load(std::memory_order_relaxed);
  while (left_bytes >= size_bytes) {
    if (allowance_bytes_.compare_exchange_weak(left_bytes, left_bytes - size_bytes,
                                               std::memory_order_relaxed)) {
      return true;
    }
  }
  return false;
}

absl::Status DiskReserve::Admit(int64_t size_bytes) {
  if (TryAdmit(size_bytes)) return absl::OkStatus();
  AssertMayBlock("measures a disk");
  MutexLock lock(mutex_);
  // Small batches wait for the refused batch, or the state would change with every request.
  absl::Status status = Measure(std::max(size_bytes, refused_bytes_));
  if (!status.ok()) refusal_count_.fetch_add(1, std::memory_order_relaxed);
  return status;
}

absl::Status DiskReserve::Check() {
  MutexLock lock(mutex_);
  return Measure(refused_bytes_);
}

absl::Status DiskReserve::AdmitChange(int64_t size_bytes) {
  if (TryAdmit(size_bytes)) return absl::OkStatus();
  AssertMayBlock("measures a disk");
  MutexLock lock(mutex_);
  Measure(refused_bytes_).IgnoreError();
  if (room_for_changes_bytes_ >= size_bytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "data directory ", path_,
      " is full, and the second half of log_min_free_bytes is kept for freeing space; delete "
      "topics or records, lower the retention or enlarge the disk"));
}

Ballast::Permit DiskReserve::AllowBallast(Ballast::Share share) {
  if (ballast_ == nullptr) return {};
  // Another program may have taken the room of the allowance, and producers would get the ballast.
  Check().IgnoreError();
  return ballast_->Allow(share);
}

Ballast::Permit DiskReserve::AllowBallastForClose(int64_t log_count) {
  if (ballast_ == nullptr || ballast_->SizeBytes() < log_count * kBallastBytesPerLog) return {};
  return AllowBallast(Ballast::Share::kHalf);
}

DiskReserve::Turn DiskReserve::AwaitTurnToFree() {
  constexpr int64_t kFewBytes = 64 << 20;
  constexpr int64_t kFewInodes = 4096;
  const DiskSpace space = file_system_.Space(path_).value_or(DiskSpace());
  if (space.total_bytes <= 0) return nullptr;  // Such a file system gets no ballast.
  const bool has_inodes = space.usable_inodes < 0 || space.usable_inodes > kFewInodes;
  if (space.usable_bytes > kFewBytes && has_inodes) return nullptr;
  return std::make_unique<MutexLock>(freeing_mutex_);
}

absl::Status DiskReserve::RefillBallast(int64_t log_count) {
  const absl::StatusOr<DiskSpace> space = file_system_.Space(path_);
  if (ballast_ == nullptr || !space.ok()) return absl::OkStatus();
  const int64_t reserved_bytes = ReservedOf(space->total_bytes);
  const absl::Status resized =
      ballast_->Resize(std::min(kBaseBallastBytes + log_count * kBallastBytesPerLog,
                                reserved_bytes / kReservePerBallast),
                       space->usable_bytes - reserved_bytes / 2);
  return absl::IsUnimplemented(resized) ? absl::OkStatus() : resized;
}

absl::Status DiskReserve::Measure(int64_t wanted_bytes) {
  const DiskSpace space = file_system_.Space(path_).value_or(DiskSpace());
  const int64_t reserved_bytes = space.total_bytes > 0 ? ReservedOf(space.total_bytes) : 0;
  const int64_t room_bytes = reserved_bytes > 0 ? space.usable_bytes - reserved_bytes : INT64_MAX;
  const bool is_full = room_bytes < wanted_bytes;
  const bool was_full = is_full_.exchange(is_full, std::memory_order_relaxed);
  room_for_changes_bytes_ =
      reserved_bytes > 0 ? space.usable_bytes - reserved_bytes / 2 : INT64_MAX;
  const bool refused_changes =
      std::exchange(refuses_changes_, is_full && room_for_changes_bytes_ <= 0);
  refused_bytes_ = is_full ? wanted_bytes : 0;
  // Only half of the room is allowed, because indexes and partly filled blocks take space too.
  allowance_bytes_.store(
      is_full ? 0 : std::min((room_bytes - wanted_bytes) / 2, kMaxAllowanceBytes),
      std::memory_order_relaxed);
  if (!is_full) {
    LOG_IF(INFO, was_full) << "data directory " << path_ << " has room again";
    return absl::OkStatus();
  }
  const std::string message = absl::StrCat(
      "data directory ", path_, " is full: ", space.usable_bytes,
      " bytes are free and log_min_free_bytes reserves ", reserved_bytes,
      room_bytes < 0 ? "" : absl::StrCat(", which leaves no room for ", wanted_bytes, " bytes"),
      refuses_changes_ ? "; producers, offset commits and config changes" : "; producers",
      " are refused until you delete topics or records, lower the retention or "
      "enlarge the disk");
  LOG_IF(WARNING, !was_full || (refuses_changes_ && !refused_changes)) << message;
  return absl::ResourceExhaustedError(message);
}

}  // namespace gyre
