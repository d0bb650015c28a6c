// Keeps clients from filling a file system. Producers leave the whole reserve alone, and offset
// commits and metadata changes leave its second half to the work that frees space. Appends draw on
// an allowance, and the free space is measured whenever the allowance is used up. A timer alone
// would be too slow for a fast producer.
//
// Threads: any; TryAdmit takes no lock, nor does Admit within the allowance.
// Borrows: the FileSystem.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_DISK_RESERVE_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_DISK_RESERVE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/ballast.h"
#include "engine/fs/file_system.h"

namespace gyre {

class DiskReserve {
 public:
  // As `min_free_bytes`: a twentieth of the file system, but at most 256 MiB.
  static constexpr int64_t kAutomatic = -1;

  // `ballast` may be null.
  DiskReserve(FileSystem& file_system, std::string path, int64_t min_free_bytes,
              std::shared_ptr<Ballast> ballast = nullptr)
      : file_system_(file_system),
        path_(std::move(path)),
        min_free_bytes_(min_free_bytes),
        ballast_(std::move(ballast)) {}

  // RESOURCE_EXHAUSTED, with advice, when `size_bytes` more would reach into the reserve. A file
  // system that cannot be measured admits everything.
  absl::Status Admit(int64_t size_bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // Admit for a thread that must not block: draws on the allowance, but never measures. After a
  // refusal, which draws nothing, a thread that may block has to ask Admit.
  bool TryAdmit(int64_t size_bytes);
  // Measures now, since other programs use the disk too. Fails until the last refused append fits.
  absl::Status Check() ABSL_LOCKS_EXCLUDED(mutex_);

  // As Admit, for a record of the broker's own, which may use half of the reserve.
  absl::Status AdmitChange(int64_t size_bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // For a start, a stop and the work that frees space. Such work asks for no admission, and may use
  // `share` of the ballast while the result lives.
  [[nodiscard]] Ballast::Permit AllowBallast(Ballast::Share share) ABSL_LOCKS_EXCLUDED(mutex_);
  // Half of the ballast for closing `log_count` logs, or nothing if the ballast is small for so
  // many. A clean stop only shortens the next start.
  [[nodiscard]] Ballast::Permit AllowBallastForClose(int64_t log_count);
  // For work that takes some space before it frees more. On a nearly full disk only one result
  // lives at a time, because together such work could use the ballast up before it frees anything.
  using Turn = std::unique_ptr<MutexLock>;
  [[nodiscard]] Turn AwaitTurnToFree();
  // Gives the ballast its size for `log_count` logs, as far as a change would find room.
  absl::Status RefillBallast(int64_t log_count);

  // The size of the reserve on a file system of `total_bytes`.
  int64_t ReservedOf(int64_t total_bytes) const;
  // As of the last measurement.
  bool is_full() const { return is_full_.load(std::memory_order_relaxed); }
  int64_t refusal_count() const { return refusal_count_.load(std::memory_order_relaxed); }

 private:
  absl::Status Measure(int64_t wanted_bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem& file_system_;
  const std::string path_;
  const int64_t min_free_bytes_;
  const std::shared_ptr<Ballast> ballast_;
  // Relaxed: no other data depends on these values.
  std::atomic<int64_t> allowance_bytes_{0};
  std::atomic<int64_t> refusal_count_{0};
  std::atomic<bool> is_full_{false};
  Mutex freeing_mutex_;
  Mutex mutex_;
  int64_t refused_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  // The free space above the second half of the reserve, as of the last measurement.
  int64_t room_for_changes_bytes_ ABSL_GUARDED_BY(mutex_) = INT64_MAX;
  bool refuses_changes_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_DISK_RESERVE_H_
