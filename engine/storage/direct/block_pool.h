// Aligned blocks for direct writes, in one mapping of huge pages. The kernel pins the pages of
// every direct write, which costs less than half with huge pages. The lowest free blocks go out
// first, so a writer whose blocks come back at once gets the same, cache-warm blocks again.
//
// Threads: any.
// Owns: the mapping. Each taken block holds a reference to the pool, because an answer that is
// being sent may outlive the logs.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_BLOCK_POOL_H_
#define GYRE_ENGINE_STORAGE_DIRECT_BLOCK_POOL_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/inlined_vector.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/mutex.h"
#include "engine/memory/buffer.h"

namespace gyre {

using Blocks = absl::InlinedVector<Buffer, 8>;

class BlockPool final : public RefCounted, private BufferOwner {
 public:
  // No memory is resident before a block is used. The pool is empty if the mapping is refused.
  BlockPool(size_t block_count, uint32_t block_bytes);

  size_t block_count() const { return blocks_.size(); }
  uint32_t block_bytes() const { return block_bytes_; }

  // `count` blocks, or none.
  Blocks TryTake(size_t count) ABSL_LOCKS_EXCLUDED(mutex_);
  // Gives the memory of all free blocks back to the kernel.
  void Trim() ABSL_LOCKS_EXCLUDED(mutex_);
  // The size of the blocks that were used and not trimmed since.
  int64_t resident_bytes() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  enum class State : uint8_t { kUntouched, kFree, kTaken };

  ~BlockPool() override;
  void Release(BufferBlock* block) override ABSL_LOCKS_EXCLUDED(mutex_);

  const uint32_t block_bytes_;
  const size_t mapping_bytes_;
  void* const mapping_;  // null: none
  std::vector<BufferBlock> blocks_;

  mutable Mutex mutex_;
  std::vector<State> states_ ABSL_GUARDED_BY(mutex_);
  size_t taken_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_BLOCK_POOL_H_
