// Holds back a thread's notifies while that thread makes several changes that belong together.
// Fewer sleepers then wake, with one system call, and they find all the changes.
//
// Threads: each thread has its own batch. Batches nest.
// Borrows: the event and the functions, until the batch ends.
#ifndef GYRE_ENGINE_CONCURRENT_NOTIFY_BATCH_H_
#define GYRE_ENGINE_CONCURRENT_NOTIFY_BATCH_H_

#include <cstdint>
#include <functional>

#include "absl/container/inlined_vector.h"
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
  // Calls `wake` in the same way. A batch calls each function once.
  static void Wake(const std::function<void()>& wake);

 private:
  NotifyBatch* const outer_;
  EventCount* event_ = nullptr;
  uint32_t count_ = 0;
  absl::InlinedVector<const std::function<void()>*, 16> wakes_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_NOTIFY_BATCH_H_
