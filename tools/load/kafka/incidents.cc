#include "tools/load/kafka/incidents.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace gyre::load {

void Incidents::OnRefused(absl::string_view api, ErrorCode error, absl::string_view message) {
  constexpr size_t kMaxMessageBytes = 300;
  MutexLock lock(mutex_);
  messages_.try_emplace({api, error}, message.substr(0, kMaxMessageBytes));
}

void Incidents::OnThrottled(absl::string_view api, int32_t throttle_time_ms) {
  if (throttle_time_ms <= 0) return;
  MutexLock lock(mutex_);
  int32_t& longest_ms = longest_throttles_ms_[api];
  longest_ms = std::max(longest_ms, throttle_time_ms);
}

std::vector<std::string> Incidents::Notes() const {
  MutexLock lock(mutex_);
  std::vector<std::string> notes;
  notes.reserve(messages_.size() + longest_throttles_ms_.size());
  for (const auto& [refusal, message] : messages_) {
    notes.push_back(absl::StrCat("a broker answered a ", refusal.first, " with ",
                                 ErrorCodeName(refusal.second), message.empty() ? "" : ": ",
                                 absl::CHexEscape(message)));
  }
  for (const auto& [api, time_ms] : longest_throttles_ms_) {
    notes.push_back(absl::StrCat("a broker throttled a ", api, " for ", time_ms,
                                 " ms; see the quotas of the user and of the client id gyre_load"));
  }
  return notes;
}

}  // namespace gyre::load
