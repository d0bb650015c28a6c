// Address space for frames that are received in place. A range costs nothing
// until its bytes come: it is opened piece by piece as the frame comes in, and its pages are
// backed as they are written, so a peer that announces 100 MiB and sends ten bytes holds one
// page. Where the kernel promises no more memory than it has (vm.overcommit_memory = 2), what
// is not open is not promised. On return all of it goes back, but for a cache, which saves
// the next frames a page fault for each page. Trim empties the cache as it falls out of use.
//
// Threads: any; a short lock, taken for each large frame and each trim. Release of a range
// whose pages are given back takes time in proportion to them (munmap).
// Owns: the ranges. Every buffer must be back before it dies.
// Invariant: lent bytes <= capacity; pages that free ranges have, or that lent ones had
// when they were taken (nobody is charged for those), <= cache.
#ifndef GYRE_ENGINE_MEMORY_LARGE_RANGES_H_
#define GYRE_ENGINE_MEMORY_LARGE_RANGES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "engine/base/intrusive_list.h"
#include "engine/concurrent/mutex.h"
#include "engine/memory/buffer.h"

namespace gyre {

struct LargeRangesConfig {
  // Bound on the bytes lent at a time, each range rounded up to pages.
  int64_t capacity_bytes = int64_t{1} << 30;
  // Bound on the pages that are kept to be used again.
  int64_t cache_bytes = 4 << 20;
};

class LargeRanges final : public BufferOwner {
 public:
  // The largest range; Kafka's frame limit is below it.
  static constexpr uint32_t kMaxRangeBytes = 1u << 30;
  static constexpr int64_t kTrimIntervalNs = 1'000'000'000;
  // A free range stays for so many trims.
  static constexpr int kKeptTrimCount = 5;
  // A trim stops when it has freed so many bytes, because its caller has connections to serve. A
  // larger range is not cached.
  static constexpr int64_t kTrimBytes = 16 << 20;

  explicit LargeRanges(const LargeRangesConfig& config) : config_(config) {}
  LargeRanges(const LargeRanges&) = delete;
  LargeRanges& operator=(const LargeRanges&) = delete;
  ~LargeRanges();

  // A buffer of exactly `size_bytes` (> 0), not zeroed, of which nothing may be touched
  // before TryOpen. Null (block() == nullptr) when the capacity is lent out, the size exceeds
  // kMaxRangeBytes, or the kernel refuses the address space.
  Buffer Acquire(uint32_t size_bytes);
  // Lets the first `size_bytes` of a buffer of Acquire's be read and written, by its holder
  // and by whom it is handed to. False: the kernel has no memory to promise now.
  static bool TryOpen(const Buffer& buffer, int64_t size_bytes);

  // When Trim is due; INT64_MAX while no range is lent or cached. Acquire may bring it forward,
  // so its caller looks again.
  int64_t next_trim_ns() const { return next_trim_ns_.load(std::memory_order_relaxed); }
  // Gives back the ranges that nobody has needed lately. Does nothing before next_trim_ns.
  void Trim(int64_t now_ns);

  int64_t lent_bytes() const;
  // Pages that were kept, also while they are used again.
  int64_t cached_bytes() const;
  // So little is lent that further frames will hardly take the kept pages from those that need
  // them.
  bool has_spare_cache() const;

  // BufferOwner; called by the last reference.
  void Release(BufferBlock* block) override;

 private:
  // Address space comes in powers of two, so that ranges can be used again.
  static constexpr int kMinLog2 = 19;
  static constexpr int kMaxLog2 = 30;
  static constexpr int kClassCount = kMaxLog2 - kMinLog2 + 1;
  // A range that keeps no pages is unmapped if its class has so many free ranges.
  static constexpr size_t kMaxFreePerClass = 16;

  struct Range : IntrusiveListNode<LargeRanges> {
    BufferBlock block;
    int class_index = 0;
    // May be touched; pages beyond are none.
    int64_t open_bytes = 0;
    int64_t inherited_bytes = 0;  // of those, when it was lent
    int trim_count = 0;           // since it became free
  };
  struct RangeClass {
    IntrusiveList<Range, LargeRanges> free;  // those with pages in front
    size_t free_count = 0;
  };

  static size_t MappedBytes(const Range& range) {
    return size_t{1} << (kMinLog2 + range.class_index);
  }
  std::unique_ptr<Range> Map(int class_index);
  static void Unmap(Range* range);
  // Gives the pages back, and the promise of them. False: the kernel refuses.
  static bool CloseAll(Range* range);

  const LargeRangesConfig config_;
  mutable Mutex mutex_;
  RangeClass classes_[kClassCount] ABSL_GUARDED_BY(mutex_);
  int64_t lent_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t cached_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::atomic<int64_t> next_trim_ns_{INT64_MAX};  // written under the lock
};

}  // namespace gyre

#endif  // GYRE_ENGINE_MEMORY_LARGE_RANGES_H_
