// Holds back a thread's notifies while that thread makes several changes that belong together.
// Fewer sleepers then wake, with one system call, and they find all the changes.
//
// Threads: each thread has its own batch. Batches nest.
// Borrows: the event, until the batch ends.
#ifndef GYRE_ENGINE_CONCURRENT_NOTIFY_BATCH_H_
#define GYRE_ENGINE_CONCURRENT_NOTIFY_BATCH_H_

#include <cstdint>

#include "engine/concurrent/event_count.h"

namespace gyre {

class NotifyBatch {
 public:
  NotifyBatch();
  ~NotifyBatch();
  NotifyBatch(const NotifyBatch&) = delete;
  NotifyBatch& operator=(const NotifyBatch&) = delete;

  // EventCount::NotifyOne, at the end of this thread's batch if there is one. A batch holds back
  // the notifies of the first event that it meets.
  static void NotifyOne(EventCount& event);

 private:
  NotifyBatch* const outer_;
  EventCount* event_ = nullptr;
  uint32_t count_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_NOTIFY_BATCH_H_
