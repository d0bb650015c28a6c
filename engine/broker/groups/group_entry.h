// One group of a GroupTable: its offsets, and its members under one of the two protocols. The
// offsets stay when the group changes its type.
//
//   classic  -> consumer    a member of KIP-848 joins
//   consumer -> classic     a classic member joins the empty group, or only classic members remain
//
// A change writes the tombstones of the old type before the records of the new type.
//
// Threads: the shard's turn.
// Owns: the membership and the offsets.  Borrows: the context and the shard's index.
// Invariant: exactly one of classic() and consumer() is not null.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_ENTRY_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_ENTRY_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/classic_group.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/consumer/consumer_messages.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_counts.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/groups/group_offsets.h"
#include "engine/broker/groups/pending_offsets.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/group_metadata_record.h"
#include "proto/wire/reader.h"

namespace gyre {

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
  ClassicGroup* classic() const { return classic_.get(); }
  ConsumerGroup* consumer() const { return consumer_.get(); }

  // Calls `function` with the ClassicGroup or the ConsumerGroup. AfterChange follows a change.
  template <typename Function>
  auto Visit(Function function) {
    return consumer_ != nullptr ? function(*consumer_) : function(*classic_);
  }
  template <typename Function>
  auto Visit(Function function) const {
    return const_cast<GroupEntry*>(this)->Visit([&](const auto& group) { return function(group); });
  }

  GroupType type() const {
    return consumer_ != nullptr ? GroupType::kConsumer : GroupType::kClassic;
  }
  GroupState state() const;
  // Empty for a group that only stores offsets.
  absl::string_view protocol_type() const;
  GroupSubscription ReadSubscription() const;

  // --- Changes of the type.

  // Turns a consumer group without members into a new classic group.
  void ReplaceByClassic();
  // Lets a member of KIP-848 join a classic group, which becomes a consumer group or refuses.
  // `is_new`: the log has no record of the group.
  ConsumerHeartbeatResult Upgrade(const proto::ConsumerGroupHeartbeatRequest& request,
                                  const HeartbeatSender& sender, bool is_new);
  // Turns a consumer group with only classic members back, and counts the memory and the state.
  void AfterChange();

  // --- Records. The type of the latest record is the type of the group.

  // Null is a tombstone. See ClassicGroup::Restore.
  void ReplayClassic(const proto::GroupMetadataValue* value, bool ends_migration);
  // `key` stands behind the record type. False: the record is unreadable and has changed nothing.
  bool TryReplayConsumer(int16_t type, wire::Reader& key, std::optional<absl::string_view> value);
  // True when the entry holds nothing that a new entry would not.
  bool is_blank() const;
  // Writes the tombstones that an earlier release left out. False: none was missing.
  bool MaybeEndStaleConsumerGroup();
  // Leaves only the offsets, and writes nothing.
  void ForgetMembership();
  // Ends the membership in the log. The entry must be destroyed next.
  void WriteTombstones();

  void CheckInvariants() const;

  int64_t scheduled_ms = kNoDeadline;  // the group's place among the table's deadlines

 private:
  ConsumerHeartbeatResult UpgradeEmpty(const proto::ConsumerGroupHeartbeatRequest& request,
                                       const HeartbeatSender& sender, bool is_new);
  void BecomeClassic();
  void WriteClassicTombstone();
  // The offsets count their own memory.
  int64_t size_bytes() const;
  void Recount();

  GroupContext& context_;
  const std::string id_;
  std::unique_ptr<ClassicGroup> classic_;
  // On the heap, since most of a large table are groups that only store offsets.
  std::unique_ptr<ConsumerGroup> consumer_;
  // Only during a load. Releases without KIP-848 wrote classic records over a consumer group of
  // Kafka and left its records, which would count again once compaction had removed the others.
  std::unique_ptr<ConsumerGroup> stale_consumer_;
  GroupOffsets offsets_;
  int64_t counted_bytes_ = 0;
  GroupCounts::Count* counted_state_ = nullptr;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_ENTRY_H_
