// Encodes the records of one consumer group in `__consumer_offsets`, as Kafka 4.4 writes them.
//
//   3  the group epoch            5  a member's profile    8   a member's current assignment
//   6  the assignment epoch       7  a member's target     16  the matches of an expression
//
// Only Kafka 4.0 and earlier wrote record 4, the subscribed topics.
//
// Threads: any.
// Borrows: the group id.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_RECORDS_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/consumer/consumer_member.h"
#include "engine/broker/groups/epochs/group_record.h"
#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/groups/epochs/subscription_table.h"
#include "proto/consumer_group_member_metadata_record.h"

namespace gyre {

// A profile that borrows its strings, from a member or from a request.
using ProfileValue = proto::ConsumerGroupMemberMetadataValue;

// The profile of a member that has said nothing yet.
ProfileValue BlankProfileValue();
ProfileValue ValueOfProfile(const ConsumerProfile& profile);
ProfileValue::ClassicMemberMetadata ClassicMetadataOf(int32_t session_timeout_ms,
                                                      const std::vector<GroupProtocol>& protocols);

class ConsumerRecords {
 public:
  explicit ConsumerRecords(absl::string_view group_id) : group_id_(group_id) {}

  GroupRecord GroupEpoch(int32_t epoch, int64_t metadata_hash) const;
  GroupRecord AssignmentEpoch(int32_t epoch, int64_t wall_time_ms) const;
  GroupRecord Profile(absl::string_view member_id, const ProfileValue& profile) const;
  GroupRecord Target(absl::string_view member_id, const PartitionSet& target) const;
  GroupRecord Current(absl::string_view member_id, const CurrentAssignment& current) const;
  GroupRecord Matches(absl::string_view regex, const TopicNames& topics, int64_t image_offset,
                      int64_t wall_time_ms) const;

  // Kafka refuses to load tombstones in another order than that of these two.
  std::vector<GroupRecord> MemberTombstones(absl::string_view member_id) const;
  std::vector<GroupRecord> GroupTombstones(const std::vector<absl::string_view>& member_ids,
                                           const std::vector<absl::string_view>& regexes) const;
  GroupRecord MatchesTombstone(absl::string_view regex) const;

  // The most that any record of a member takes while the member has, or gives up, this target.
  size_t MaxAssignmentBytes(absl::string_view member_id, const PartitionSet& target) const;

 private:
  absl::string_view group_id_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_RECORDS_H_
