// Copies of the newest small runs, for the readers at the ends of all logs. The page cache has
// these runs too, but a fetch over many partitions would pay a system call for each of them.
//
// Threads: any.
// Owns: the newest blocks of copies; a reader's buffer holds another reference to its block.
// Invariant: the bytes of a copy never change. Any copy may be forgotten at any time.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_RECENT_RUNS_H_
#define GYRE_ENGINE_STORAGE_DIRECT_RECENT_RUNS_H_

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/types/span.h"
#include "engine/concurrent/mutex.h"
#include "engine/memory/buffer.h"

namespace gyre {

class RecentRuns {
 public:
  // Takes at most `capacity_bytes`, in blocks of about `block_bytes`, from the first run on.
  RecentRuns(int64_t capacity_bytes, int32_t block_bytes);

  // With blocks of 64 KiB a run may have 8 KiB, and a small request's run a client's full batch.
  // Larger requests lead to large fetches, which would not use those copies.
  bool Takes(int64_t size_bytes, bool is_in_small_request) const {
    return block_count_ > 0 && size_bytes <= block_bytes_ / (is_in_small_request ? 3 : 7);
  }
  // Copies `parts`, the `size_bytes` that a file has from `position` on. Precondition: Takes.
  void Add(uint64_t file_id, int64_t position, absl::Span<const iovec> parts, int64_t size_bytes)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // The file's `size_bytes` from `position` on, where a run begins. Empty if any byte is missing.
  Buffer Find(uint64_t file_id, int64_t position, int64_t size_bytes) const
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Forgets all runs and frees their memory, if no run was added since the last call.
  void MaybeRelease() ABSL_LOCKS_EXCLUDED(mutex_);

  int64_t resident_bytes() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Slot {
    uint64_t file_id = 0;
    int64_t position = 0;
    uint64_t block_number = 0;
    uint32_t start_in_block = 0;
    uint32_t size_bytes = 0;  // 0: the slot is free
  };

  size_t SlotOf(uint64_t file_id, int64_t position) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void BeginBlock() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The one run that begins at `position`, or an empty buffer.
  Buffer FindRun(uint64_t file_id, int64_t position) const ABSL_LOCKS_EXCLUDED(mutex_);

  const size_t block_count_;
  const uint32_t block_bytes_;

  mutable Mutex mutex_;
  // A hash table in which a run takes the place of any other. Empty while no block exists.
  std::vector<Slot> slots_ ABSL_GUARDED_BY(mutex_);
  std::vector<Buffer> blocks_ ABSL_GUARDED_BY(mutex_);  // by their numbers' remainders
  uint64_t newest_block_ ABSL_GUARDED_BY(mutex_) = 0;
  uint32_t used_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // of the newest block
  bool is_quiet_ ABSL_GUARDED_BY(mutex_) = true;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_RECENT_RUNS_H_
