// Encodes the records of one streams group in `__consumer_offsets`, as Kafka 4.4 writes them.
//
//   17  the group epoch         19  a member's profile    22  a member's current tasks
//   20  the assignment epoch    21  a member's target     23  the topology
//
// Threads: any.
// Borrows: the group id.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_RECORDS_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/epochs/group_record.h"
#include "engine/broker/groups/streams/streams_member.h"
#include "engine/broker/groups/streams/task_set.h"
#include "engine/broker/groups/streams/topology/topology.h"
#include "proto/streams_group_metadata_record.h"

namespace gyre {

// The group epoch, with the facts whose change begins the next one.
using StreamsEpoch = proto::StreamsGroupMetadataValue;

// The states of members count from 1 in record 22.
constexpr int8_t StoredStreamsState(MemberState state) {
  return static_cast<int8_t>(static_cast<int8_t>(state) + 1);
}

class StreamsRecords {
 public:
  explicit StreamsRecords(absl::string_view group_id) : group_id_(group_id) {}

  GroupRecord GroupEpoch(const StreamsEpoch& epoch) const;
  GroupRecord AssignmentEpoch(int32_t epoch, int64_t wall_time_ms) const;
  GroupRecord Topology(const StreamsTopology& topology) const;
  GroupRecord Profile(absl::string_view member_id, const StreamsProfile& profile) const;
  GroupRecord Target(absl::string_view member_id, const TasksByRole& target) const;
  GroupRecord Current(absl::string_view member_id, const CurrentTasks& current) const;

  // Kafka refuses to load tombstones in another order than that of these two.
  std::vector<GroupRecord> MemberTombstones(absl::string_view member_id) const;
  std::vector<GroupRecord> GroupTombstones(const std::vector<absl::string_view>& member_ids) const;

  // The most that any record of a member takes while the member has, or gives up, this target.
  size_t MaxAssignmentBytes(absl::string_view member_id, const TasksByRole& target) const;

 private:
  absl::string_view group_id_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_RECORDS_H_
