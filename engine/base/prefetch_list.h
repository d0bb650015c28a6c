// Prefetches the working sets of the objects that a loop visits, each set one step before its turn
// (decision 0094). Lines that arrive much earlier are lost again during the loop's system calls.
//
// Threads: one.
// Borrows: the sets, until the last Advance.
#ifndef GYRE_ENGINE_BASE_PREFETCH_LIST_H_
#define GYRE_ENGINE_BASE_PREFETCH_LIST_H_

#include <cstddef>

#include "absl/container/inlined_vector.h"
#include "engine/base/limits.h"
#include "engine/base/working_set.h"

namespace gyre {

class PrefetchList {
 public:
  // In the order of the visits.
  void Add(const WorkingSet& set) { sets_.push_back(&set); }

  // Call before each visit.
  void Advance() {
    Advance([](const void* line) { __builtin_prefetch(line); });
  }
  // The same with a function that gets the address of each cache line.
  template <typename Prefetch>
  void Advance(Prefetch prefetch) {
    // A lone object is likely to be that of the last loop, and so to be cached.
    if (sets_.size() == 1) return;
    if (next_ == 0) Step(prefetch);
    Step(prefetch);
  }

 private:
  template <typename Prefetch>
  void Step(Prefetch prefetch) {
    // A set is as cold as the memory that it lists.
    if (next_ + 1 < sets_.size()) {
      const char* const after = reinterpret_cast<const char*>(sets_[next_ + 1]);
      for (size_t at = 0; at < sizeof(WorkingSet); at += kCacheLineBytes) prefetch(after + at);
      prefetch(after + sizeof(WorkingSet) - 1);  // A set need not begin on a line.
    }
    if (next_ < sets_.size()) sets_[next_++]->ForEachLine(prefetch);
  }

  absl::InlinedVector<const WorkingSet*, 64> sets_;
  size_t next_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BASE_PREFETCH_LIST_H_
