#include "engine/fs/sync_gate.h"

#include "glog/logging.h"

namespace gyre {

void SyncGate::Begin() {
  MutexLock lock(mutex_);
  ++waiting_count_;
  while (is_taken_) ended_.Wait(mutex_);
  --waiting_count_;
  is_taken_ = true;
}

bool SyncGate::TryBegin() {
  MutexLock lock(mutex_);
  // Group commit asks again at once: whoever waits would never get a turn.
  if (is_taken_ || waiting_count_ > 0) return false;
  is_taken_ = true;
  return true;
}

int SyncGate::End(int error) {
  MutexLock lock(mutex_);
  DCHECK(is_taken_) << "End without Begin";
  DCHECK_GE(error, 0) << "an errno, not a ring's negative result";
  is_taken_ = false;
  if (first_error_ == 0) first_error_ = error;
  if (waiting_count_ > 0) ended_.NotifyOne();
  return first_error_;
}

}  // namespace gyre
