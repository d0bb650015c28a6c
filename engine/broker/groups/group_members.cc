#include "engine/broker/groups/group_members.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "glog/logging.h"

namespace gyre {

absl::string_view GroupMember::MetadataFor(absl::string_view protocol_name) const {
  for (const GroupProtocol& protocol : profile.protocols) {
    if (protocol.name == protocol_name) return protocol.metadata;
  }
  return "";
}

GroupMember* GroupMembers::Find(absl::string_view member_id) {
  const auto found = by_id_.find(member_id);
  return found == by_id_.end() ? nullptr : &found->second;
}

GroupMember* GroupMembers::FindInstance(std::optional<absl::string_view> instance_id) {
  if (!instance_id.has_value()) return nullptr;
  const auto found = by_instance_id_.find(*instance_id);
  return found == by_instance_id_.end() ? nullptr : found->second;
}

GroupMember& GroupMembers::Add(const std::string& member_id, MemberProfile profile) {
  DCHECK(Find(member_id) == nullptr && FindInstance(profile.instance_id) == nullptr);
  GroupMember& member = by_id_[member_id];
  if (profile.instance_id.has_value()) by_instance_id_[*profile.instance_id] = &member;
  member.id = member_id;
  member.profile = std::move(profile);
  CountOffers(member, 1);
  if (leader_ == nullptr) leader_ = &member;
  return member;
}

void GroupMembers::Update(GroupMember& member, MemberProfile profile) {
  CountOffers(member, -1);
  profile.instance_id = member.profile.instance_id;
  // An assignment would keep the capacity of a longer client id.
  std::string().swap(member.profile.client_id);
  member.profile = std::move(profile);
  CountOffers(member, 1);
}

void GroupMembers::Rename(GroupMember& member, const std::string& member_id) {
  DCHECK(Find(member_id) == nullptr);
  auto node = by_id_.extract(member.id);
  node.key() = member_id;
  by_id_.insert(std::move(node));
  member.id = member_id;
}

void GroupMembers::Remove(GroupMember& member) {
  CountOffers(member, -1);
  const std::optional<std::string>& instance_id = member.profile.instance_id;
  if (instance_id.has_value()) by_instance_id_.erase(*instance_id);
  const bool was_leader = leader_ == &member;
  by_id_.erase(by_id_.find(member.id));
  if (was_leader) leader_ = empty() ? nullptr : &begin()->second;
}

int64_t GroupMembers::BytesOf(const MemberProfile& profile) {
  // The fixed part covers the nodes of the maps, both copies of the id and a waiting request.
  size_t bytes = 2048 + profile.client_id.size() + profile.client_host.size();
  if (profile.instance_id.has_value()) bytes += 2 * profile.instance_id->size();
  for (const GroupProtocol& protocol : profile.protocols) {
    bytes += 192 + 2 * protocol.name.size() + protocol.metadata.size();
  }
  return static_cast<int64_t>(bytes);
}

void GroupMembers::CountOffers(const GroupMember& member, int64_t delta) {
  size_bytes_ += delta * BytesOf(member.profile);
  absl::flat_hash_set<absl::string_view> counted;
  for (const GroupProtocol& protocol : member.profile.protocols) {
    if (!counted.insert(protocol.name).second) continue;
    int64_t& count = offer_counts_[protocol.name];
    count += delta;
    if (count == 0) offer_counts_.erase(protocol.name);
  }
}

const GroupProtocol* GroupMembers::FirstCommon(const std::vector<GroupProtocol>& protocols) const {
  for (const GroupProtocol& protocol : protocols) {
    const auto found = offer_counts_.find(protocol.name);
    const int64_t count = found == offer_counts_.end() ? 0 : found->second;
    if (count == static_cast<int64_t>(size())) return &protocol;
  }
  return nullptr;
}

std::string GroupMembers::ElectProtocol() const {
  if (leader_ == nullptr) return "";
  std::map<absl::string_view, int64_t> votes;
  for (const auto& [id, member] : by_id_) {
    if (const GroupProtocol* choice = FirstCommon(member.profile.protocols)) ++votes[choice->name];
  }
  const auto votes_for = [&](const GroupProtocol& protocol) { return votes[protocol.name]; };
  return std::ranges::max_element(leader_->profile.protocols, {}, votes_for)->name;
}

int64_t GroupMembers::LongestRebalanceTimeoutMs() const {
  int32_t longest_ms = 0;
  for (const auto& [id, member] : by_id_) {
    longest_ms = std::max(longest_ms, member.profile.rebalance_timeout_ms);
  }
  return longest_ms;
}

void GroupMembers::CheckInvariants() const {
  size_t static_count = 0;
  int64_t bytes = 0;
  bool has_leader = false;
  std::map<std::string, int64_t> offer_counts;
  for (const auto& [id, member] : by_id_) {
    CHECK_EQ(id, member.id);
    if (const std::optional<std::string>& instance_id = member.profile.instance_id) {
      const auto found = by_instance_id_.find(*instance_id);
      CHECK(found != by_instance_id_.end() && found->second == &member) << id;
      ++static_count;
    }
    bytes += BytesOf(member.profile);
    has_leader |= leader_ == &member;
    absl::flat_hash_set<absl::string_view> counted;
    for (const GroupProtocol& protocol : member.profile.protocols) {
      if (counted.insert(protocol.name).second) ++offer_counts[protocol.name];
    }
  }
  CHECK_EQ(static_count, by_instance_id_.size());
  CHECK_EQ(bytes, size_bytes_);
  CHECK(offer_counts == offer_counts_);
  CHECK(empty() ? leader_ == nullptr : has_leader);
  CHECK(leader_ == nullptr || FirstCommon(leader_->profile.protocols) != nullptr);
}

}  // namespace gyre
