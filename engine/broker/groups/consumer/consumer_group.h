// The membership of one group under the consumer protocol of KIP-848. The group itself computes a
// target assignment, and leads each member there through the answers to its heartbeats. A member
// gets a partition only after the previous owner has given it up, and no other member stops.
//
//   members, subscriptions or topics change -> the group epoch rises        Assigning
//   the assignor runs                       -> the assignment epoch follows Reconciling
//   a member has given up what it loses     -> its member epoch follows     Stable, after the last
//
// Members of the classic protocol may take part, so that an application migrates while it runs.
// A result may rest on uncommitted records. Join and Sync hold their answers back themselves.
//
// Threads: the shard's turn; CheckHeartbeat any.
// Owns: the members.  Borrows: the context and the id.
// Invariant: replaying the written records gives the same members, epochs and assignments.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_GROUP_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_GROUP_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/groups/consumer/consumer_member.h"
#include "engine/broker/groups/consumer/consumer_messages.h"
#include "engine/broker/groups/consumer/consumer_records.h"
#include "engine/broker/groups/consumer/consumer_state.h"
#include "engine/broker/groups/consumer/reconciliation.h"
#include "engine/broker/groups/consumer/regex_resolver.h"
#include "engine/broker/groups/epochs/epoch_group_base.h"
#include "engine/broker/groups/epochs/group_record.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/metadata/group_configs.h"
#include "engine/broker/metadata/metadata_image.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/leave_group.h"
#include "proto/wire/error_code.h"

namespace gyre {

class ConsumerGroup : public EpochGroupBase<ConsumerMember, ConsumerState, ConsumerRecords> {
 public:
  static constexpr GroupType kType = GroupType::kConsumer;
  static constexpr int16_t kEpochRecordType = 3;

  ConsumerGroup(GroupContext& context, absl::string_view id);

  // --- Members of the consumer protocol.

  // The checks that need no group. Passing them is the precondition of Heartbeat. Compiles the
  // request's regular expression, so the handler calls it, outside the shard.
  static ConsumerHeartbeatResult CheckHeartbeat(const GroupConfig& config,
                                                const proto::ConsumerGroupHeartbeatRequest& request,
                                                int16_t version);
  // A refused heartbeat changes nothing.
  ConsumerHeartbeatResult Heartbeat(const proto::ConsumerGroupHeartbeatRequest& request,
                                    const HeartbeatSender& sender);
  // The refusal, if any, that Heartbeat has for the profile of a new member. Changes nothing.
  ConsumerHeartbeatResult CheckNewcomer(const proto::ConsumerGroupHeartbeatRequest& request,
                                        const HeartbeatSender& sender);

  // --- Members of the classic protocol; see ClassicGroup.

  // Precondition: the request has passed ClassicGroup::CheckJoin.
  void Join(const JoinRequest& request, JoinAnswer answer);
  void Sync(const SyncRequest& request, SyncAnswer answer);
  ErrorCode Heartbeat(const MemberClaim& claim);
  std::vector<ErrorCode> Leave(const proto::LeaveGroupRequest& request);

  // --- Offsets. The claim's generation is the member epoch.

  ErrorCode AdmitCommit(const MemberClaim& claim, CommitKind kind) const;
  // A member with an older epoch may commit the partitions that it has held since then. An error
  // refuses the whole request. Precondition: AdmitCommit has admitted the claim.
  ErrorCode AdmitCommitOf(const MemberClaim& claim, const Uuid& topic_id, int32_t partition) const;
  // An empty member id with a negative epoch is an administrator's.
  ErrorCode AdmitFetch(const MemberClaim& claim) const;

  // --- Migration.

  // Empty when a classic group of consumers may become a consumer group.
  static std::string WhyNotConvertible(const GroupContext& context, const ClassicSnapshot& classic);
  // Takes the members over and writes their records. Precondition: the group is new.
  void Adopt(const ClassicSnapshot& classic);
  // True after the call in which the last member of the consumer protocol has gone, if the
  // settings allow the conversion.
  bool ShouldBecomeClassic() const { return should_become_classic_; }
  ClassicSnapshot ToClassic() const;

