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

absl::Status DiskReserve::Measure(int64_t wanted_bytes) {
  const DiskSpace space = file_system_.Space(path_).value_or(DiskSpace());
  const int64_t reserved_bytes = space.total_bytes > 0 ? ReservedOf(space.total_bytes) : 0;
  const int64_t room_bytes = reserved_bytes > 0 ? space.usable_bytes - reserved_bytes : INT64_MAX;
  const bool is_full = room_bytes < wanted_bytes;
  const bool was_full = is_full_.exchange(is_full, std::memory_order_relaxed);
  refused_bytes_ = is_full ? wanted_bytes : 0;
  // Only half of the room is allowed, because indexes and partly filled blocks take space too.
  allowance_bytes_.store(
      is_full ? 0 : std::min((room_bytes - wanted_bytes) / 2, kMaxAllowanceBytes),
      std::memory_order_relaxed);
  if (!is_full) {
    LOG_IF(INFO, was_full) << "data directory " << path_ << " has room again";
    return absl::OkStatus();
  }
  const std::string message =
      absl::StrCat("data directory ", path_, " is full: ", space.usable_bytes,
                   " bytes are free and log_min_free_bytes reserves ", reserved_bytes,
                   "; producers are refused until you delete topics or records, lower the "
                   "retention or enlarge the disk");
  LOG_IF(WARNING, !was_full) << message;
  return absl::ResourceExhaustedError(message);
}

}  // namespace gyre
