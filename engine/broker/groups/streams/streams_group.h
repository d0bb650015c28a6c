// The membership of one group under the streams protocol of KIP-1071. The group is a consumer group
// whose work is the tasks of a topology, each active in one member and on standby in others.
//
//   the topics do not fit the topology      -> every target is empty        NotReady
//   members, topics or configs change       -> the group epoch rises        Assigning
//   the assignor runs                       -> the assignment epoch follows Reconciling
//   a member has given up what it loses     -> its member epoch follows     Stable, after the last
//
// The first member's topology stays until the group is deleted. A result may rest on uncommitted
// records.
//
// Threads: the shard's turn; CheckHeartbeat any.
// Owns: the topology and the members.  Borrows: the context and the id.
// Invariant: replaying the written records gives the same topology, members, epochs and tasks.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_GROUP_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_GROUP_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/epoch_group_base.h"
#include "engine/broker/groups/epochs/group_record.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/groups/streams/streams_member.h"
#include "engine/broker/groups/streams/streams_messages.h"
#include "engine/broker/groups/streams/streams_records.h"
#include "engine/broker/groups/streams/streams_state.h"
#include "engine/broker/groups/streams/task_set.h"
#include "engine/broker/groups/streams/topology/resolved_topology.h"
#include "engine/broker/metadata/group_configs.h"
#include "engine/broker/metadata/metadata_image.h"
#include "proto/streams_group_heartbeat.h"
#include "proto/wire/error_code.h"

namespace gyre {

class StreamsGroup : public EpochGroupBase<StreamsMember, StreamsState, StreamsRecords> {
 public:
  static constexpr GroupType kType = GroupType::kStreams;
  static constexpr int16_t kEpochRecordType = StreamsEpoch::kRecordType;
  // Of the sum over all tasks. Bounds the time of an assignment and the size of an answer.
  static constexpr int64_t kMaxInputPartitions = 250'000;

  StreamsGroup(GroupContext& context, absl::string_view id);

  // --- Members.

  // The checks that need no group. Passing them is the precondition of Heartbeat.
  static GroupVerdict CheckHeartbeat(const proto::StreamsGroupHeartbeatRequest& request);
  // A refused heartbeat writes nothing.
  StreamsHeartbeatResult Heartbeat(const proto::StreamsGroupHeartbeatRequest& request,
                                   const StreamsSender& sender);

  // --- Offsets. The claim's generation is the member epoch.

  ErrorCode AdmitCommit(const MemberClaim& claim, CommitKind kind) const;
  // A member with an older epoch may commit for the tasks that it has run since then. An error
  // refuses the whole request. Precondition: AdmitCommit has admitted the claim.
  ErrorCode AdmitCommitOf(const MemberClaim& claim, const Uuid& topic_id, int32_t partition) const;
  // An empty member id with a negative epoch is an administrator's.
  ErrorCode AdmitFetch(const MemberClaim& claim) const;

  // --- Time.

  // May be too early, since a heartbeat moves only the deadline of its member.
  int64_t next_deadline_ms() const {
    return std::min(members().next_deadline_ms(), initial_delay_end_ms_);
  }
  void OnDeadline();

  // --- Records.

  // Gives every restored member whole timeouts.
  void OnLoaded();
  // False for a new group whose first heartbeat was refused. Such a group needs no tombstones.
  bool is_stored() const {
    return stored_.epochs().has_group_record || stored_.topology() != nullptr || !empty();
  }
  // Ends the group in the log. The group must be destroyed next.
  void WriteTombstones();

  // --- Views.

  GroupState state() const;
  // The memory outside the object. Takes constant time.
  int64_t size_bytes() const { return stored_.size_bytes() + std::ssize(shutdown_request_); }
  GroupSubscription ReadSubscription() const;
  // As a group of consumers, which read the inputs of their active tasks.
  GroupDescription Describe() const;
  StreamsDescription DescribeStreams() const;