  // --- Time.

  // May be too early, since a heartbeat moves only the deadline of its member.
  int64_t next_deadline_ms() const {
    return std::min(members().next_deadline_ms(), resolver_.next_deadline_ms());
  }
  void OnDeadline();

  // --- Records.

  // Gives every restored member whole timeouts.
  void OnLoaded();
  // False for a new group whose first heartbeat was refused. Such a group needs no tombstones.
  bool is_stored() const { return stored_.epochs().has_group_record || !empty(); }
  // Ends the group in the log. The group must be destroyed next.
  void WriteTombstones();

  // --- Views.

  GroupState state() const { return members().state(); }
  // The memory outside the object. Takes constant time.
  int64_t size_bytes() const { return stored_.size_bytes() + resolver_.size_bytes(); }
  GroupSubscription ReadSubscription() const;
  GroupDescription Describe() const;

  // Ends the process if the members, the indexes and the deadlines contradict each other.
  void CheckInvariants() const;

 private:
  // The member for which a heartbeat or a Join speaks.
  struct Applicant {
    std::string member_id;
    // Null for a new member. Has another id, or the same, when `takes_over`.
    ConsumerMember* known = nullptr;
    bool takes_over = false;             // A static member's instance has started again.
    std::optional<GroupRecord> profile;  // null: unchanged
    bool has_new_subscription = false;
  };

  // consumer_group_heartbeat.cc
  ConsumerHeartbeatResult Identify(const proto::ConsumerGroupHeartbeatRequest& request,
                                   const MemberReport& report, Applicant& applicant);
  ConsumerHeartbeatResult LeaveByHeartbeat(const proto::ConsumerGroupHeartbeatRequest& request,
                                           const MetadataImage& image);
  void ResolveRegex(const ConsumerMember& member, const HeartbeatSender& sender,
                    const Image& image);

  // consumer_group_classic.cc
  ErrorCode IdentifyJoiner(const JoinRequest& request, Applicant& applicant);
  JoinResult JoinNow(const JoinRequest& request);
  SyncResult SyncNow(const SyncRequest& request);
  Members::Identified IdentifyClassic(const MemberClaim& claim) const;
  bool MustRejoin(const ConsumerMember& member, const MetadataImage& image) const;
  ErrorCode AskToRejoin(ConsumerMember& member);

  // consumer_group_migration.cc
  bool MayBecomeClassic() const;

  // consumer_group_members.cc
  std::string NewMemberId();
  GroupVerdict CheckRoomForMember() const;
  // Checks the bounds, and completes the applicant. Changes nothing in the group.
  ConsumerHeartbeatResult ProposeProfile(ProfileValue profile, const MetadataImage& image,
                                         Applicant& applicant);
  ConsumerMember& Accept(const Applicant& applicant);
  // AfterRemoval must follow.
  void Remove(ConsumerMember& member, absl::string_view event);
  void AfterRemoval(const MetadataImage& image);
  void ForgetRegexIfUnused(const std::string& regex);
  void RestartSession(ConsumerMember& member);

  // consumer_group_assignment.cc
  void UpdateGroupEpoch(const MetadataImage& image);
  void MaybeRepeatLostEpoch(const MetadataImage& image);
  void MaybeAssign(const MetadataImage& image);
  bool AdmitsTargets(const std::vector<PartitionSet>& targets);
  std::optional<CurrentAssignment> NextAssignmentOf(const ConsumerMember& member,
                                                    const MemberReport& report,
                                                    const MetadataImage& image) const;
  // True when the member's assigned partitions have changed.
  bool Reconcile(ConsumerMember& member, const MemberReport& report, const MetadataImage& image);

  // consumer_group.cc
  // Also brings durations_ up to date.
  Image ReadMetadata();
  void NoteState() { noted_.Note(state(), context_.host.wall_time_ms()); }

  RegexResolver resolver_;

  std::optional<int64_t> durations_offset_;  // of the image from which durations_ comes
  GroupDurations durations_;
  bool should_become_classic_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_GROUP_H_
