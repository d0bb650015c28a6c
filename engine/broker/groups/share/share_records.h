// Encodes the records of one share group in `__consumer_offsets`, as Kafka 4.4 writes them.
//
//   11  the group epoch          10  a member's profile    14  a member's current assignment
//   12  the assignment epoch     13  a member's target     15  the topics with state
//
// Threads: any.
// Borrows: the group id.
#ifndef GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_RECORDS_H_
#define GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_RECORDS_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/group_record.h"
#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/groups/share/share_topics.h"
#include "proto/share_group_member_metadata_record.h"

namespace gyre {

// A profile that borrows its strings, from a member or from a request.
using ShareProfileValue = proto::ShareGroupMemberMetadataValue;

class ShareRecords {
 public:
  explicit ShareRecords(absl::string_view group_id) : group_id_(group_id) {}

  GroupRecord GroupEpoch(int32_t epoch, int64_t metadata_hash) const;
  GroupRecord AssignmentEpoch(int32_t epoch, int64_t wall_time_ms) const;
  GroupRecord Profile(absl::string_view member_id, const ShareProfileValue& profile) const;
  GroupRecord Target(absl::string_view member_id, const PartitionSet& target) const;
  GroupRecord Current(absl::string_view member_id, const MemberProgress& progress,
                      const PartitionSet& assigned) const;
  GroupRecord Topics(const ShareTopics& topics) const;

  // Kafka refuses to load tombstones in another order than that of these two.
  std::vector<GroupRecord> MemberTombstones(absl::string_view member_id) const;
  std::vector<GroupRecord> GroupTombstones(const std::vector<absl::string_view>& member_ids) const;

 private:
  absl::string_view group_id_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_RECORDS_H_
