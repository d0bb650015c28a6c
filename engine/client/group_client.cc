#include "engine/client/group_client.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/client/consumer_protocol.h"

namespace gyre {

ErrorCode ReadCommittedOffsets(const proto::OffsetFetchResponse& response,
                               const std::vector<int32_t>& partitions, PartitionOffsets& offsets) {
  if (response.error_code != ErrorCode::kNone) return response.error_code;
  PartitionOffsets answered;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::kNone) return partition.error_code;
      answered[partition.partition_index] = partition.committed_offset;
    }
  }
  for (const int32_t partition : partitions) {
    if (!answered.contains(partition)) return ErrorCode::kUnknownServerError;
    offsets[partition] = answered[partition];
  }
  return ErrorCode::kNone;
}

GroupClient::GroupClient(GroupOptions options, GroupEvents& events)
    : options_(std::move(options)),
      subscription_(EncodeSubscription(options_.topic)),
      events_(events) {}

void GroupClient::MoveTo(State state) {
  if (state_ == State::kStable) events_.OnRevoked();
  // Positions are worthless in a later generation: another member may have read on.
  if (state != State::kRevoking) uncommitted_.clear();
  state_ = state;
}

void GroupClient::FollowWish() {
  if (state_ == State::kOutside && wants_membership_ && failure_.ok()) MoveTo(State::kJoining);
  if (state_ == State::kStable && !wants_membership_) MoveTo(State::kRevoking);
  if (state_ == State::kRevoking && uncommitted_.empty()) MoveTo(State::kJoining);
  if (state_ == State::kJoining && !wants_membership_) {
    MoveTo(member_id_.empty() ? State::kOutside : State::kLeaving);
  }
}

void GroupClient::Fail(const absl::Status& why) {
  failure_ = Annotate(why, absl::StrCat("group ", options_.group));
  MoveTo(State::kOutside);
}

// --- requests --------------------------------------------------------------------------

GroupClient::AnyRequest GroupClient::NextRequest(int64_t now_ns) {
  FollowWish();
  switch (state_) {
    case State::kOutside:
      break;
    case State::kJoining:
      return MakeJoin();
    case State::kSyncing:
      return MakeSync();
    case State::kFetchingOffsets: {
      proto::OffsetFetchRequest request{.group_id = options_.group};
      request.topics.emplace().push_back(
          {.name = options_.topic, .partition_indexes = partitions_});
      return request;
    }
    case State::kStable:
      return NextWhileStable(now_ns);
    case State::kRevoking:
      return BeginCommit();
    case State::kLeaving:
      return proto::LeaveGroupRequest{.group_id = options_.group,
                                      .member_id = member_id_,
                                      .members = {{.member_id = member_id_}}};
  }
  return {};
}

GroupClient::AnyRequest GroupClient::NextWhileStable(int64_t now_ns) {
  // The longer overdue goes first, so neither starves the other at a slow coordinator.
  if (!uncommitted_.empty() && now_ns >= commit_at_ns_ && commit_at_ns_ < heartbeat_at_ns_) {
    commit_at_ns_ = now_ns + options_.commit_interval_ns;
    return BeginCommit();
  }
  if (now_ns < heartbeat_at_ns_) return {};
  heartbeat_at_ns_ = now_ns + options_.heartbeat_interval_ns;
  return proto::HeartbeatRequest{
      .group_id = options_.group, .generation_id = generation_, .member_id = member_id_};
}

proto::JoinGroupRequest GroupClient::MakeJoin() const {
  return {.group_id = options_.group,
          .session_timeout_ms = options_.session_timeout_ms,
          .rebalance_timeout_ms = options_.session_timeout_ms,
          .member_id = member_id_,
          .protocol_type = "consumer",
          .protocols = {{.name = "gyre-rotating", .metadata = subscription_}}};
}

proto::SyncGroupRequest GroupClient::MakeSync() const {
  proto::SyncGroupRequest request{
      .group_id = options_.group, .generation_id = generation_, .member_id = member_id_};
  for (const auto& [member, bytes] : assignments_) {
    request.assignments.push_back({.member_id = member, .assignment = bytes});
  }
  return request;
}

proto::OffsetCommitRequest GroupClient::BeginCommit() {
  committing_ = uncommitted_;
  events_.OnCommitSent(committing_);
  proto::OffsetCommitRequest request{.group_id = options_.group,
                                     .generation_id_or_member_epoch = generation_,
                                     .member_id = member_id_,
                                     .topics = {{.name = options_.topic}}};
  for (const auto& [partition, offset] : committing_) {
    request.topics[0].partitions.push_back(
        {.partition_index = partition, .committed_offset = offset});
  }
  return request;
}

