// The membership of one share group (KIP-932). The group follows epochs as a consumer group does,
// but a member takes its whole target at once, since members may share a partition.
//
// A partition is assigned only after the share coordinator has state for it. The group makes no
// call itself: it returns a StateCall, which the table sends once the records are committed. Calls
// are not ordered, so the group has one at a time, and admits no member during an administrator's.
// The group never gives up on a call, since the channel ends each one.
//
// Threads: the shard's turn; CheckHeartbeat any.
// Owns: the members.  Borrows: the context and the id.
// Invariant: replaying the written records gives the same members, epochs, assignments and topics.
#ifndef GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_GROUP_H_
#define GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_GROUP_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/epoch_group_base.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/groups/share/share_messages.h"
#include "engine/broker/groups/share/share_records.h"
#include "engine/broker/groups/share/share_topics.h"
#include "engine/broker/groups/share/stored_share_group.h"
#include "engine/broker/metadata/group_configs.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/share/state/share_state_messages.h"
#include "proto/share_group_heartbeat.h"
#include "proto/wire/error_code.h"

namespace gyre {

class ShareGroup : public EpochGroupBase<ShareMember, StoredShareGroup, ShareRecords> {
 public:
  static constexpr GroupType kType = GroupType::kShare;
  static constexpr int16_t kEpochRecordType = 11;

  // Requests for the share coordinator, and all that Finish needs besides their results.
  struct StateCall {
    enum class Purpose : uint8_t { kInitialize, kAlter, kDelete };
    struct Part {
      GroupPartition partition;
      size_t item;               // the place in `items`
      int64_t start_offset = 0;  // not for a deletion
    };

    // With an error, the call is refused and must not be sent.
    ErrorCode error = ErrorCode::kNone;
    std::string message;

    Purpose purpose = Purpose::kInitialize;
    std::vector<GroupVerdict> items;  // become ShareOutcome::of_items
    std::vector<Part> parts;
    std::vector<ShareStateRequest> requests;  // for each part
  };

  ShareGroup(GroupContext& context, absl::string_view id);

  // --- Members.

  // The checks that need no group. Passing them is the precondition of Heartbeat.
  static GroupVerdict CheckHeartbeat(const proto::ShareGroupHeartbeatRequest& request);
  // A refused heartbeat changes nothing.
  ShareHeartbeatResult Heartbeat(const proto::ShareGroupHeartbeatRequest& request,
                                 const HeartbeatSender& sender);

  // --- The state of share-partitions.

  // Follows a heartbeat. Null, in constant time, while no subscribed partition can lack state.
  std::optional<StateCall> MaybeBeginInitialization();
  // These two need a group without members.
  StateCall BeginAlteration(const std::vector<ShareStartOffset>& offsets);
  StateCall BeginDeletion(const std::vector<Uuid>& topic_ids);
  // Ends the open call with the result of each request.
  ShareOutcome Finish(StateCall call, const std::vector<ShareStateResult>& results);
  // The share coordinator drops the state of deleted topics by itself.
  void ForgetDeletedTopics();
  const ShareTopics& topics() const { return stored_.topics(); }

  // --- Time.

  // May be too early, since a heartbeat moves only the deadline of its member.
  int64_t next_deadline_ms() const { return members().next_deadline_ms(); }
  void OnDeadline();

  // --- Records; see ConsumerGroup.

  void OnLoaded();
  bool is_stored() const { return stored_.epochs().has_group_record || !empty(); }
  void WriteTombstones();

  // --- Views.

  GroupState state() const { return empty() ? GroupState::kEmpty : GroupState::kStable; }
  // The memory outside the object. Takes constant time.
  int64_t size_bytes() const { return stored_.size_bytes(); }
  // Empty, since the members need no committed offset.
  GroupSubscription ReadSubscription() const { return {}; }
  GroupDescription Describe() const;

  // Ends the process if the members, the indexes and the deadlines contradict each other.
  void CheckInvariants() const;

 private:
  // share_group_heartbeat.cc
  // Stores a changed profile if it keeps the bounds. `known` is null for a new member.
  GroupVerdict UpdateProfile(const proto::ShareGroupHeartbeatRequest& request,
                             const HeartbeatSender& sender, const ShareMember* known);
  // AfterRemoval must follow.
  void Remove(ShareMember& member, absl::string_view event);
  void AfterRemoval(const MetadataImage& image);
  void UpdateGroupEpoch(const MetadataImage& image);
  // The subscribed partitions that exist and have state.
  PartitionSet AssignablePartitions(const MetadataImage& image) const;
  bool TargetsLackPartitions(const MetadataImage& image) const;
  void MaybeAssign(const MetadataImage& image);
  std::vector<PartitionSet> ComputeTargets(const MetadataImage& image) const;
  // True when the member's assigned partitions have changed.
  bool Reconcile(ShareMember& member, const MetadataImage& image);

  // share_group_state.cc
  bool may_call() const {
    return !open_call_.has_value() && context_.host.now_ms() >= first_call_ms_;
  }
  bool is_administered() const {
    return open_call_.has_value() && open_call_ != StateCall::Purpose::kInitialize;
  }
  // True when an earlier call, which may yet arrive, has asked for the state of one of the parts.
  bool RepeatsInitialization(const StateCall& call) const;
  GroupVerdict CheckAdministration() const;
  // Stores `topics`, adds the requests, and makes `call` the open call; or refuses.
  StateCall Open(StateCall call, const ShareTopics& topics);
  GroupVerdict StoreTopics(const ShareTopics& topics);

  // share_group.cc
  // Also brings durations_ up to date.
  Image ReadMetadata();
  void RestartSession(ShareMember& member);
  void NoteState() { noted_.Note(state(), context_.host.wall_time_ms()); }

  std::optional<int64_t> durations_offset_;  // of the image from which durations_ comes
  GroupDurations durations_;
  // The targets are older than the list of topics, or than the load.
  bool may_lack_partitions_ = true;
  // From this time on, the subscribed partitions must be compared with the list of topics.
  int64_t next_initialization_ms_ = 0;
  std::optional<StateCall::Purpose> open_call_;
  // Until this time, a deletion that the previous coordinator began may still arrive.
  int64_t first_call_ms_ = INT64_MIN;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_SHARE_SHARE_GROUP_H_
