#include "engine/network/connect_attempts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace gyre {
namespace {

// Above most round trips, and well below the deadlines of the calls that wait for a connection.
constexpr int64_t kFirstTimeLimitNs = 250'000'000;
// Bounds the time for which each silent address hides one that has come back.
constexpr int64_t kMaxTimeLimitNs = 2'000'000'000;
// Not counting the failure that ends the connect.
constexpr size_t kMaxNamedRefusalCount = 4;

}  // namespace

ConnectAttempts::ConnectAttempts(std::shared_ptr<HostAddresses> host, int64_t connect_timeout_ns)
    : host_(std::move(host)),
      index_(host_->first_index()),
      time_limit_ns_(std::min(kFirstTimeLimitNs, connect_timeout_ns / 8)) {}

bool ConnectAttempts::TryNextAfterRefusal(const absl::Status& why) {
  const size_t address_count = host_->all().size();
  if (++refused_in_a_row_count_ == address_count) return false;
  if (ended_count_ < address_count && refusals_.size() < kMaxNamedRefusalCount) {
    refusals_.emplace_back(why.message());
  }
  Next();
  return true;
}

void ConnectAttempts::NextAfterSilence() {
  refused_in_a_row_count_ = 0;
  Next();
}

void ConnectAttempts::Next() {
  MarkFailed();
  index_ = host_->IndexAfter(index_);
  if (++ended_count_ % host_->all().size() == 0) {
    time_limit_ns_ = std::min(2 * time_limit_ns_, kMaxTimeLimitNs);
  }
}

absl::Status ConnectAttempts::WithRefusals(const absl::Status& why) const {
  std::string message;
  for (const std::string& refusal : refusals_) absl::StrAppend(&message, refusal, ", then ");
  return {why.code(), absl::StrCat(message, why.message())};
}

}  // namespace gyre
