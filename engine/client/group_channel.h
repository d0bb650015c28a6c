// Carries a GroupClient's requests to the group's coordinator. The channel finds the coordinator
// by asking the cluster's brokers in turn, and does so again after a lost connection or a
// retriable error.
//
// Threads: its connector's owner.
// Borrows: the member, the cluster and the host names.
#ifndef GYRE_ENGINE_CLIENT_GROUP_CHANNEL_H_
#define GYRE_ENGINE_CLIENT_GROUP_CHANNEL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "engine/client/channel.h"
#include "engine/client/cluster.h"
#include "engine/client/group_client.h"
#include "engine/client/host_names.h"
#include "engine/client/lost_connections.h"
#include "proto/find_coordinator.h"

namespace gyre {

// The cluster of a GroupChannel must have versions of these.
inline constexpr SpokenApi kGroupClientApis[] = {
    {ApiKey::kFindCoordinator, 0, 3, true}, {ApiKey::kJoinGroup, 1, 9, true},
    {ApiKey::kSyncGroup, 0, 4, true},       {ApiKey::kHeartbeat, 0, 4, true},
    {ApiKey::kLeaveGroup, 0, 5, true},      {ApiKey::kOffsetCommit, 2, 8, true},
    {ApiKey::kOffsetFetch, 2, 7, true},
};

class GroupChannel final : private ChannelEvents {
 public:
  // The channel's timeout must exceed the rebalance timeout, for which a JoinGroup may wait.
  using MakeChannel = std::function<std::unique_ptr<Channel>(const NamedAddress&, ChannelEvents&)>;

  // Precondition: `cluster` has a broker.
  GroupChannel(GroupClient& member, const Cluster& cluster, HostNames& hosts,
               MakeChannel make_channel)
      : member_(member), cluster_(cluster), hosts_(hosts), make_channel_(std::move(make_channel)) {}

  // Connects, and sends the request that is due.
  void Turn(int64_t now_ns);
  // Must be called before the connector is destroyed.
  void Disconnect();
  // Complete after Disconnect.
  const LostConnections& lost_connections() const { return lost_connections_; }

 private:
  bool OnResponse(Channel& channel, uint64_t tag, wire::Reader& reader) override;
  void OnBroken(Channel& channel, const absl::Status& why,
                const std::vector<uint64_t>& tags) override;

  void Send(std::monostate) {}
  template <typename Message>
  void Send(const Message& request);
  template <typename Response>
  bool Receive(wire::Reader& reader);
  template <typename Response>
  void Handle(const Response& response);
  void Handle(const proto::FindCoordinatorResponse& response);
  void ForgetCoordinator();
  const NamedAddress& NextBroker();

  GroupClient& member_;
  const Cluster& cluster_;
  HostNames& hosts_;
  const MakeChannel make_channel_;
  std::optional<NamedAddress> coordinator_;
  std::unique_ptr<Channel> channel_;  // to the coordinator, or to any broker while that is unknown
  bool (GroupChannel::*receive_)(wire::Reader&) = nullptr;  // reads the awaited response
  // A channel must not be destroyed inside its own event, so Turn replaces it.
  bool must_reconnect_ = false;
  int64_t paused_until_ns_ = 0;
  size_t look_up_count_ = 0;
  LostConnections lost_connections_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_GROUP_CHANNEL_H_
