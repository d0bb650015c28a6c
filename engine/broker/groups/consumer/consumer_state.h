// The part of a consumer group that its records describe. TryApply makes every change, for a
// running group and for a load alike, so the two cannot differ.
//
// Compaction may have removed any record that a later one replaces. A record therefore needs no
// earlier one: it adds its member if necessary, and a tombstone for something unknown does nothing.
//
// Threads: the shard's turn.
// Owns: the members and their subscriptions.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_STATE_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_STATE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "engine/broker/groups/consumer/consumer_member.h"
#include "engine/broker/groups/consumer/consumer_records.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/groups/epochs/subscription_table.h"
#include "engine/broker/groups/epochs/tally.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace proto {
struct ConsumerGroupCurrentMemberAssignmentValue;
struct ConsumerGroupTargetAssignmentMemberValue;
}  // namespace proto

class ConsumerState {
 public:
  // The memory of a partition in a target, in a current assignment and in the table of holders.
  static constexpr int64_t kPartitionBytes = 128;

  ConsumerState() = default;
  ConsumerState(const ConsumerState&) = delete;
  ConsumerState& operator=(const ConsumerState&) = delete;

  static bool IsRecordType(int16_t type);
  // `key` stands behind the record type. False: the record is unreadable and has changed nothing.
  bool TryApply(int16_t type, wire::Reader& key, std::optional<absl::string_view> value);

  // The caller may change only the timers.
  EpochGroup<ConsumerMember>& members() { return members_; }
  const EpochGroup<ConsumerMember>& members() const { return members_; }
  const GroupEpochs& epochs() const { return members_.epochs(); }
  const SubscriptionTable& subscriptions() const { return subscriptions_; }

  bool IsHeld(const GroupPartition& partition) const { return holder_counts_.contains(partition); }
  int64_t target_partition_count() const { return counts_.target_partitions; }
  // A partition counts in full from its target on, so that reconciliation needs no admission.
  int64_t counted_partition_count() const {
    return std::max<int64_t>(counts_.target_partitions, std::ssize(holder_counts_));
  }
  // The members that ask for each assignor.
  const Tally& assignor_votes() const { return counts_.assignor_votes; }
  size_t classic_member_count() const { return static_cast<size_t>(counts_.classic_members); }
  // The classic members that offer each protocol.
  const Tally& classic_protocols() const { return counts_.classic_protocols; }

  // Takes constant time.
  int64_t size_bytes() const;
  // The memory of a member, without its subscription and its partitions.
  static int64_t BytesOf(absl::string_view member_id, const ProfileValue& profile);

  // Ends the process if the counts and the tables do not match the members.
  void CheckInvariants() const;

 private:
  struct Counts {
    void AddProfile(const ConsumerMember& member, int64_t delta);
    bool operator==(const Counts&) const = default;

    Tally assignor_votes;
    Tally classic_protocols;
    int64_t classic_members = 0;
    int64_t member_bytes = 0;
    int64_t target_partitions = 0;
  };
  // A count passes 1 only while a partly compacted log is read, or after a classic leader has given
  // one partition to two members.
  using HolderCounts = absl::flat_hash_map<GroupPartition, int32_t>;

  // A null value is a tombstone.
  void ApplyProfile(absl::string_view member_id, const ProfileValue* value);
  void ApplyTarget(absl::string_view member_id,
                   const proto::ConsumerGroupTargetAssignmentMemberValue* value);
  void ApplyCurrent(absl::string_view member_id,
                    const proto::ConsumerGroupCurrentMemberAssignmentValue* value);

  ConsumerMember& FindOrAdd(absl::string_view member_id);
  static void CountHeld(const ConsumerMember& member, int32_t delta, HolderCounts& counts);

  EpochGroup<ConsumerMember> members_;
  SubscriptionTable subscriptions_;
  HolderCounts holder_counts_;
  Counts counts_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_STATE_H_
