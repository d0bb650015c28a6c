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

#include "absl/base/thread_annotations.h"
#include "engine/base/object_pool.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/post_office.h"

namespace gyre {

template <typename State>
class LinkPool final : public PostOffice {
 public:
  using PostOffice::PostOffice;

 private:
  using Link = LinkWith<State>;
  struct Cell {
    alignas(Link) std::byte bytes[sizeof(Link)];
  };

  Cell* AcquireCell() {
    MutexLock lock(cells_mutex_);
    return cells_.Acquire();
  }
  ConnectionLink* NewLink() override { return new (AcquireCell()) Link; }
  void DeleteLink(ConnectionLink* link) override {
    auto* const typed = static_cast<Link*>(link);
    std::destroy_at(typed);
    MutexLock lock(cells_mutex_);
    cells_.Release(reinterpret_cast<Cell*>(typed));
  }

  Mutex cells_mutex_;
  ObjectPool<Cell, 128> cells_ ABSL_GUARDED_BY(cells_mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_LINK_POOL_H_
