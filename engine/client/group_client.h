// One member of a consumer group on one topic, in the classic protocol with eager rebalances. The
// member is a plain state machine: responses and time go in, one request at a time comes out.
// GroupChannel carries the requests.
//
//   outside → joining → syncing → fetching offsets → stable → revoking → joining or leaving
//
// As the leader, the member deals the partitions out in turn and starts with another member in
// each generation. That assignor has its own name, so other programs cannot join the group.
//
// Threads: one at a time.  Borrows: the receiver of events.
// Invariant: OnAssigned and OnRevoked alternate. After OnRevoked the member commits its positions
// before it joins again, unless the group has moved on without the member.
#ifndef GYRE_ENGINE_CLIENT_GROUP_CLIENT_H_
#define GYRE_ENGINE_CLIENT_GROUP_CLIENT_H_

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "proto/heartbeat.h"
#include "proto/join_group.h"
#include "proto/leave_group.h"
#include "proto/offset_commit.h"
#include "proto/offset_fetch.h"
#include "proto/sync_group.h"
#include "proto/wire/api_key.h"
#include "proto/wire/error_code.h"

namespace gyre {

using PartitionOffsets = std::map<int32_t, int64_t>;

struct GroupOptions {
  std::string group;
  std::string topic;
  int32_t partition_count = 0;
  int32_t session_timeout_ms = 10'000;  // also the rebalance timeout
  int64_t heartbeat_interval_ns = 100'000'000;
  int64_t commit_interval_ns = 1'000'000'000;
};

class GroupEvents {
 public:
  // The member now owns the partitions of `committed`. A negative offset means no commit so far.
  virtual void OnAssigned(int32_t generation, const PartitionOffsets& committed) = 0;
  // The member owns no partition any more.
  virtual void OnRevoked() = 0;
  // A commit that was sent may take effect even if OnCommitted never follows.
  virtual void OnCommitSent(const PartitionOffsets& offsets) = 0;
  virtual void OnCommitted(const PartitionOffsets& offsets) = 0;

 protected:
  ~GroupEvents() = default;
};

// Stores the offsets of `partitions` from an OffsetFetch response up to version 7. Returns the
// response's first error, or kUnknownServerError if a partition is missing.
ErrorCode ReadCommittedOffsets(const proto::OffsetFetchResponse& response,
                               const std::vector<int32_t>& partitions, PartitionOffsets& offsets);

class GroupClient {
 public:
  using AnyRequest = std::variant<std::monostate, proto::JoinGroupRequest, proto::SyncGroupRequest,
                                  proto::OffsetFetchRequest, proto::HeartbeatRequest,
                                  proto::OffsetCommitRequest, proto::LeaveGroupRequest>;

  GroupClient(GroupOptions options, GroupEvents& events);

  // Whether the member should be in the group; true at first.
  void set_wants_membership(bool wants) { wants_membership_ = wants; }
  // Notes that the records before `offset` were consumed. Precondition: the member owns
  // `partition`.
  void Advance(int32_t partition, int64_t offset) { uncommitted_[partition] = offset; }

  // The request that is due, if any; its strings point into the member. The caller reports the
  // outcome by OnResponse or OnConnectionLost before it asks again.
  AnyRequest NextRequest(int64_t now_ns);
  // Each returns the response's error. After a retriable error the caller pauses and looks the
  // coordinator up again.
  ErrorCode OnResponse(const proto::JoinGroupResponse& response);
  ErrorCode OnResponse(const proto::SyncGroupResponse& response);
  ErrorCode OnResponse(const proto::OffsetFetchResponse& response);
  ErrorCode OnResponse(const proto::HeartbeatResponse& response);
  ErrorCode OnResponse(const proto::OffsetCommitResponse& response);
  ErrorCode OnResponse(const proto::LeaveGroupResponse& response);
  void OnConnectionLost();
  // Acts on an error of any request about the group, and returns `error`.
  ErrorCode OnError(ApiKey api, ErrorCode error);

  const GroupOptions& options() const { return options_; }
  bool is_outside() const { return state_ == State::kOutside; }
  // Not OK after an error that no retry mends; the member then stays outside.
  const absl::Status& failure() const { return failure_; }

 private:
  enum class State : uint8_t {
    kOutside,
    kJoining,
    kSyncing,
    kFetchingOffsets,
    kStable,
    kRevoking,
    kLeaving
  };

  void MoveTo(State state);
  // Makes the transitions that need no response.
  void FollowWish();
  void Fail(const absl::Status& why);
  void Assign(const proto::JoinGroupResponse& response);
  AnyRequest NextWhileStable(int64_t now_ns);
  proto::JoinGroupRequest MakeJoin() const;
  proto::SyncGroupRequest MakeSync() const;
  proto::OffsetCommitRequest BeginCommit();

  const GroupOptions options_;
  const std::string subscription_;
  GroupEvents& events_;
  State state_ = State::kOutside;
  bool wants_membership_ = true;
  absl::Status failure_;
  std::string member_id_;
  int32_t generation_ = -1;
  std::map<std::string, std::string> assignments_;  // by member id; only the leader has any
  std::vector<int32_t> partitions_;
  PartitionOffsets uncommitted_;
  PartitionOffsets committing_;  // of the latest OffsetCommit
  int64_t heartbeat_at_ns_ = 0;
  int64_t commit_at_ns_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_GROUP_CLIENT_H_
