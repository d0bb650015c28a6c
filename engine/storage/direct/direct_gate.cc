#include "engine/storage/direct/direct_gate.h"

#include <algorithm>

namespace gyre {

void DirectGate::SetHandlerCount(int count) {
  MutexLock lock(mutex_);
  max_passes_ = static_cast<size_t>(std::max(count / 2, 1));
}

std::optional<DirectGate::Pass> DirectGate::TryEnter(int64_t size_bytes, bool has_reader) {
  const int64_t now_ns = clock_.NowNs();
  const auto is_overdue = [now_ns](int64_t due_ns) { return now_ns > due_ns; };
  MutexLock lock(mutex_);
  if (due_ns_.size() >= max_passes_ || now_ns < (has_reader ? opens_with_reader_ns_ : opens_ns_) ||
      std::any_of(due_ns_.begin(), due_ns_.end(), is_overdue)) {
    return std::nullopt;
  }
  due_ns_.push_back(now_ns + stall_ns_ * (1 + ((size_bytes - 1) >> 20)));
  return Pass{now_ns, due_ns_.back()};
}

void DirectGate::Leave(const Pass& pass) {
  const int64_t now_ns = clock_.NowNs();
  MutexLock lock(mutex_);
  due_ns_.erase(std::find(due_ns_.begin(), due_ns_.end(), pass.due_ns));
  if (now_ns <= pass.due_ns) return;
  ++stall_count_;
  const auto end_of_pause = [&](int64_t factor) {
    return now_ns + std::min((now_ns - pass.start_ns) * factor, kMaxPauseNs);
  };
  opens_ns_ = std::max(opens_ns_, end_of_pause(kPauseFactor));
  opens_with_reader_ns_ = std::max(opens_with_reader_ns_, end_of_pause(kPauseFactorWithReader));
}

int64_t DirectGate::stall_count() const {
  MutexLock lock(mutex_);
  return stall_count_;
}

}  // namespace gyre
