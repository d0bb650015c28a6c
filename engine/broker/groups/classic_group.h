// The membership of one group under Kafka's classic protocol. The group gathers its members into
// a generation, lets the leader among them divide the work, and hands each member its share.
//
//   Empty -> PreparingRebalance -> CompletingRebalance -> Stable
//            members send Join     the leader sends Sync
//
// A member that comes, goes or changes leads back to PreparingRebalance. The group writes its
// record only when it is Empty or Stable, so a restart resumes the last complete generation.
//
// Threads: the shard's turn.
// Owns: the members and their waiting requests.  Borrows: the context and the id.
// Invariant: Joins wait only in PreparingRebalance, Syncs only in CompletingRebalance.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CLASSIC_GROUP_H_
#define GYRE_ENGINE_BROKER_GROUPS_CLASSIC_GROUP_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_members.h"
#include "engine/broker/groups/group_messages.h"
#include "proto/group_metadata_record.h"
#include "proto/leave_group.h"
#include "proto/wire/error_code.h"

namespace gyre {

class ClassicGroup {
 public:
  static constexpr GroupType kType = GroupType::kClassic;

  ClassicGroup(GroupContext& context, absl::string_view id) : context_(context), id_(id) {}
  ClassicGroup(const ClassicGroup&) = delete;
  ClassicGroup& operator=(const ClassicGroup&) = delete;

  // --- Requests. An answer that shows a generation waits until earlier records are committed.

  // The checks of a Join that need no group. Passing them is the precondition of Join.
  static ErrorCode CheckJoin(const GroupContext& context, absl::string_view group_id,
                             const JoinRequest& request);
  void Join(JoinRequest request, JoinAnswer answer);
  void Sync(SyncRequest request, SyncAnswer answer);
  ErrorCode Heartbeat(const MemberClaim& claim);
  // Returns an error code for each of `request.members`.
  std::vector<ErrorCode> Leave(const proto::LeaveGroupRequest& request);
  // Decides whether the sender may commit offsets now. A member's commit counts as a heartbeat.
  ErrorCode AdmitCommit(const MemberClaim& claim);
  // A producer that names no member may commit in every state, as before KIP-447.
  ErrorCode AdmitTransactionalCommit(const MemberClaim& claim);
  void RefuseAllWaiting(ErrorCode error);

  // --- Time.

  // May be too early, since a heartbeat moves only the deadline of its member.
  int64_t next_deadline_ms() const { return next_deadline_ms_; }
  void OnDeadline();

  // --- The record.

  // Writes the group's record. False, with a log line, when the record is too large.
  bool TryStore();
  // Replaces the whole state. Precondition: no request waits.
  // `ends_migration`: Adopt wrote the record, so the partitions of the last member of the consumer
  // protocol have no owner until a rebalance.
  void Restore(const proto::GroupMetadataValue& value, bool ends_migration);
  // Gives every restored member a whole session timeout.
  void OnLoaded();

  // --- Migration.

  ClassicSnapshot Snapshot() const;
  // Takes over the members of a consumer group, stores them and rebalances. Precondition: the group
  // is new.
  void Adopt(ClassicSnapshot snapshot);

  // --- Views.

  GroupState state() const { return state_; }
  // The wall time of the last change of state; -1 when unknown.
  int64_t state_time_ms() const { return state_time_ms_; }
  // Empty for a group that only stores offsets.
  const std::string& protocol_type() const { return protocol_type_; }
  bool is_of_consumers() const { return protocol_type_ == kConsumerProtocolType; }
  bool expects_members() const { return !promised_ids_.empty(); }
  const GroupMembers& members() const { return members_; }
  // The memory outside the object. Takes constant time.
  int64_t size_bytes() const;
  GroupSubscription ReadSubscription() const;
  GroupDescription Describe() const;

  // Ends the process if the state, the members and the deadlines contradict each other.
  void CheckInvariants() const;

 private:
  // The first rebalance of an empty group waits for more members while members keep coming.
  struct InitialDelay {
    bool is_running = false;
    bool has_new_member = false;
    int64_t remaining_ms = 0;
  };
  struct Identified {
    GroupMember* member;  // null with an error
    ErrorCode error;
  };

  // classic_group_join.cc
  bool HasRoomFor(const GroupMember* member) const;
  std::string NewMemberId(const MemberProfile& profile);
  void PromiseMemberId(const MemberProfile& profile, JoinAnswer answer);
  void AddMember(const std::string& member_id, JoinRequest request, JoinAnswer answer);
  void Rejoin(GroupMember& member, JoinRequest request, JoinAnswer answer);
  void ReplaceStaticMember(GroupMember& member, JoinRequest request, JoinAnswer answer);
  void HoldJoin(GroupMember& member, JoinAnswer answer);
  JoinAnswer TakeJoin(GroupMember& member);
  JoinResult GenerationFor(const GroupMember& member) const;
  void AnswerJoin(JoinAnswer answer, JoinResult result);

  // classic_group_rebalance.cc
  // Begins a rebalance, or ends the running join phase if no member is missing any more.
  void Rebalance(absl::string_view reason);
  void MaybeEndJoinPhase();
  void OnJoinPhaseTimeout();
  void EndJoinPhase();
  void BeginGeneration();
  void Assign(std::map<std::string, std::string> assignments);
  void AnswerSync(const GroupMember& member, SyncAnswer answer);

  // classic_group_views.cc
  // Skips a member that only a damaged record can describe.
  void RestoreMember(ClassicSnapshot::Member stored);

  // classic_group.cc
  Identified Identify(const MemberClaim& claim);
  Identified IdentifyInGeneration(const MemberClaim& claim);
  void SetState(GroupState state);
  // The deadline `delay_ms` from now, by which OnDeadline will be called.
  int64_t ScheduleIn(int64_t delay_ms);
  void RestartSession(GroupMember& member);
  void RefuseWaiting(GroupMember& member, ErrorCode error);
  void Remove(GroupMember& member);
  // Returns words for the log that name the removed members; empty when there were none.
  std::string RemoveIf(absl::FunctionRef<bool(const GroupMember&)> must_go);

  GroupContext& context_;
  const absl::string_view id_;
  GroupState state_ = GroupState::kEmpty;
  bool must_rebalance_after_load_ = false;
  int64_t state_time_ms_ = -1;
  int32_t generation_ = 0;
  std::string protocol_type_;
  std::string protocol_name_;
  GroupMembers members_;
  size_t waiting_join_count_ = 0;
  int64_t assigned_bytes_ = 0;  // of the latest assignment, of which some members may be gone
  // Ids that were sent with MEMBER_ID_REQUIRED and have not joined yet, with their deadlines.
  std::map<std::string, int64_t> promised_ids_;
  InitialDelay initial_delay_;
  // In PreparingRebalance the deadline for Joins, afterwards the deadline for Syncs.
  int64_t phase_deadline_ms_ = kNoDeadline;
  int64_t next_deadline_ms_ = kNoDeadline;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CLASSIC_GROUP_H_
