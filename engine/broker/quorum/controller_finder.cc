#include "engine/broker/quorum/controller_finder.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "glog/logging.h"

namespace gyre {

ControllerFinder::ControllerFinder(const QuorumConfig& config, int32_t epoch)
    : config_(config),
      target_{config.controllers.front().host, config.controllers.front().port},
      epoch_(epoch),
      served_epoch_(epoch) {}

void ControllerFinder::Learn(int32_t node_id, absl::string_view host, int32_t port) {
  constexpr size_t kMaxHostBytes = 255;
  if (node_id < 0 || host.empty() || host.size() > kMaxHostBytes) return;
  if (port <= 0 || port > UINT16_MAX) return;
  if (learnt_.size() >= kMaxLearntAddresses && !learnt_.contains(node_id)) learnt_.clear();
  learnt_[node_id] = {std::string(host), static_cast<uint16_t>(port)};
}

std::vector<NodeAddress> ControllerFinder::Candidates() const {
  std::vector<NodeAddress> candidates;
  const auto add = [&](const NodeAddress& address) {
    if (!absl::c_linear_search(candidates, address)) candidates.push_back(address);
  };
  for (const ControllerEndpoint& each : config_.controllers) add({each.host, each.port});
  for (const auto& [id, address] : learnt_) add(address);
  return candidates;
}

std::optional<NodeAddress> ControllerFinder::AddressOf(int32_t node_id) const {
  for (const ControllerEndpoint& each : config_.controllers) {
    if (each.node_id == node_id) return NodeAddress{each.host, each.port};
  }
  const auto found = learnt_.find(node_id);
  if (found == learnt_.end()) return std::nullopt;
  return found->second;
}

bool ControllerFinder::IsLeftOut(const NodeAddress& address, int64_t now_ms) const {
  return now_ms < left_out_until_ms_ && address == left_out_;
}

void ControllerFinder::OnServed(int32_t leader_id) {
  served_epoch_ = epoch_;
  behind_count_ = 0;
  if (leader_id >= 0) leader_id_ = leader_id;
  leader_address_ = target_;
  const std::optional<NodeAddress> own = AddressOf(leader_id_);
  if (!own.has_value()) return;
  if (*own == target_) {
    working_own_address_ = target_;
  } else if (*own == working_own_address_ || *own != tried_own_address_) {
    target_ = tried_own_address_ = *own;
  }
}

bool ControllerFinder::OnRedirected(int32_t leader_id, int32_t epoch, int64_t now_ms) {
  const bool is_news = epoch > epoch_;
  if (is_news || leader_address_ == target_) leader_address_.reset();
  if (epoch < epoch_) {
    // An epoch that one node has claimed, and that no node knows, must not lock this broker out.
    if (++behind_count_ > candidate_count()) epoch_ = served_epoch_;
    MoveToNextCandidate(now_ms);
    return false;
  }
  behind_count_ = 0;
  epoch_ = epoch;
  if (!leader_address_.has_value()) leader_id_ = leader_id;
  if (leader_id < 0 || (!is_news && AddressOf(leader_id) == target_)) {
    MoveToNextCandidate(now_ms);
  } else if (!AddressOf(leader_id).has_value()) {
    // After news the target is asked again, because the target itself may be the leader.
    needs_addresses_ = !is_news;
  } else {
    if (is_news) left_out_until_ms_ = INT64_MIN;
    MoveToNamedLeader(now_ms);
  }
  return is_news;
}

void ControllerFinder::OnDescribed(int64_t now_ms) {
  needs_addresses_ = false;
  MoveToNamedLeader(now_ms);
}

void ControllerFinder::OnFailed(bool has_timed_out, int64_t now_ms) {
  needs_addresses_ = false;
  if (has_timed_out) {
    left_out_ = target_;
    left_out_until_ms_ = now_ms + config_.request_timeout_ms;
  }
  MoveToNextCandidate(now_ms);
}

void ControllerFinder::MoveToNamedLeader(int64_t now_ms) {
  const std::optional<NodeAddress> address = leader_id_ < 0 ? std::nullopt : AddressOf(leader_id_);
  if (!address.has_value() || IsLeftOut(*address, now_ms)) return MoveToNextCandidate(now_ms);
  target_ = *address;
}

void ControllerFinder::MoveToNextCandidate(int64_t now_ms) {
  const std::vector<NodeAddress> candidates = Candidates();
  for (size_t tried = 0; tried < candidates.size(); ++tried) {
    target_ = candidates[next_candidate_++ % candidates.size()];
    if (!IsLeftOut(target_, now_ms)) return;
  }
}

void ControllerFinder::CheckInvariants() const {
  CHECK_GE(epoch_, served_epoch_);
  CHECK_LE(learnt_.size(), kMaxLearntAddresses);
  CHECK(!target_.host.empty());
  if (leader_address_.has_value()) CHECK_EQ(epoch_, served_epoch_);
}

}  // namespace gyre
