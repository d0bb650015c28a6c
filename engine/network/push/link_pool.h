// A post office with pooled links for one type of state, so that a warm processor accepts a
// connection without allocating.
//
// Threads: any; a lock, which is not held while a state is made or destroyed.
// Owns: the memory of the most links that ever existed at once.
#ifndef GYRE_ENGINE_NETWORK_PUSH_LINK_POOL_H_
#define GYRE_ENGINE_NETWORK_PUSH_LINK_POOL_H_

#include <cstddef>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/post_office.h"

namespace gyre {

template <typename State>
class LinkPool final : public PostOffice {
 public:
  using PostOffice::PostOffice;

 private:
  static constexpr size_t kChunkCells = 128;
  using Link = LinkWith<State>;
  // Free cells are chained through their own memory; an ObjectPool costs a pointer more for each.
  union Cell {
    Cell* next_free;
    alignas(Link) std::byte bytes[sizeof(Link)];
  };

  Cell* AcquireCell() {
    MutexLock lock(cells_mutex_);
    if (free_ == nullptr) {
      chunks_.push_back(std::make_unique<Cell[]>(kChunkCells));
      for (size_t i = kChunkCells; i > 0; --i) Free(&chunks_.back()[i - 1]);
    }
    return std::exchange(free_, free_->next_free);
  }
  void Free(void* memory) ABSL_EXCLUSIVE_LOCKS_REQUIRED(cells_mutex_) {
    free_ = new (memory) Cell{free_};
  }
  ConnectionLink* NewLink() override { return new (AcquireCell()) Link; }
  void DeleteLink(ConnectionLink* link) override {
    auto* const typed = static_cast<Link*>(link);
    std::destroy_at(typed);
    MutexLock lock(cells_mutex_);
    Free(typed);
  }

  Mutex cells_mutex_;
  Cell* free_ ABSL_GUARDED_BY(cells_mutex_) = nullptr;
  std::vector<std::unique_ptr<Cell[]>> chunks_ ABSL_GUARDED_BY(cells_mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_LINK_POOL_H_
