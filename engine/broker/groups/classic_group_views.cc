// The group in other forms: its record in the log, its snapshot for a migration, its description
// and its subscription.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/limited_log.h"
#include "engine/broker/groups/classic_group.h"
#include "engine/broker/groups/group_records.h"
#include "engine/broker/groups/log_words.h"
#include "engine/broker/metadata/topic_name.h"
#include "proto/consumer_protocol_assignment.h"
#include "proto/group_metadata_record.h"
#include "proto/wire/array.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

MemberProfile ProfileOf(const proto::GroupMetadataValue::MemberMetadata& stored,
                        const std::string& protocol_name) {
  const int32_t session_timeout_ms = std::max(stored.session_timeout, 0);
  return {.instance_id = std::optional<std::string>(stored.group_instance_id),
          .client_id = std::string(stored.client_id),
          .client_host = std::string(stored.client_host),
          .session_timeout_ms = session_timeout_ms,
          .rebalance_timeout_ms =
              stored.rebalance_timeout < 0 ? session_timeout_ms : stored.rebalance_timeout,
          .protocols = {{protocol_name, std::string(stored.subscription)}}};
}

// False: the bytes are not the assignment of a consumer.
bool TryReadAssigned(absl::string_view bytes, std::vector<DescribedPartitions>& assigned) {
  if (bytes.empty()) return true;
  // Every version of an assignment begins with the fields of version 0.
  wire::Reader reader(bytes);
  proto::ConsumerProtocolAssignment assignment;
  if (reader.ReadInt16() < 0 || !assignment.Decode(reader, 0)) return false;
  for (auto& topic : assignment.assigned_partitions) {
    assigned.push_back(
        {.topic = std::string(topic.topic), .partitions = std::move(topic.partitions)});
  }
  return true;
}

}  // namespace

bool ClassicGroup::TryStore() {
  proto::GroupMetadataValue stored{.protocol_type = protocol_type_,
                                   .generation = generation_,
                                   .protocol = std::nullopt,
                                   .leader = std::nullopt,
                                   .current_state_timestamp = context_.host.wall_time_ms()};
  if (!members_.empty()) {
    stored.protocol = protocol_name_;
    stored.leader = members_.leader()->id;
  }
  for (const auto& [id, member] : members_) {
    stored.members.push_back({.member_id = id,
                              .group_instance_id = member.profile.instance_id,
                              .client_id = member.profile.client_id,
                              .client_host = member.profile.client_host,
                              .rebalance_timeout = member.profile.rebalance_timeout_ms,
                              .session_timeout = member.profile.session_timeout_ms,
                              .subscription = member.MetadataFor(protocol_name_),
                              .assignment = member.assignment});
  }
  const std::string key = EncodeGroupKey(id_);
  const std::string value = EncodeGroupValue(stored);
  if (key.size() + value.size() > context_.host.max_record_bytes()) {
    GYRE_LOG_EVERY(ERROR, 10) << "group " << QuotedForLog(id_)
                              << " cannot be stored: its members take " << key.size() + value.size()
                              << " bytes, and a record holds " << context_.host.max_record_bytes()
                              << "; raise max.message.bytes of " << kOffsetsTopicName;
    return false;
  }
  context_.host.Write(key, value);
  return true;
}

void ClassicGroup::RestoreMember(ClassicSnapshot::Member stored) {
  const bool is_repeated = members_.Find(stored.id) != nullptr ||
                           members_.FindInstance(stored.profile.instance_id) != nullptr;
  if (is_repeated || stored.id.empty() || stored.profile.protocols.empty()) return;
  assigned_bytes_ += std::ssize(stored.assignment);
  members_.Add(stored.id, std::move(stored.profile)).assignment = std::move(stored.assignment);
}