  // Ends the process if the members, the indexes and the deadlines contradict each other.
  void CheckInvariants() const;

 private:
  using Request = proto::StreamsGroupHeartbeatRequest;

  // The member for which a heartbeat speaks, and the records that the heartbeat asks for.
  struct Applicant {
    // Null for a new member. Has another id, or the same, when `takes_over`.
    StreamsMember* known = nullptr;
    bool takes_over = false;  // A static member's instance has started again.
    // Null: unchanged.
    std::optional<GroupRecord> topology;
    std::optional<GroupRecord> profile;
    int64_t added_bytes = 0;
    bool needs_new_epoch = false;
    bool has_new_endpoint = false;
  };
  struct Resolution {
    int64_t metadata_hash = 0;  // of the topics on which the result rests
    ResolvedTopology topology;
  };

  // streams_group_heartbeat.cc. The first three change nothing in the group.
  GroupVerdict Examine(const Request& request, const StreamsSender& sender,
                       const std::optional<TasksByRole>& owned, const MetadataImage& image,
                       Applicant& applicant);
  GroupVerdict ProposeTopology(const Request& request, Applicant& applicant);
  GroupVerdict ProposeProfile(const Request& request, const StreamsSender& sender,
                              Applicant& applicant);
  StreamsMember& Accept(absl::string_view member_id, const Applicant& applicant);
  void NotePositions(const std::optional<std::vector<Request::TaskOffset>>& reported,
                     std::vector<TaskPosition>& field);
  void NoteShutdownRequest(const Request& request);
  StreamsHeartbeatResult Leave(const Request& request);

  // streams_group_assignment.cc
  static ResolvedTopology ResolveWithinBounds(const StreamsTopology& topology,
                                              const MetadataImage& image);
  // Takes constant time while the topics stay the same. Precondition: the group has a topology.
  const ResolvedTopology& Resolve(const MetadataImage& image);
  void UpdateGroupEpoch(const MetadataImage& image);
  // Stores `facts` under a new epoch, if the trigger asks for one.
  void MaybeBeginEpoch(StreamsEpoch facts);
  // Returns the reason for which a needed assignment is put off, or nothing.
  absl::string_view MaybeAssign(const MetadataImage& image, int32_t interval_ms);
  // A target for each member. Null when the memory or a record has no room for them.
  std::optional<std::vector<TasksByRole>> ProposeTargets(const ResolvedTopology& topology);
  void Assign(const std::vector<TasksByRole>& targets);
  // True when the member's assigned tasks have changed.
  bool Reconcile(StreamsMember& member, const std::optional<TasksByRole>& owned);

  // streams_group_views.cc
  void TellStatus(const StreamsMember& member, const StreamsSender& sender,
                  absl::string_view why_delayed, const ResolvedTopology& topology,
                  StreamsHeartbeatResult& result) const;
  void TellEndpoints(const MetadataImage& image, StreamsHeartbeatResult& result) const;

  // streams_group.cc
  // Also brings values_ up to date.
  Image ReadMetadata();
  // Precondition: a new epoch has begun for the removal.
  void Remove(StreamsMember& member);
  void BeginEpochWithout(const StreamsMember& member, absl::string_view event);
  void RestartSession(StreamsMember& member);
  void NoteNewEndpoints() { endpoints_epoch_ = endpoints_epoch_ % INT32_MAX + 1; }

  std::optional<int64_t> values_offset_;  // of the image from which values_ comes
  StreamsGroupValues values_;
  std::optional<Resolution> resolution_;
  // The members that start together get their tasks in one assignment.
  int64_t initial_delay_end_ms_ = kNoDeadline;
  // Rises when an endpoint changes, or the tasks behind it. Kafka does not store this either.
  int32_t endpoints_epoch_ = 0;
  std::string shutdown_request_;  // the text of the status; empty unless a member has asked
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_GROUP_H_
