#include "engine/storage/direct/block_pool.h"

#include <sys/mman.h>

#include <algorithm>
#include <atomic>
#include <memory>

#include "glog/logging.h"

namespace gyre {
namespace {

constexpr size_t kHugePageBytes = 2 << 20;

void* Map(size_t size_bytes) {
  void* const mapping = mmap(nullptr, size_bytes, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (mapping == MAP_FAILED) {
    PLOG(WARNING) << "logs are written more slowly, because a mapping of " << size_bytes
                  << " bytes for direct writes was refused; allow more memory (ulimit -v), or "
                     "lower --log_window_bytes";
    return nullptr;
  }
  // open(2): a fork during a direct write from private memory may corrupt the data.
  madvise(mapping, size_bytes, MADV_DONTFORK);
  return mapping;
}

}  // namespace

BlockPool::BlockPool(size_t block_count, uint32_t block_bytes)
    : block_bytes_(block_bytes),
      mapping_bytes_(block_count * block_bytes + kHugePageBytes),
      mapping_(block_count > 0 ? Map(mapping_bytes_) : nullptr),
      blocks_(mapping_ != nullptr ? block_count : 0),
      states_(blocks_.size(), State::kUntouched) {
  if (mapping_ == nullptr) return;
  void* first = mapping_;
  size_t room_bytes = mapping_bytes_;
  std::align(kHugePageBytes, block_count * block_bytes, first, room_bytes);
  madvise(first, block_count * block_bytes, MADV_HUGEPAGE);
  for (size_t i = 0; i < block_count; ++i) {
    blocks_[i].data = static_cast<char*>(first) + i * block_bytes;
    blocks_[i].capacity_bytes = block_bytes;
    blocks_[i].owner = this;
    blocks_[i].cookie = i;
  }
}

BlockPool::~BlockPool() {
  if (mapping_ != nullptr) munmap(mapping_, mapping_bytes_);
}

Blocks BlockPool::TryTake(size_t count) {
  Blocks taken;
  MutexLock lock(mutex_);
  if (count > blocks_.size() - taken_count_) return taken;
  taken_count_ += count;
  for (size_t i = 0; taken.size() < count; ++i) {
    if (states_[i] == State::kTaken) continue;
    states_[i] = State::kTaken;
    AddReference();
    blocks_[i].references.store(1, std::memory_order_relaxed);
    taken.push_back(Buffer::Adopt(&blocks_[i], blocks_[i].data, block_bytes_));
  }
  return taken;
}

void BlockPool::Release(BufferBlock* block) {
  {
    MutexLock lock(mutex_);
    states_[block->cookie] = State::kFree;
    --taken_count_;
  }
  ReleaseReference();
}

void BlockPool::Trim() {
  MutexLock lock(mutex_);
  for (size_t begin = 0, end = 0; begin < states_.size(); begin = ++end) {
    // Untouched neighbours are included, since they may share a huge page with a used block.
    bool was_used = false;
    for (; end < states_.size() && states_[end] != State::kTaken; ++end) {
      was_used |= states_[end] == State::kFree;
      states_[end] = State::kUntouched;
    }
    if (was_used) madvise(blocks_[begin].data, (end - begin) * block_bytes_, MADV_DONTNEED);
  }
}

int64_t BlockPool::resident_bytes() const {
  MutexLock lock(mutex_);
  const int64_t untouched = std::count(states_.begin(), states_.end(), State::kUntouched);
  return (static_cast<int64_t>(states_.size()) - untouched) * block_bytes_;
}

}  // namespace gyre
