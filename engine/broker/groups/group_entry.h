// One group of a GroupTable: its offsets, and its membership, which is of one of four types. The
// offsets stay when the group changes its type.
//
//   classic  -> consumer    a member of KIP-848 joins
//   classic  -> streams     a member of KIP-1071 joins the empty group
//   consumer -> classic     a classic member joins the empty group, or only classic members remain
//   streams  -> classic     a classic member joins the empty group
//
// A share group neither replaces a group nor is replaced. A change writes the tombstones of the old
// type before the records of the new type.
//
// Threads: the shard's turn.
// Owns: the membership and the offsets.  Borrows: the context and the shard's index.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_ENTRY_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_ENTRY_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/classic_group.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/consumer/consumer_messages.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_counts.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/groups/group_offsets.h"
#include "engine/broker/groups/pending_offsets.h"
#include "engine/broker/groups/share/share_group.h"
#include "engine/broker/groups/streams/streams_group.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/group_metadata_record.h"
#include "proto/wire/reader.h"

namespace gyre {

// The types whose members follow epochs; ConsumerGroup describes the functions that they share.
template <typename Group>
concept FollowsEpochs = Group::kType != GroupType::kClassic;

template <typename Group>
concept TakesClassicMembers =
    Group::kType == GroupType::kClassic || Group::kType == GroupType::kConsumer;

class GroupEntry {
 public:
  // A new entry is an empty classic group without a record.
  GroupEntry(GroupContext& context, GroupsByProducer& index, absl::string_view id);
  GroupEntry(const GroupEntry&) = delete;
  GroupEntry& operator=(const GroupEntry&) = delete;
  ~GroupEntry();

  const std::string& id() const { return id_; }
  GroupOffsets& offsets() { return offsets_; }
  const GroupOffsets& offsets() const { return offsets_; }

  // Null when the group is of another type. AfterChange follows a change, here and below.
  template <typename Group>
  Group* As() const {
    const auto* held = std::get_if<std::unique_ptr<Group>>(&membership_);
    return held == nullptr ? nullptr : held->get();
  }
  // Calls `function` with the group of whichever type.
  template <typename Function>
  auto Visit(Function function) const {
    return VisitMembership(membership_, function);
  }
  // As Visit. False, without a call, for a type that takes no classic members.
  template <typename Function>
  bool TryVisitForClassicMember(Function function) const {
    return Visit([&]<typename Group>(Group& group) {
      if constexpr (TakesClassicMembers<Group>) function(group);
      return TakesClassicMembers<Group>;
    });
  }

  GroupType type() const { return static_cast<GroupType>(membership_.index()); }
  GroupState state() const;
  // Empty for a group that only stores offsets.
  absl::string_view protocol_type() const;
  GroupSubscription ReadSubscription() const;

  // --- Changes of the type.

  // Ends a group with epochs in the log, and begins a new classic group.
  void ReplaceByClassic();
  // Makes `call(Group&)` on a new group, which replaces the empty classic group if the call has
  // stored anything. `is_new`: the log has no record of the classic group.
  template <FollowsEpochs Group, typename Function>
  auto ReplaceEmptyClassic(bool is_new, Function call) {
    if (!is_new) WriteClassicTombstone();
    auto group = std::make_unique<Group>(context_, id_);
    auto result = call(*group);
    if (group->is_stored()) {
      membership_ = std::move(group);
    } else if (!protocol_type().empty()) {
      As<ClassicGroup>()->TryStore();  // The retention of the offsets depends on the record.
    }
    return result;
  }
  // Lets a member of KIP-848 join a classic group with members, which becomes a consumer group or
  // refuses.
  ConsumerHeartbeatResult Upgrade(const proto::ConsumerGroupHeartbeatRequest& request,
                                  const HeartbeatSender& sender);
  // Turns a consumer group with only classic members back, and counts the memory and the state.
  void AfterChange();

  // --- Records. The type of the latest record is the type of the group.

  // Null is a tombstone. See ClassicGroup::Restore.
  void ReplayClassic(const proto::GroupMetadataValue* value, bool ends_migration);
  // `key` stands behind the record type. False: the record is unreadable and has changed nothing.
  template <FollowsEpochs Group>
  bool TryReplay(int16_t type, wire::Reader& key, std::optional<absl::string_view> value);
  // True when the entry holds nothing that a new entry would not.
  bool is_blank() const;
  // Writes the tombstones that an earlier release left out. False: none was missing.
  bool MaybeEndReplacedGroups();
  // Ends the membership in the log. The entry must be destroyed next.
  void WriteTombstones();

  void CheckInvariants() const;

  int64_t scheduled_ms = kNoDeadline;  // the group's place among the table's deadlines

 private:
  // In the order of GroupType, and never null. On the heap, since most of a large table are groups
  // that only store offsets.
  using Membership = std::variant<std::unique_ptr<ClassicGroup>, std::unique_ptr<ConsumerGroup>,
                                  std::unique_ptr<ShareGroup>, std::unique_ptr<StreamsGroup>>;

  template <typename Function>
  static auto VisitMembership(const Membership& membership, Function function) {
    return std::visit([&](const auto& group) { return function(*group); }, membership);
  }

  // A replayed record of another type sets the present group aside.
  void ReplayChangeTo(Membership next);
  void WriteTombstonesOf(const Membership& membership);
  void WriteClassicTombstone();
  // The offsets count their own memory.
  int64_t size_bytes() const;
  void Recount();

  GroupContext& context_;
  const std::string id_;
  Membership membership_;
  // Only during a load, and at most one of a type. A release that did not know a type wrote over
  // such a group of Kafka and left its records, which would count again once compaction had removed
  // the others.
  std::vector<Membership> replaced_;
  GroupOffsets offsets_;
  int64_t counted_bytes_ = 0;
  GroupCounts::Count* counted_state_ = nullptr;
};

template <FollowsEpochs Group>
bool GroupEntry::TryReplay(int16_t type, wire::Reader& key,
                           std::optional<absl::string_view> value) {
  const auto is_of_type = [](const Membership& membership) {
    return std::holds_alternative<std::unique_ptr<Group>>(membership);
  };
  const bool ends_group = !value.has_value() && type == Group::kEpochRecordType;
  if (Group* present = As<Group>()) {
    if (!present->TryReplay(type, key, value)) return false;
    if (ends_group) membership_ = std::make_unique<ClassicGroup>(context_, id_);
  } else if (const auto old = std::ranges::find_if(replaced_, is_of_type); old != replaced_.end()) {
    if (!std::get<std::unique_ptr<Group>>(*old)->TryReplay(type, key, value)) return false;
    if (ends_group || value.has_value()) {
      Membership group = std::move(*old);
      replaced_.erase(old);
      if (!ends_group) ReplayChangeTo(std::move(group));
    }
  } else if (value.has_value()) {  // Compaction may have removed the records that a tombstone ends.
    auto group = std::make_unique<Group>(context_, id_);
    if (!group->TryReplay(type, key, value)) return false;
    ReplayChangeTo(std::move(group));
  }
  Recount();
  return true;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_ENTRY_H_
