// A router with pooled links for one type of state, so that a warm processor accepts a
// connection without allocating.
//
// Threads: any; a lock, which is not held while a state is made or destroyed.
// Owns: the memory of the most links that ever existed at once.
#ifndef GYRE_ENGINE_NETWORK_PUSH_LINK_POOL_H_
#define GYRE_ENGINE_NETWORK_PUSH_LINK_POOL_H_

#include <algorithm>
#include <cstddef>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/push_router.h"

namespace gyre {

template <typename State>
class LinkPool final : public PushRouter {
 public:
  using PushRouter::PushRouter;

 private:
  using Link = LinkWith<State>;
  // Free cells are chained through their own memory; an ObjectPool costs a pointer more for each.
  union Cell {
    Cell* next_free;
    alignas(Link) std::byte bytes[sizeof(Link)];
  };
  // Every cell begins within the alignment, even the only cell of a huge state.
  static constexpr size_t kChunkCells =
      std::max<size_t>(1, (LinkChunk::kAlignment - alignof(Cell)) / sizeof(Cell));
  struct alignas(LinkChunk::kAlignment) Chunk {
    // Leaves the cells untouched, so that unused pages are not resident.
    explicit Chunk(PushRouter* router) : head{router} {}

    LinkChunk head;
    Cell cells[kChunkCells];
  };

  Cell* AcquireCell() {
    MutexLock lock(cells_mutex_);
    if (free_ != nullptr) return std::exchange(free_, free_->next_free);
    if (used_cells_ == kChunkCells) {
      chunks_.push_back(std::make_unique<Chunk>(this));
      used_cells_ = 0;
    }
    return &chunks_.back()->cells[used_cells_++];
  }
  ConnectionLink* NewLink() override { return new (AcquireCell()) Link; }
  void DeleteLink(ConnectionLink* link) override {
    auto* const typed = static_cast<Link*>(link);
    std::destroy_at(typed);
    MutexLock lock(cells_mutex_);
    free_ = new (typed) Cell{free_};
  }

  Mutex cells_mutex_;
  Cell* free_ ABSL_GUARDED_BY(cells_mutex_) = nullptr;
  std::vector<std::unique_ptr<Chunk>> chunks_ ABSL_GUARDED_BY(cells_mutex_);
  size_t used_cells_ ABSL_GUARDED_BY(cells_mutex_) = kChunkCells;  // of the last chunk
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_LINK_POOL_H_