void ClassicGroup::Restore(const proto::GroupMetadataValue& value, bool ends_migration) {
  generation_ = value.generation;
  protocol_type_ = std::string(value.protocol_type);
  protocol_name_ = std::string(value.protocol.value_or(""));
  members_ = GroupMembers();
  assigned_bytes_ = 0;
  for (const auto& stored : value.members) {
    RestoreMember({std::string(stored.member_id), ProfileOf(stored, protocol_name_),
                   std::string(stored.assignment)});
  }
  if (const GroupMember* leader = members_.Find(value.leader.value_or("")))
    members_.SetLeader(*leader);
  SetState(members_.empty() ? GroupState::kEmpty : GroupState::kStable);
  state_time_ms_ = value.current_state_timestamp;
  must_rebalance_after_load_ = ends_migration && !members_.empty();
}

void ClassicGroup::OnLoaded() {
  for (auto& [id, member] : members_) RestartSession(member);
  if (members_.size() > static_cast<size_t>(context_.config.max_size)) {
    Rebalance(absl::StrCat("the group is larger than group_max_size=", context_.config.max_size));
  } else if (must_rebalance_after_load_) {
    Rebalance("its return to the classic protocol was not complete before the load");
  }
}

ClassicSnapshot ClassicGroup::Snapshot() const {
  ClassicSnapshot snapshot{generation_, protocol_name_};
  for (const auto& [id, member] : members_) {
    snapshot.members.push_back({id, member.profile, member.assignment});
  }
  return snapshot;
}

void ClassicGroup::Adopt(ClassicSnapshot snapshot) {
  generation_ = snapshot.generation;
  protocol_type_ = std::string(kConsumerProtocolType);
  for (ClassicSnapshot::Member& member : snapshot.members) RestoreMember(std::move(member));
  if (members_.empty()) return;
  protocol_name_ = members_.ElectProtocol();
  SetState(GroupState::kStable);
  TryStore();  // Without the record, the members join anew after a restart.
  for (auto& [id, member] : members_) RestartSession(member);
  Rebalance("its last member of the consumer protocol has gone, so it is a classic group again");
}

int64_t ClassicGroup::size_bytes() const {
  constexpr int64_t kPromisedIdBytes = 400;
  return static_cast<int64_t>(protocol_type_.capacity() + protocol_name_.capacity()) +
         members_.size_bytes() + assigned_bytes_ + kPromisedIdBytes * std::ssize(promised_ids_);
}

GroupSubscription ClassicGroup::ReadSubscription() const {
  if (state_ == GroupState::kEmpty) return {};
  if (!is_of_consumers()) return {.is_known = false};
  GroupSubscription subscription;
  std::vector<absl::string_view> topics;
  for (const auto& [id, member] : members_) {
    // Every version of a consumer's metadata begins with the version and the topics.
    wire::Reader reader(member.MetadataFor(protocol_name_));
    reader.ReadInt16();
    if (!wire::DecodeArray(reader, topics, /*flexible=*/false)) return {.is_known = false};
    subscription.topics.insert(topics.begin(), topics.end());
  }
  return subscription;
}

GroupDescription ClassicGroup::Describe() const {
  const bool is_stable = state_ == GroupState::kStable;
  GroupDescription group{.group_id = std::string(id_),
                         .state = state_,
                         .protocol_type = protocol_type_,
                         .protocol_name = is_stable ? protocol_name_ : "",
                         .state_time_ms = state_time_ms_};
  if (const GroupSubscription subscription = ReadSubscription(); subscription.is_known) {
    std::ranges::sort(
        group.subscribed_topics.emplace(subscription.topics.begin(), subscription.topics.end()));
    group.knows_assigned = is_stable;
  }
  for (const auto& [id, member] : members_) {
    const MemberProfile& profile = member.profile;
    group.members.push_back({id, profile.instance_id, profile.client_id, profile.client_host});
    MemberDescription& described = group.members.back();
    described.assignment = member.assignment;
    if (is_stable) described.metadata = std::string(member.MetadataFor(protocol_name_));
    if (group.knows_assigned) {
      group.knows_assigned = TryReadAssigned(member.assignment, described.assigned);
    }
    described.is_awaited =
        (state_ == GroupState::kPreparingRebalance && !member.waiting_join) ||
        (state_ == GroupState::kCompletingRebalance && &member == members_.leader());
    if (described.is_awaited)
      group.rebalance_time_left_ms = phase_deadline_ms_ - context_.host.now_ms();
  }
  return group;
}

}  // namespace gyre
