#include "engine/concurrent/inline_lane.h"

#include "engine/concurrent/blocking.h"
#include "engine/concurrent/notify_batch.h"

namespace gyre {

bool InlineLane::TryPost(Continuation* continuation) {
  {
    MutexLock lock(mutex_);
    if (!is_open_) return false;
    queue_.Push(continuation);
  }
  NotifyBatch::Wake(wake_owner_);
  return true;
}

void InlineLane::Open() {
  MutexLock lock(mutex_);
  is_open_ = true;
}

void InlineLane::Close() {
  {
    MutexLock lock(mutex_);
    is_open_ = false;
  }
  RunPosted();
}

bool InlineLane::RunPosted(absl::FunctionRef<void()> before_each) {
  if (empty()) return false;
  const BlockingScope scope(Blocking::kForbidden);
  while (MpscNode* node = queue_.Pop()) {
    auto* const continuation = static_cast<Continuation*>(node);
    before_each();
    continuation->run(continuation);
  }
  return true;
}

}  // namespace gyre
