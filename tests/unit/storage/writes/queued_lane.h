// A continuation lane that runs its work when the test says so.
#ifndef GYRE_TESTS_UNIT_STORAGE_WRITES_QUEUED_LANE_H_
#define GYRE_TESTS_UNIT_STORAGE_WRITES_QUEUED_LANE_H_

#include <deque>

#include "engine/concurrent/continuation.h"

namespace gyre {

class QueuedLane final : public ContinuationLane {
 public:
  void Post(Continuation* continuation) override { posted_.push_back(continuation); }
  bool idle() const { return posted_.empty(); }
  void RunAll() {
    while (!posted_.empty()) {
      Continuation* const next = posted_.front();
      posted_.pop_front();
      next->run(next);
    }
  }

 private:
  std::deque<Continuation*> posted_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_STORAGE_WRITES_QUEUED_LANE_H_