// --- responses -------------------------------------------------------------------------

void GroupClient::Assign(const proto::JoinGroupResponse& response) {
  assignments_.clear();
  for (const auto& member : response.members) assignments_.emplace(member.member_id, "");
  const size_t member_count = assignments_.size();
  auto turn = static_cast<size_t>(generation_);
  for (auto& [member, bytes] : assignments_) {
    std::vector<int32_t> partitions;
    for (size_t p = turn++ % member_count; p < static_cast<size_t>(options_.partition_count);
         p += member_count) {
      partitions.push_back(static_cast<int32_t>(p));
    }
    bytes = EncodeAssignment(options_.topic, partitions);
  }
}

ErrorCode GroupClient::OnResponse(const proto::JoinGroupResponse& response) {
  const ErrorCode error = response.error_code;
  if (error != ErrorCode::kNone && error != ErrorCode::kMemberIdRequired) {
    return OnError(ApiKey::kJoinGroup, error);
  }
  member_id_ = std::string(response.member_id);
  if (error == ErrorCode::kMemberIdRequired) return error;
  generation_ = response.generation_id;
  Assign(response);
  MoveTo(State::kSyncing);
  return ErrorCode::kNone;
}

ErrorCode GroupClient::OnResponse(const proto::SyncGroupResponse& response) {
  if (response.error_code != ErrorCode::kNone) {
    return OnError(ApiKey::kSyncGroup, response.error_code);
  }
  auto partitions = DecodeAssignment(response.assignment, options_.topic, options_.partition_count);
  if (partitions.ok()) {
    partitions_ = *std::move(partitions);
    MoveTo(State::kFetchingOffsets);
  } else {
    Fail(partitions.status());
  }
  return ErrorCode::kNone;
}

ErrorCode GroupClient::OnResponse(const proto::OffsetFetchResponse& response) {
  PartitionOffsets committed;
  const ErrorCode error = ReadCommittedOffsets(response, partitions_, committed);
  if (error != ErrorCode::kNone) return OnError(ApiKey::kOffsetFetch, error);
  MoveTo(State::kStable);
  events_.OnAssigned(generation_, committed);
  return ErrorCode::kNone;
}

ErrorCode GroupClient::OnResponse(const proto::HeartbeatResponse& response) {
  if (response.error_code == ErrorCode::kNone) return ErrorCode::kNone;
  return OnError(ApiKey::kHeartbeat, response.error_code);
}

ErrorCode GroupClient::OnResponse(const proto::OffsetCommitResponse& response) {
  PartitionOffsets committed;
  ErrorCode error = ErrorCode::kUnknownServerError;  // for a partition without an answer
  for (const auto& topic : response.topics) {
    for (const auto& answer : topic.partitions) {
      if (answer.error_code == ErrorCode::kNone) {
        committed.insert(committing_.extract(answer.partition_index));
      } else {
        error = answer.error_code;
      }
    }
  }
  for (const auto& [partition, offset] : committed) {
    if (uncommitted_[partition] == offset) uncommitted_.erase(partition);
  }
  if (!committed.empty()) events_.OnCommitted(committed);
  return committing_.empty() ? ErrorCode::kNone : OnError(ApiKey::kOffsetCommit, error);
}

ErrorCode GroupClient::OnResponse(const proto::LeaveGroupResponse& response) {
  if (IsRetriable(response.error_code)) return response.error_code;
  member_id_.clear();
  MoveTo(State::kOutside);
  return response.error_code;
}

void GroupClient::OnConnectionLost() {
  // A restarted coordinator does not know a generation that was never synced.
  if (state_ == State::kSyncing) MoveTo(State::kJoining);
}

ErrorCode GroupClient::OnError(ApiKey api, ErrorCode error) {
  if (error == ErrorCode::kRebalanceInProgress) {
    MoveTo(state_ == State::kStable ? State::kRevoking : State::kJoining);
  } else if (error == ErrorCode::kIllegalGeneration || error == ErrorCode::kUnknownMemberId) {
    if (error == ErrorCode::kUnknownMemberId) member_id_.clear();
    MoveTo(State::kJoining);
  } else if (IsRetriable(error)) {
    OnConnectionLost();
  } else {
    const bool is_shared = error == ErrorCode::kInconsistentGroupProtocol;
    Fail(absl::FailedPreconditionError(absl::StrCat(
        ApiKeyName(api), ": ", ErrorCodeName(error),
        is_shared ? "; another program uses this group, so choose another name" : "")));
  }
  return error;
}

}  // namespace gyre
