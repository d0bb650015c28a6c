// The members of a classic group, found by member id or by instance id, with their leader and the
// protocols that they have in common.
//
// Threads: the shard's turn.
// Invariant: the leader is a member, unless there are no members.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_MEMBERS_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_MEMBERS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/groups/group_messages.h"

namespace gyre {

struct GroupMember {
  // Empty for a protocol that the member does not offer.
  absl::string_view MetadataFor(absl::string_view protocol_name) const;
  bool is_static() const { return profile.instance_id.has_value(); }

  // Only GroupMembers changes these two.
  std::string id;
  MemberProfile profile;

  std::string assignment;
  int64_t deadline_ms = kNoDeadline;
  bool is_new = false;     // The member waits for its first generation.
  bool owes_sync = false;  // The member has not asked for this generation's assignment.
  JoinAnswer waiting_join;
  SyncAnswer waiting_sync;
};

class GroupMembers {
 public:
  // Pairs of id and member, by id. A member keeps its address until it is removed.
  auto begin() { return by_id_.begin(); }
  auto end() { return by_id_.end(); }
  auto begin() const { return by_id_.begin(); }
  auto end() const { return by_id_.end(); }
  size_t size() const { return by_id_.size(); }
  bool empty() const { return by_id_.empty(); }
  // The memory of all members, without their assignments.
  int64_t size_bytes() const { return size_bytes_; }
  static int64_t BytesOf(const MemberProfile& profile);

  // Null when there is no such member.
  GroupMember* Find(absl::string_view member_id);
  GroupMember* FindInstance(std::optional<absl::string_view> instance_id);

  // Precondition: no member has this id or this instance id.
  GroupMember& Add(const std::string& member_id, MemberProfile profile);
  // The member keeps its instance id.
  void Update(GroupMember& member, MemberProfile profile);
  void Rename(GroupMember& member, const std::string& member_id);
  void Remove(GroupMember& member);

  const GroupMember* leader() const { return leader_; }
  void SetLeader(const GroupMember& member) { leader_ = &member; }

  // The first of `protocols` that every member offers, or null.
  const GroupProtocol* FirstCommon(const std::vector<GroupProtocol>& protocols) const;
  // Each member votes for its first common protocol. The leader's order breaks a tie.
  std::string ElectProtocol() const;
  int64_t LongestRebalanceTimeoutMs() const;

  // Ends the process if the indexes, the counts or the leader do not match the members.
  void CheckInvariants() const;

 private:
  // Also counts the member's memory.
  void CountOffers(const GroupMember& member, int64_t delta);

  std::map<std::string, GroupMember, std::less<>> by_id_;
  std::map<std::string, GroupMember*, std::less<>> by_instance_id_;
  std::map<std::string, int64_t> offer_counts_;  // members, by protocol name
  const GroupMember* leader_ = nullptr;
  int64_t size_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_MEMBERS_H_
