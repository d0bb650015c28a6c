// The memory that some recurring work touches, as a flat list (decision 0094). The work itself
// follows pointers, and so meets one cache miss after the other. With the list, the misses overlap.
//
// Threads: one Recorder at a time. Any thread may read meanwhile.
// Borrows: nothing. The addresses are hints that nobody dereferences, so they may be stale.
#ifndef GYRE_ENGINE_BASE_WORKING_SET_H_
#define GYRE_ENGINE_BASE_WORKING_SET_H_

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "engine/base/limits.h"
#include "engine/base/round_up.h"

namespace gyre {

class WorkingSet {
 public:
  static constexpr size_t kMaxRanges = 16;
  static constexpr size_t kMaxRangeLines = kCacheLineBytes - 1;  // fits an address's low bits

  // Replaces the ranges of a set. Whatever exceeds the limits above is left out.
  class Recorder {
   public:
    explicit Recorder(WorkingSet& set) : set_(set) {}
    ~Recorder() { Put(0); }
    Recorder(const Recorder&) = delete;
    Recorder& operator=(const Recorder&) = delete;

    void Add(const void* start, size_t size_bytes) {
      if (start == nullptr || size_bytes == 0) return;
      const auto address = std::bit_cast<uintptr_t>(start);
      const size_t skipped_bytes = address % kCacheLineBytes;
      const size_t line_count =
          RoundUp(skipped_bytes + size_bytes, kCacheLineBytes) / kCacheLineBytes;
      Put(address - skipped_bytes + std::min(line_count, kMaxRangeLines));
    }
    template <typename T>
    void Add(const T* object) {
      Add(static_cast<const void*>(object), sizeof(T));
    }

   private:
    void Put(uintptr_t range) {
      if (count_ < kMaxRanges) set_.ranges_[count_++].store(range, std::memory_order_relaxed);
    }

    WorkingSet& set_;
    size_t count_ = 0;
  };

  // Calls `visit` with the address of each cache line.
  template <typename Visit>
  void ForEachLine(Visit visit) const {
    for (const std::atomic<uintptr_t>& each : ranges_) {
      const uintptr_t range = each.load(std::memory_order_relaxed);
      if (range == 0) return;
      const size_t line_count = range % kCacheLineBytes;
      for (size_t i = 0; i < line_count; ++i) {
        visit(std::bit_cast<const void*>(range - line_count + i * kCacheLineBytes));
      }
    }
  }

 private:
  // A range is the address of its first line plus its count of lines, and 0 ends the list.
  // Relaxed: a reader may see ranges of two recordings.
  std::array<std::atomic<uintptr_t>, kMaxRanges> ranges_ = {};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BASE_WORKING_SET_H_
