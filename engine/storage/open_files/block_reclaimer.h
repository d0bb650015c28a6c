// Frees the blocks of one data directory's large removed files on a thread of its own, so that
// neither the remover nor the file's last reader waits for that. Where the disk discards freed
// blocks, the files shrink in small steps, and durable writes pass between the steps
// (decision 0078).
//
// The reclaimer takes no file while it holds `max_files`, or while the disk is short of space. The
// last close then frees the file at once.
//
// Threads: the ThreadBody on the thread `log-reclaim`; the rest any.
// Owns: a descriptor of each file; the destructor closes those that are left.
// Borrows: the FileSystem.
#ifndef GYRE_ENGINE_STORAGE_OPEN_FILES_BLOCK_RECLAIMER_H_
#define GYRE_ENGINE_STORAGE_OPEN_FILES_BLOCK_RECLAIMER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/fs/file_system.h"
#include "engine/fs/removed_file.h"

namespace gyre {

struct BlockReclaimerOptions {
  std::string directory;
  size_t max_files = 0;
  // The disk is short of space below these bytes plus a tenth of its size.
  int64_t reserved_bytes = 0;
  std::optional<bool> discards;  // unset: as the mount says
};

class BlockReclaimer final : public ThreadBody {
 public:
  // A smaller file is not worth a descriptor.
  static constexpr int64_t kMinFileBytes = 1 << 20;

  BlockReclaimer(FileSystem& disk, BlockReclaimerOptions options)
      : disk_(disk), options_(std::move(options)) {}

  // Returns the result of `unlink`, which removes the name `path`.
  absl::Status Remove(const std::string& path, absl::FunctionRef<absl::Status()> unlink)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // The bytes that have no name any more, and are not free yet.
  int64_t held_bytes() const { return held_bytes_.load(std::memory_order_relaxed); }

  // Before the thread starts. The thread calls `prepare` before it works on its first file.
  void BeforeFirstFile(std::function<void()> prepare) { prepare_ = std::move(prepare); }
  // After the thread has ended. The caller chooses the time to free these files.
  std::vector<RemovedFile> TakeFiles() ABSL_LOCKS_EXCLUDED(mutex_);

  EventCount& wakeup() { return wakeup_; }
  // Takes one step, which waits for the disk.
  bool RunOnce(int64_t now_ns) override ABSL_LOCKS_EXCLUDED(mutex_);
  int64_t NextDeadlineNs() const override ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Held {
    RemovedFile file;
    int64_t size_bytes = 0;
    std::optional<bool> is_discarded;
    int64_t reader_wait_ns = 0;
  };
  enum class Next : uint8_t { kShrink, kAwaitReaders, kClose };
  using ByDueNs = std::multimap<int64_t, Held>;

  bool IsSpaceShort() const;
  std::optional<Held> MaybeHold(const std::string& path) ABSL_LOCKS_EXCLUDED(mutex_);
  Next Work(Held& held, int64_t busy_ns);

  FileSystem& disk_;
  const BlockReclaimerOptions options_;
  EventCount wakeup_;
  std::atomic<int64_t> held_bytes_{0};  // Relaxed: no other data depends on the value.

  // Only the thread uses these.
  std::function<void()> prepare_;
  std::optional<int64_t> busy_since_ns_;

  mutable Mutex mutex_;  // never held over I/O
  // Only the thread changes or erases an element, so it uses an element without the lock.
  ByDueNs files_ ABSL_GUARDED_BY(mutex_);
  int64_t last_turn_ns_ ABSL_GUARDED_BY(mutex_) = 0;  // a new file is due from then on
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_OPEN_FILES_BLOCK_RECLAIMER_H_
