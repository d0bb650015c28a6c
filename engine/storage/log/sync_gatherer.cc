#include "engine/storage/log/sync_gatherer.h"

#include <utility>

namespace gyre {

SyncGatherer::SyncGatherer(Timer& timer, const Clock& clock, int64_t bound_ms)
    : timer_(timer), clock_(clock), bound_ns_(bound_ms * 1'000'000) {
  on_expire = [](TimerEntry* entry) { static_cast<SyncGatherer*>(entry)->SyncAll(); };
}

SyncGatherer::~SyncGatherer() { timer_.Cancel(this); }

void SyncGatherer::Add(std::weak_ptr<Flushable> log) {
  MutexLock lock(mutex_);
  if (logs_.empty()) timer_.Add(this, clock_.NowNs() + bound_ns_);
  logs_.push_back(std::move(log));
}

void SyncGatherer::SyncAll() {
  std::vector<std::weak_ptr<Flushable>> due;
  {
    MutexLock lock(mutex_);
    due.swap(logs_);
  }
  for (const std::weak_ptr<Flushable>& weak : due) {
    if (const std::shared_ptr<Flushable> log = weak.lock()) log->SyncGathered();
  }
}

}  // namespace gyre
