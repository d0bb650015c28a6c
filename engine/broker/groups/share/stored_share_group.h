// The part of a share group that its records describe. TryApply makes every change.
//
// Compaction may have removed any record that a later one replaces. A record therefore needs no
// earlier one: it adds its member if necessary, and a tombstone for something unknown does nothing.
//
// Threads: the shard's turn.
// Owns: the members, their subscriptions and the list of topics.
#ifndef GYRE_ENGINE_BROKER_GROUPS_SHARE_STORED_SHARE_GROUP_H_
#define GYRE_ENGINE_BROKER_GROUPS_SHARE_STORED_SHARE_GROUP_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/groups/epochs/subscription_table.h"
#include "engine/broker/groups/share/share_records.h"
#include "engine/broker/groups/share/share_topics.h"
#include "proto/wire/reader.h"

namespace gyre {

// All that a member says about itself.
struct ShareProfile {
  ShareProfileValue ToValue() const;

  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  // Points into the group's SubscriptionTable. Never null in a member.
  const ConsumerSubscription* subscription = nullptr;
};

struct ShareMember : EpochMember {
  ShareProfile profile;
  PartitionSet assigned;
  PartitionSet target;
  bool has_target = false;  // False until the assignor has seen the member.
};

class StoredShareGroup {
 public:
  // The memory of a partition in a member's target and in its current assignment.
  static constexpr int64_t kPartitionBytes = 2 * sizeof(GroupPartition);

  StoredShareGroup() = default;
  StoredShareGroup(const StoredShareGroup&) = delete;
  StoredShareGroup& operator=(const StoredShareGroup&) = delete;

  static bool IsRecordType(int16_t type);
  // `key` stands behind the record type. False: the record is unreadable and has changed nothing.
  bool TryApply(int16_t type, wire::Reader& key, std::optional<absl::string_view> value);

  // The caller may change only the timers.
  EpochGroup<ShareMember>& members() { return members_; }
  const EpochGroup<ShareMember>& members() const { return members_; }
  const GroupEpochs& epochs() const { return members_.epochs(); }
  const SubscriptionTable& subscriptions() const { return subscriptions_; }
  const ShareTopics& topics() const { return topics_; }

  // A partition counts in full from its target on, so that a member takes it without admission.
  int64_t counted_partition_count() const { return std::max(counts_.targeted, counts_.assigned); }
  int64_t topics_bytes() const { return topics_bytes_; }
  // Takes constant time.
  int64_t size_bytes() const;
  // The memory of a member, without its subscription and its partitions.
  static int64_t BytesOf(absl::string_view member_id, const ShareProfileValue& profile);

  // Ends the process if the counts and the tables do not match the members.
  void CheckInvariants() const;

 private:
  struct Counts {
    void Add(const ShareMember& member, int64_t delta);
    bool operator==(const Counts&) const = default;

    int64_t member_bytes = 0;
    int64_t targeted = 0;
    int64_t assigned = 0;
  };

  // Calls `change(member)`, unless a tombstone names an unknown member.
  template <typename Function>
  void ChangeMember(absl::string_view member_id, bool is_tombstone, Function change);
  // A null value is a tombstone.
  void ApplyProfile(absl::string_view member_id, const ShareProfileValue* value);

  EpochGroup<ShareMember> members_;
  SubscriptionTable subscriptions_;
  ShareTopics topics_;
  int64_t topics_bytes_ = 0;
  Counts counts_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_SHARE_STORED_SHARE_GROUP_H_
