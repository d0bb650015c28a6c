// Finds a call to a disk that does not return. A call counts itself in the present of two
// generations, and reads no clock. A check begins a new generation once the previous generation has
// no call left, so every call that is left is older than the last change of generations.
//
// Threads: any; a call takes no lock, and a check never waits for the disk.
#ifndef GYRE_ENGINE_FS_DISK_WATCH_H_
#define GYRE_ENGINE_FS_DISK_WATCH_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class DiskWatch {
 public:
  struct EndCall {
    void operator()(std::atomic<int32_t>* count) const {
      count->fetch_sub(1, std::memory_order_relaxed);
    }
  };
  // The call lasts until this object is reset or destroyed, on any thread and before the watch.
  using Call = std::unique_ptr<std::atomic<int32_t>, EndCall>;

  [[nodiscard]] Call Begin() {
    std::atomic<int32_t>& count = counts_[present_.load(std::memory_order_relaxed)];
    count.fetch_add(1, std::memory_order_relaxed);
    return Call(&count);
  }

  // The least time for which the oldest call has lasted. The result is too low by at most two
  // intervals between checks.
  int64_t Check(int64_t now_ms) ABSL_LOCKS_EXCLUDED(mutex_) {
    MutexLock lock(mutex_);
    const size_t previous = 1 - present_.load(std::memory_order_relaxed);
    if (counts_[previous].load(std::memory_order_relaxed) > 0) return now_ms - changed_at_ms_;
    present_.store(previous, std::memory_order_relaxed);
    changed_at_ms_ = now_ms;
    return 0;
  }

 private:
  // Relaxed: no other data depends on these values.
  std::array<std::atomic<int32_t>, 2> counts_ = {};
  std::atomic<size_t> present_{0};
  Mutex mutex_;
  int64_t changed_at_ms_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_DISK_WATCH_H_
