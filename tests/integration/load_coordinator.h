// The group coordinator of LyingBroker. The coordinator takes every member for the only one, and
// can change offsets as it stores them.
//
// Threads: one at a time.
#ifndef GYRE_TESTS_INTEGRATION_LOAD_COORDINATOR_H_
#define GYRE_TESTS_INTEGRATION_LOAD_COORDINATOR_H_

#include <cstdint>
#include <map>

#include "proto/heartbeat.h"
#include "proto/join_group.h"
#include "proto/leave_group.h"
#include "proto/offset_commit.h"
#include "proto/offset_fetch.h"
#include "proto/sync_group.h"
#include "proto/wire/error_code.h"

namespace gyre::load {

class LyingCoordinator {
 public:
  struct Lies {
    int64_t offset_shift = 0;  // added to each committed offset
    ErrorCode commit_error = ErrorCode::kNone;
  };
  explicit LyingCoordinator(Lies lies) : lies_(lies) {}

  proto::JoinGroupResponse Answer(const proto::JoinGroupRequest&) const {
    return {.generation_id = generation_,
            .leader = "m",
            .member_id = "m",
            .members = {{.member_id = "m"}}};
  }
  static proto::SyncGroupResponse Answer(const proto::SyncGroupRequest& request) {
    return {.assignment = request.assignments.at(0).assignment};
  }
  static proto::HeartbeatResponse Answer(const proto::HeartbeatRequest&) { return {}; }
  proto::LeaveGroupResponse Answer(const proto::LeaveGroupRequest&) {
    ++generation_;
    return {};
  }
  proto::OffsetCommitResponse Answer(const proto::OffsetCommitRequest& request) {
    proto::OffsetCommitResponse response{.topics = {{.name = "gyre_load"}}};
    for (const auto& each : request.topics.at(0).partitions) {
      response.topics[0].partitions.push_back({each.partition_index, lies_.commit_error});
      if (lies_.commit_error != ErrorCode::kNone) continue;
      offsets_[each.partition_index] = each.committed_offset + lies_.offset_shift;
    }
    return response;
  }
  proto::OffsetFetchResponse Answer(const proto::OffsetFetchRequest& request) {
    proto::OffsetFetchResponse response{.topics = {{.name = "gyre_load"}}};
    if (!request.topics.has_value()) return response;
    for (const int32_t partition : request.topics->at(0).partition_indexes) {
      response.topics[0].partitions.push_back(
          {partition, offsets_.contains(partition) ? offsets_[partition] : -1});
    }
    return response;
  }

 private:
  const Lies lies_;
  int32_t generation_ = 1;
  std::map<int32_t, int64_t> offsets_;
};

}  // namespace gyre::load

#endif  // GYRE_TESTS_INTEGRATION_LOAD_COORDINATOR_H_
