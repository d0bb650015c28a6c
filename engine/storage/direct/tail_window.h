// The newest bytes of all logs, for the readers at their ends. The blocks from which the disk was
// written direct stay here until a later write needs them, oldest first. A sixteenth of the window
// has copies of small runs. The file has every byte too, so a reader that misses loses only time.
//
// Threads: any.
// Owns: one reference to each kept block; an answer that is being sent holds another.
// Invariant: the bytes of a kept block never change.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_TAIL_WINDOW_H_
#define GYRE_ENGINE_STORAGE_DIRECT_TAIL_WINDOW_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/blocking.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file.h"
#include "engine/fs/file_slice.h"
#include "engine/memory/buffer.h"
#include "engine/storage/direct/block_pool.h"
#include "engine/storage/direct/recent_runs.h"

namespace gyre {

class TailWindow {
 public:
  TailWindow(int64_t capacity_bytes, int32_t block_bytes);

  int64_t capacity_bytes() const {
    return static_cast<int64_t>(pool_->block_count()) * pool_->block_bytes();
  }
  // No id is given twice, so the bytes of a closed file need no removal.
  uint64_t NewFileId() { return next_file_id_.fetch_add(1, std::memory_order_relaxed); }

  // Buffers of `size_bytes` in all, for which the oldest kept blocks are dropped as necessary.
  // None when the size is too large, or when readers and other writers hold too many blocks.
  Blocks TryTake(int64_t size_bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // Keeps `blocks` as the file's bytes from `position` on.
  void Keep(uint64_t file_id, int64_t position, Blocks blocks) ABSL_LOCKS_EXCLUDED(mutex_);
  RecentRuns& small_runs() { return small_runs_; }
  // Gives back the memory of the blocks or of the small runs, if it was not used since the last
  // call.
  void MaybeRelease() ABSL_LOCKS_EXCLUDED(mutex_);

  int64_t resident_bytes() const { return pool_->resident_bytes() + small_runs_.resident_bytes(); }
  // The bytes that RecentBytes has handed out.
  int64_t served_bytes() const { return served_bytes_.load(std::memory_order_relaxed); }

 private:
  friend class RecentBytes;
  // A file's id, and the position at which a block's bytes end.
  using Key = std::pair<uint64_t, int64_t>;
  // Bytes that lie wholly in one block, or wholly outside the window.
  struct Stretch {
    int64_t size_bytes = 0;
    Buffer kept;  // empty: outside
  };

  // The longest stretch at the start of [position, end).
  Stretch Find(uint64_t file_id, int64_t position, int64_t end) const ABSL_LOCKS_EXCLUDED(mutex_);

  const RefPtr<BlockPool> pool_;
  RecentRuns small_runs_;
  // Relaxed: no data hangs on these counts.
  std::atomic<uint64_t> next_file_id_{0};
  std::atomic<int64_t> served_bytes_{0};

  mutable Mutex mutex_;  // before the pool's mutex
  std::map<Key, Buffer> kept_ ABSL_GUARDED_BY(mutex_);
  std::deque<Key> by_age_ ABSL_GUARDED_BY(mutex_);
  bool is_quiet_ ABSL_GUARDED_BY(mutex_) = true;
};

// A view of the bytes that a window has of one file. The view pins no block.
class RecentBytes {
 public:
  // A view without bytes.
  RecentBytes() = default;
  RecentBytes(TailWindow& window, uint64_t file_id) : window_(&window), file_id_(file_id) {}

  bool Contains(int64_t position) const;
  // As File::ReadExactly, but `file` is asked only for the bytes that the window lacks. Where
  // `blocking` forbids a wait for the disk, bytes outside the page cache are UNAVAILABLE.
  absl::Status Read(const File& file, int64_t position, char* to, int64_t size_bytes,
                    Blocking blocking = Blocking::kAllowed) const;
  // The bytes of `slice`, if the window has all of them as small runs; else an empty buffer.
  Buffer FindSmallRuns(const FileSlice& slice) const;
  // Hands out `slice` in order and without a copy: as blocks, and as the slices between them.
  void Split(FileSlice slice, absl::FunctionRef<void(Buffer)> on_block,
             absl::FunctionRef<void(FileSlice)> on_slice) const;

 private:
  TailWindow* window_ = nullptr;
  uint64_t file_id_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_TAIL_WINDOW_H_
