#include "engine/network/connect_attempts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace gyre {

ConnectAttempts::ConnectAttempts(std::shared_ptr<HostAddresses> host, uint16_t port,
                                 int64_t connect_timeout_ns)
    : host_(std::move(host)), port_(port) {
  // Above most round trips, and well below the deadlines of the calls that wait for a connection.
  constexpr int64_t kFirstTimeLimitNs = 250'000'000;
  const int64_t time_limit_ns = std::min(kFirstTimeLimitNs, connect_timeout_ns / 8);
  const size_t first_index = host_->first_index();
  for (size_t i = 0; i < host_->size(); ++i) {
    left_.push_back({(first_index + i) % host_->size(), time_limit_ns});
  }
}

void ConnectAttempts::OnRefused(const absl::Status& why) {
  OnUnanswered();
  absl::StrAppend(&refusals_, why.message(), ", then ");
  left_.erase(left_.begin());
}

void ConnectAttempts::OnSilent() {
  OnUnanswered();
  left_.front().time_limit_ns *= 2;
  std::ranges::rotate(left_, left_.begin() + 1);
}

absl::Status ConnectAttempts::WithRefusals(const absl::Status& why) const {
  return {why.code(), absl::StrCat(refusals_, why.message())};
}

}  // namespace gyre
