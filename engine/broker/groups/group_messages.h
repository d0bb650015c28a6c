// The questions and answers of groups that outlive a request's frame or a shard's turn. Unlike the
// protocol's messages, these own their strings and have no versions.
//
// Threads: values.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_MESSAGES_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_MESSAGES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "proto/wire/error_code.h"

namespace gyre {

enum class GroupState : uint8_t {
  kEmpty,
  kPreparingRebalance,
  kCompletingRebalance,
  kStable,
  kDead
};

// Indexed by GroupState.
inline constexpr std::array<absl::string_view, 5> kGroupStateNames = {
    "Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"};

constexpr absl::string_view GroupStateName(GroupState state) {
  return kGroupStateNames[static_cast<size_t>(state)];
}

// A way to share the work that a member offers: for a consumer, an assignor and a subscription.
struct GroupProtocol {
  std::string name;
  std::string metadata;

  bool operator==(const GroupProtocol&) const = default;
};

// All that a member says about itself when it joins.
struct MemberProfile {
  std::optional<std::string> instance_id;  // of a static member (KIP-345)
  std::string client_id;
  std::string client_host;
  int32_t session_timeout_ms = 0;
  int32_t rebalance_timeout_ms = 0;
  std::vector<GroupProtocol> protocols;  // the favourite first
};

// The member that a request claims to come from. Borrows its strings.
struct MemberClaim {
  absl::string_view member_id;
  std::optional<absl::string_view> instance_id;
  int32_t generation = -1;
};

struct MemberDescription {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  std::string metadata;
  std::string assignment;

  bool operator==(const MemberDescription&) const = default;
};

struct GroupDescription {
  std::string group_id;
  GroupState state = GroupState::kDead;
  std::string protocol_type;
  std::string protocol_name;
  std::vector<MemberDescription> members;

  bool operator==(const GroupDescription&) const = default;
};

struct JoinRequest {
  std::string member_id;  // empty: the client has no id yet
  std::string protocol_type;
  MemberProfile profile;
  std::string reason;                     // the client's own words, for the log
  bool knows_member_id_required = false;  // KIP-394
  bool can_skip_assignment = false;       // KIP-814
};

struct JoinResult {
  ErrorCode error = ErrorCode::kNone;
  std::string member_id;
  int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol_name;
  std::string leader_id;
  bool skip_assignment = false;
  std::vector<MemberDescription> members;  // for the leader: ids and metadata
};

struct SyncRequest {
  std::string member_id;
  std::optional<std::string> instance_id;
  int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol_name;
  std::map<std::string, std::string> assignments;  // from the leader, by member id
};

struct SyncResult {
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol_name;
  std::string assignment;
};

// Each runs exactly once, possibly minutes after the request.
using JoinAnswer = absl::AnyInvocable<void(JoinResult)>;
using SyncAnswer = absl::AnyInvocable<void(SyncResult)>;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_MESSAGES_H_
