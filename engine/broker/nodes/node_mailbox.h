// The tasks on their way to a NodeClient's thread. Links share the mailbox, since they may outlive
// the client.
//
// Threads: Post any; the rest the client's thread.
// Borrows: the ring, until Close.
#ifndef GYRE_ENGINE_BROKER_NODES_NODE_MAILBOX_H_
#define GYRE_ENGINE_BROKER_NODES_NODE_MAILBOX_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/concurrent/mutex.h"
#include "engine/uring/ring.h"

namespace gyre {

class NodeMailbox {
 public:
  struct Posted {
    int64_t due_ns = 0;  // 0: at once
    NodeThread::Task task;
  };

  explicit NodeMailbox(uring::Ring& ring) : ring_(&ring) {}

  // Destroys the task if the mailbox is closed.
  void Post(Posted posted) ABSL_LOCKS_EXCLUDED(mutex_) {
    MutexLock lock(mutex_);
    if (ring_ == nullptr) return;
    posted_.push_back(std::move(posted));
    if (std::exchange(is_parked_, false)) ring_->Wake();
  }

  // Precondition: `empty` is empty. Its memory holds the next tasks.
  void TakeAll(std::vector<Posted>& empty) ABSL_LOCKS_EXCLUDED(mutex_) {
    MutexLock lock(mutex_);
    posted_.swap(empty);
  }

  // False if tasks wait. Otherwise the next Post wakes the ring.
  bool TryPark() ABSL_LOCKS_EXCLUDED(mutex_) {
    MutexLock lock(mutex_);
    is_parked_ = posted_.empty();
    return is_parked_;
  }
  void Unpark() ABSL_LOCKS_EXCLUDED(mutex_) {
    MutexLock lock(mutex_);
    is_parked_ = false;
  }

  void Close() ABSL_LOCKS_EXCLUDED(mutex_) {
    std::vector<Posted> dropped;  // A task's destructor may post, so it runs after the lock.
    MutexLock lock(mutex_);
    ring_ = nullptr;
    posted_.swap(dropped);
  }

 private:
  Mutex mutex_;
  uring::Ring* ring_ ABSL_GUARDED_BY(mutex_);  // null once closed
  std::vector<Posted> posted_ ABSL_GUARDED_BY(mutex_);
  bool is_parked_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_NODES_NODE_MAILBOX_H_
