// A continuation that counts its references. The lane holds one from the post until the run has
// ended, or until the lane drops the continuation.
//
// Threads: PostOn any, but not again before Run has begun.
#ifndef GYRE_ENGINE_CONCURRENT_COUNTED_CONTINUATION_H_
#define GYRE_ENGINE_CONCURRENT_COUNTED_CONTINUATION_H_

#include "engine/base/ref_ptr.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/inline_lane.h"

namespace gyre {

class CountedContinuation : public RefCounted, private Continuation {
 protected:
  CountedContinuation() {
    run = [](Continuation* self) { TakeFromLane(self)->Run(); };
    drop = [](Continuation* self) { TakeFromLane(self); };
  }

  void PostOn(ContinuationLane& lane, InlineLane* preferred = nullptr) {
    AddReference();
    PostPreferringInline(preferred, lane, this);
  }

 private:
  static RefPtr<CountedContinuation> TakeFromLane(Continuation* self) {
    return RefPtr<CountedContinuation>::Adopt(static_cast<CountedContinuation*>(self));
  }

  virtual void Run() = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_COUNTED_CONTINUATION_H_
