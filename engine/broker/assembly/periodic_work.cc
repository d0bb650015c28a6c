#include "engine/broker/assembly/periodic_work.h"

#include <utility>

namespace gyre {

PeriodicWork::PeriodicWork(Timer& timer, ContinuationLane* lane, const Clock& clock,
                           int64_t interval_ms, std::function<void()> work)
    : timer_(timer), lane_(lane), clock_(clock), interval_ms_(interval_ms), work_(std::move(work)) {
  on_expire = [](TimerEntry* entry) {
    auto* const self = static_cast<PeriodicWork*>(entry);
    if (self->lane_ == nullptr) return self->Run();
    self->lane_->Post(self);
  };
  run = [](Continuation* continuation) { static_cast<PeriodicWork*>(continuation)->Run(); };
  Schedule();
}

PeriodicWork::~PeriodicWork() { timer_.Cancel(this); }

void PeriodicWork::Schedule() { timer_.Add(this, clock_.NowNs() + interval_ms_ * 1'000'000); }

void PeriodicWork::Run() {
  work_();
  Schedule();
}

}  // namespace gyre
