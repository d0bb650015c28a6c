// Continuations that a thread runs between its other work, which must therefore not block. A
// processor has such a lane: the processor must wake for a delayed answer anyway, so a handler that
// only completes the answer is one wake-up too many.
//
// Threads: TryPost any; the rest the owner.
// Invariant: the owner runs every continuation that TryPost accepted.
#ifndef GYRE_ENGINE_CONCURRENT_INLINE_LANE_H_
#define GYRE_ENGINE_CONCURRENT_INLINE_LANE_H_

#include <functional>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mpsc_queue.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class InlineLane {
 public:
  // The lane starts closed. `wake_owner` is called after each post, or after a NotifyBatch.
  explicit InlineLane(std::function<void()> wake_owner) : wake_owner_(std::move(wake_owner)) {}

  // False while the lane is closed.
  bool TryPost(Continuation* continuation);

  void Open();
  // Also runs what was posted before.
  void Close();
  // Runs the continuations with blocking forbidden. Returns whether there were any.
  bool RunPosted(absl::FunctionRef<void()> before_each = [] {});
  bool empty() const { return queue_.Empty(); }

 private:
  const std::function<void()> wake_owner_;
  Mutex mutex_;
  bool is_open_ ABSL_GUARDED_BY(mutex_) = false;
  MpscQueue queue_;  // pushed under the lock, so that Close finds every post whole
};

// Posts to `handlers` if `inline_lane` is null or closed.
inline void PostPreferringInline(InlineLane* inline_lane, ContinuationLane& handlers,
                                 Continuation* continuation) {
  if (inline_lane == nullptr || !inline_lane->TryPost(continuation)) handlers.Post(continuation);
}

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_INLINE_LANE_H_
