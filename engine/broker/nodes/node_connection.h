// The NodeLink of a NodeClient: a queue of calls, and the connection that carries them.
//
//   down -> connecting -> negotiating -> idle <-> calling
//     ^---------- any failure, or a new address ----'
//
// The connection logs its failures with their remedies, so a caller logs only the consequences.
//
// Threads: Call and Close any; the rest the client's thread.
// Borrows: the objects in Context. Only Call and Close may follow Shut.
// Invariant: in the state `calling` the first call has been sent, and no other call ever has.
#ifndef GYRE_ENGINE_BROKER_NODES_NODE_CONNECTION_H_
#define GYRE_ENGINE_BROKER_NODES_NODE_CONNECTION_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/nodes/node_mailbox.h"
#include "engine/broker/nodes/node_metrics.h"
#include "engine/client/client_options.h"
#include "engine/client/host_names.h"
#include "engine/network/connector.h"
#include "proto/api_versions.h"

namespace gyre {

class NodeConnection final : public NodeLink, public std::enable_shared_from_this<NodeConnection> {
 public:
  struct Context {
    std::shared_ptr<NodeMailbox> mailbox;
    Connector& connector;
    HostNames& names;
    const Clock& clock;
    NodeMetrics::Counts& counts;
    ClientOptions client;
  };

  NodeConnection(LinkOptions options, Context context);

  void Call(NodeCall call) override;
  void Close() override;

  // Connects, sends the next call, and ends the calls that are overdue.
  void Turn(int64_t now_ns);
  int64_t NextTurnNs() const;
  // Closes the connection, and drops every call.
  void Shut();
  bool is_shut() const { return state_ == State::kShut; }

  bool owns(ConnectionHandle connection) const { return is_open() && connection_ == connection; }
  void OnConnected();
  void OnFrame(absl::string_view payload);
  void OnClosed(const absl::Status& why);

  // Ends the process if the state and the calls disagree. Not within a callback.
  void CheckInvariants() const;

 private:
  enum class State : uint8_t { kDown, kConnecting, kNegotiating, kIdle, kCalling, kShut };
  struct Waiting {
    NodeCall call;
    int64_t deadline_ns = 0;
  };
  class SpareBuffer;

  absl::Status RejectAnswer(ApiKey api) override;

  bool is_open() const { return state_ != State::kDown && state_ != State::kShut; }
  void FollowAddress();
  void Connect(int64_t now_ns);
  void SendFirstCall();
  void Send(ApiKey api, int16_t version, std::string body);
  void OnVersions(absl::string_view body);
  void EndOverdueCalls(int64_t now_ns, bool looks_at_all);
  // Closes the connection, and fails the calls that depended on it.
  void Break(const absl::Status& why);
  void Disconnect();
  void FinishFirstCall(absl::StatusOr<NodeAnswer> result);
  void Finish(NodeCall call, absl::StatusOr<NodeAnswer> result);
  absl::Status Failure(absl::StatusCode code, absl::string_view what) const;
  absl::Status TimedOut(const NodeCall& call) const;
  void Report(const absl::Status& failure);

  const LinkOptions options_;
  const Context context_;
  const std::shared_ptr<SpareBuffer> spare_buffer_;
  std::atomic<bool> is_closed_{false};  // relaxed: the mailbox orders the rest

  State state_ = State::kDown;
  std::deque<Waiting> calls_;
  std::optional<NodeAddress> address_;
  ConnectionHandle connection_;
  std::vector<proto::ApiVersionsResponse::ApiVersion> peer_apis_;

  // Of the request that was sent last.
  ApiKey sent_api_ = ApiKey::kApiVersions;
  int16_t sent_version_ = 0;
  int32_t correlation_id_ = 0;

  int64_t negotiation_deadline_ns_ = 0;
  int64_t connect_at_ns_ = 0;
  int64_t pause_ns_ = 0;
  int64_t review_at_ns_ = 0;  // of the address, and of the deadlines behind the first
  absl::Status lookup_failure_;
  absl::Status rejection_;  // of the answer whose callback is running
  LogEvery failure_lines_{1};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_NODES_NODE_CONNECTION_H_
