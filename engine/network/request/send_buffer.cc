#include "engine/network/request/send_buffer.h"

#include <algorithm>

#include "engine/base/limits.h"
#include "engine/memory/slab_pool.h"

namespace gyre {

// Copying what is there costs less than a send with several parts.
bool SendBuffer::TryGrow(uint32_t needed_bytes) {
  if (needed_bytes > kMaxBytes) return false;
  // The sizes of the slab's slots.
  uint32_t capacity_bytes = kPageBytes;
  while (capacity_bytes < needed_bytes) capacity_bytes *= 4;
  Buffer larger = slab_.Allocate(capacity_bytes);
  if (larger.empty()) larger = Buffer::Allocate(capacity_bytes);
  std::copy_n(block_.data(), size_bytes_, larger.data());
  block_ = std::move(larger);
  return true;
}

Buffer SendBuffer::Take() {
  answer_count_ = 0;
  if (size_bytes_ == 0) return Buffer();
  const uint32_t size_bytes = std::exchange(size_bytes_, 0);
  // The memory limit counts the slab as a whole, but of the heap only an answer's own bytes.
  if (block_.block()->owner != &slab_) {
    return Buffer::CopyOf(std::exchange(block_, Buffer()).view().substr(0, size_bytes));
  }
  block_.Truncate(size_bytes);
  return std::move(block_);
}

}  // namespace gyre
