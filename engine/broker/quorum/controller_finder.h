// Decides which controller the observer asks next, and under which epoch. Every controller names
// the quorum's leader in its refusals, but only an answer with records proves that a node leads.
//
// Threads: one at a time. No clock, lock or I/O.
// Invariant: epoch() is never below the epoch of a leader that has served this broker.
#ifndef GYRE_ENGINE_BROKER_QUORUM_CONTROLLER_FINDER_H_
#define GYRE_ENGINE_BROKER_QUORUM_CONTROLLER_FINDER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/nodes/node_link.h"

namespace gyre {

class ControllerFinder {
 public:
  // The bound on the addresses that peers can add.
  static constexpr size_t kMaxLearntAddresses = 64;

  // `epoch` is that of the local copy's last batch. Precondition: `config` names a controller.
  ControllerFinder(const QuorumConfig& config, int32_t epoch);

  const NodeAddress& target() const { return target_; }
  int32_t epoch() const { return epoch_; }
  // The leader that has served this broker, until a node reports the end of its epoch. Null while
  // no leader is known. A leader that merely does not answer stays, since it may only be slow.
  const std::optional<NodeAddress>& leader_address() const { return leader_address_; }
  int32_t leader_id() const { return leader_address_.has_value() ? leader_id_ : -1; }
  // The target has named a leader whose address is unknown, and should describe the cluster.
  bool needs_addresses() const { return needs_addresses_; }
  size_t candidate_count() const { return Candidates().size(); }

  // Ignores an address that cannot be valid. Never changes the target.
  void Learn(int32_t node_id, absl::string_view host, int32_t port);
  // Makes room for a new set of voters.
  void ForgetLearntAddresses() { learnt_.clear(); }

  // The target has answered as the leader of epoch(). A bootstrap address may be shared by all
  // controllers, and would lead heartbeats astray, so the leader's own address is asked next. An
  // own address that has never worked is tried only once.
  void OnServed(int32_t leader_id);
  // The target has refused, and believes that `leader_id` (-1: nobody) leads `epoch`. True when the
  // epoch is news, so that the next request need not wait.
  bool OnRedirected(int32_t leader_id, int32_t epoch, int64_t now_ms);
  // The target has described the cluster, or has failed to.
  void OnDescribed(int64_t now_ms);
  // A target that `has_timed_out` is left out for a while: each further timeout would delay the
  // news of an election.
  void OnFailed(bool has_timed_out, int64_t now_ms);

  void CheckInvariants() const;

 private:
  std::vector<NodeAddress> Candidates() const;
  std::optional<NodeAddress> AddressOf(int32_t node_id) const;
  bool IsLeftOut(const NodeAddress& address, int64_t now_ms) const;
  void MoveToNamedLeader(int64_t now_ms);
  void MoveToNextCandidate(int64_t now_ms);

  const QuorumConfig& config_;
  std::map<int32_t, NodeAddress> learnt_;
  NodeAddress target_;
  size_t next_candidate_ = 1;
  int32_t epoch_;
  int32_t served_epoch_;
  size_t behind_count_ = 0;  // answers in a row from nodes whose epoch is below epoch_
  int32_t leader_id_ = -1;   // of epoch_, as last named
  std::optional<NodeAddress> leader_address_;
  NodeAddress tried_own_address_;
  NodeAddress working_own_address_;
  bool needs_addresses_ = false;
  NodeAddress left_out_;
  int64_t left_out_until_ms_ = INT64_MIN;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_CONTROLLER_FINDER_H_
