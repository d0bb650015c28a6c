#include "engine/memory/large_ranges.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "engine/base/limits.h"
#include "engine/base/round_up.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// What is opened first; then it doubles, so that a large frame takes few calls and holds at
// most about twice what came of it.
constexpr int64_t kFirstOpenBytes = kSlabMaxBytes;
// A frame of 64 KiB may take a cached range of 512 KiB, and half of the cache is to stay free.
constexpr int64_t kCachePerSpareByte = 16;

// mprotect begins only on one of the machine's pages, which on arm64 may have 16 or 64 KiB.
int64_t InWholePages(int64_t size_bytes) { return RoundUp<int64_t>(size_bytes, getpagesize()); }

// Who lends it charges the pages that came, not what the kernel would put around them.
void ForbidHugePages(char* data, size_t size_bytes) { madvise(data, size_bytes, MADV_NOHUGEPAGE); }

}  // namespace

LargeRanges::~LargeRanges() {
  MutexLock lock(mutex_);
  DCHECK_EQ(lent_bytes_, 0) << "large buffers outlive their pool";
  for (RangeClass& range_class : classes_) {
    while (Range* range = range_class.free.PopFront()) Unmap(range);
  }
}

Buffer LargeRanges::Acquire(uint32_t size_bytes) {
  if (size_bytes == 0 || size_bytes > kMaxRangeBytes) return Buffer();
  const int class_index = std::max(0, static_cast<int>(std::bit_width(size_bytes - 1)) - kMinLog2);
  const int64_t charged_bytes = InWholePages(size_bytes);
  Range* range;
  {
    MutexLock lock(mutex_);
    if (charged_bytes > config_.capacity_bytes - lent_bytes_) return Buffer();
    lent_bytes_ += charged_bytes;
    if (next_trim_ns() == INT64_MAX) next_trim_ns_.store(0, std::memory_order_relaxed);
    RangeClass& range_class = classes_[class_index];
    range = range_class.free.PopFront();
    if (range != nullptr) {
      --range_class.free_count;
      range->inherited_bytes = range->open_bytes;
      range->trim_count = 0;
    }
  }
  if (range == nullptr) {
    range = Map(class_index).release();
    if (range == nullptr) {
      MutexLock lock(mutex_);
      lent_bytes_ -= charged_bytes;
      return Buffer();
    }
  }
  range->block.capacity_bytes = static_cast<uint32_t>(charged_bytes);
  range->block.references.store(1, std::memory_order_relaxed);
  return Buffer::Adopt(&range->block, range->block.data, size_bytes);
}

void LargeRanges::Release(BufferBlock* block) {
  auto* range = reinterpret_cast<Range*>(block->cookie);
  bool keep_pages;
  {
    MutexLock lock(mutex_);
    lent_bytes_ -= block->capacity_bytes;
    cached_bytes_ -= std::exchange(range->inherited_bytes, 0);
    keep_pages = range->open_bytes <= std::min(kTrimBytes, config_.cache_bytes - cached_bytes_);
    if (keep_pages) {
      cached_bytes_ += range->open_bytes;
      RangeClass& range_class = classes_[range->class_index];
      range_class.free.PushFront(range);
      ++range_class.free_count;
    }
  }
  if (keep_pages) return;
  // Outside the lock: freeing 100 MiB of pages takes milliseconds.
  if (CloseAll(range)) {
    MutexLock lock(mutex_);
    RangeClass& range_class = classes_[range->class_index];
    if (range_class.free_count < kMaxFreePerClass) {
      range_class.free.PushBack(range);
      ++range_class.free_count;
      return;
    }
  }
  Unmap(range);
}

void LargeRanges::Trim(int64_t now_ns) {
  IntrusiveList<Range, LargeRanges> unused;
  {
    MutexLock lock(mutex_);
    if (now_ns < next_trim_ns()) return;
    const int64_t least_cached_bytes = cached_bytes_ - kTrimBytes;
    for (RangeClass& range_class : classes_) {
      for (Range* next = range_class.free.front(); next != nullptr;) {
        Range* const range = std::exchange(next, range_class.free.Next(next));
        if (++range->trim_count <= kKeptTrimCount || cached_bytes_ <= least_cached_bytes) continue;
        range->Unlink();
        --range_class.free_count;
        cached_bytes_ -= range->open_bytes;
        unused.PushBack(range);
      }
    }
    DCHECK_GE(cached_bytes_, 0);
    const bool is_empty = lent_bytes_ == 0 && cached_bytes_ == 0;
    next_trim_ns_.store(is_empty ? INT64_MAX : now_ns + kTrimIntervalNs, std::memory_order_relaxed);
  }
  while (Range* range = unused.PopFront()) Unmap(range);
}

bool LargeRanges::TryOpen(const Buffer& buffer, int64_t size_bytes) {
  auto* const range = std::bit_cast<Range*>(buffer.block()->cookie);
  DCHECK_LE(size_bytes, range->block.capacity_bytes);
  if (size_bytes <= range->open_bytes) return true;
  const int64_t needed_bytes = InWholePages(size_bytes);
  const int64_t ahead_bytes =
      std::min<int64_t>(std::max({needed_bytes, 2 * range->open_bytes, kFirstOpenBytes}),
                        range->block.capacity_bytes);
  for (const int64_t end : {ahead_bytes, needed_bytes}) {
    if (mprotect(range->block.data + range->open_bytes,
                 static_cast<size_t>(end - range->open_bytes), PROT_READ | PROT_WRITE) == 0) {
      range->open_bytes = end;
      return true;
    }
  }
  return false;
}

bool LargeRanges::CloseAll(Range* range) {
  // Mapped anew: madvise would free the pages and keep the promise.
  void* const closed = mmap(range->block.data, static_cast<size_t>(range->open_bytes), PROT_NONE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1, 0);
  if (closed == MAP_FAILED) return false;
  ForbidHugePages(range->block.data, MappedBytes(*range));
  range->open_bytes = 0;
  return true;
}

std::unique_ptr<LargeRanges::Range> LargeRanges::Map(int class_index) {
  auto range = std::make_unique<Range>();
  range->class_index = class_index;
  void* memory = mmap(nullptr, MappedBytes(*range), PROT_NONE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) return nullptr;
  range->block.data = static_cast<char*>(memory);
  ForbidHugePages(range->block.data, MappedBytes(*range));
  range->block.owner = this;
  range->block.cookie = reinterpret_cast<uint64_t>(range.get());
  return range;
}

void LargeRanges::Unmap(Range* range) {
  munmap(range->block.data, MappedBytes(*range));
  delete range;
}

int64_t LargeRanges::lent_bytes() const {
  MutexLock lock(mutex_);
  return lent_bytes_;
}

bool LargeRanges::has_spare_cache() const {
  return lent_bytes() <= config_.cache_bytes / kCachePerSpareByte;
}

int64_t LargeRanges::cached_bytes() const {
  MutexLock lock(mutex_);
  return cached_bytes_;
}

}  // namespace gyre
