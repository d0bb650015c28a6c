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

#include "absl/container/flat_hash_set.h"
#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "proto/wire/error_code.h"

namespace gyre {

// The protocol of a group: Kafka's first one, or that of KIP-848, of KIP-932 or of KIP-1071.
enum class GroupType : uint8_t { kClassic, kConsumer, kShare, kStreams };

// Indexed by GroupType.
inline constexpr std::array<absl::string_view, 4> kGroupTypeNames = {"classic", "consumer", "share",
                                                                     "streams"};

constexpr absl::string_view GroupTypeName(GroupType type) {
  return kGroupTypeNames[static_cast<size_t>(type)];
}

enum class GroupState : uint8_t {
  kEmpty,
  kPreparingRebalance,   // of classic groups only
  kCompletingRebalance,  // of classic groups only
  kStable,
  kDead,
  kAssigning,    // of consumer groups and streams groups
  kReconciling,  // of consumer groups and streams groups
  kNotReady,     // of streams groups only
};

// Indexed by GroupState.
inline constexpr std::array<absl::string_view, 8> kGroupStateNames = {
    "Empty", "PreparingRebalance", "CompletingRebalance", "Stable",
    "Dead",  "Assigning",          "Reconciling",         "NotReady"};

// The protocol type of consumers, under either protocol.
inline constexpr absl::string_view kConsumerProtocolType = "consumer";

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

enum class CommitKind : uint8_t {
  kPlain,
  kPlainBeforeVersion9,  // from a client that cannot know member epochs
  kTransactional,
};

// The topics that the members of a group read. Points into the group.
struct GroupSubscription {
  bool is_known = true;
  absl::flat_hash_set<absl::string_view> topics;

  bool MayInclude(absl::string_view topic) const { return !is_known || topics.contains(topic); }
};

struct DescribedPartitions {
  Uuid topic_id;  // zero in a classic group
  std::string topic;
  std::vector<int32_t> partitions;

  bool operator==(const DescribedPartitions&) const = default;
};

struct MemberDescription {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  // Includes the partitions that the member must still give up, and none of deleted topics in a
  // consumer group.
  std::vector<DescribedPartitions> assigned;
  // The rebalance cannot go on until this member joins, assigns or gives up partitions.
  bool is_awaited = false;
  GroupType type = GroupType::kClassic;  // a consumer group may have members of both types

  // Only in a classic group.
  std::string metadata;
  std::string assignment;

  // Only in a group with epochs.
  int32_t epoch = -1;
  std::optional<std::string> rack_id;
  std::vector<std::string> topic_names;
  std::optional<std::string> topic_regex;
  std::vector<DescribedPartitions> target;

  bool operator==(const MemberDescription&) const = default;
};

struct GroupDescription {
  std::string group_id;
  GroupState state = GroupState::kDead;
  std::string protocol_type;  // empty for a group that only stores offsets
  GroupType type = GroupType::kClassic;
  // ListGroups needs none of the following.

  std::string protocol_name;  // for consumers the assignor
  std::vector<MemberDescription> members;
  // Sorted, and with the matches of regular expressions. Null when the members are no consumers.
  std::optional<std::vector<std::string>> subscribed_topics;
  // False when `assigned` is unknown: a classic group rebalances, or its bytes are no consumer's.
  bool knows_assigned = false;
  int64_t state_time_ms = -1;  // the wall time of the last change of state; -1 when unknown
  // The time until the group gives up on an awaited member.
  int64_t rebalance_time_left_ms = 0;

  // Only in a group with epochs.
  int32_t group_epoch = -1;
  int32_t assignment_epoch = -1;

  bool operator==(const GroupDescription&) const = default;
};

// A group of consumers in the terms of the classic protocol, on its way from one type of group to
// the other.
struct ClassicSnapshot {
  struct Member {
    std::string id;
    MemberProfile profile;
    std::string assignment;  // a ConsumerProtocolAssignment behind its version; may be empty
  };

  int32_t generation = 0;
  std::string protocol_name;  // empty on the way to a classic group, which elects one
  std::vector<Member> members;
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
  struct Member {
    std::string member_id;
    std::optional<std::string> instance_id;
    std::string metadata;
  };

  ErrorCode error = ErrorCode::kNone;
  std::string member_id;
  int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol_name;
  std::string leader_id;
  bool skip_assignment = false;
  std::vector<Member> members;  // for the leader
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
