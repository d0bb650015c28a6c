#include "engine/broker/controller/creation_attempts.h"

#include <algorithm>

namespace gyre {

bool CreationAttempts::TryBegin(absl::string_view topic, int64_t now_ms) {
  MutexLock lock(mutex_);
  auto found = attempts_.find(topic);
  if (found != attempts_.end() && now_ms - found->second.begin_ms < kRestMs) return false;
  if (found == attempts_.end() && attempts_.size() == kMaxTopics) {
    const auto oldest = std::ranges::min_element(
        attempts_, {}, [](const auto& entry) { return entry.second.begin_ms; });
    if (now_ms - oldest->second.begin_ms < kRestMs) return false;
    attempts_.erase(oldest);
  }
  attempts_[std::string(topic)].begin_ms = now_ms;
  return true;
}

void CreationAttempts::End(absl::string_view topic, absl::string_view failure) {
  // A refusal may quote a config's value of any length.
  constexpr size_t kMaxFailureBytes = 500;
  MutexLock lock(mutex_);
  const auto found = attempts_.find(topic);
  if (found != attempts_.end())
    found->second.failure = std::string(failure.substr(0, kMaxFailureBytes));
}

std::string CreationAttempts::LastFailure(absl::string_view topic) const {
  MutexLock lock(mutex_);
  const auto found = attempts_.find(topic);
  return found == attempts_.end() ? "" : found->second.failure;
}

}  // namespace gyre
