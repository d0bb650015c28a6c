// The state machine of one partition of `__consumer_offsets`: the groups whose ids hash to the
// partition, of all four types, each with its members and its offsets.
//
// A returned result may rest on uncommitted records, so the caller holds the result back until the
// host has committed them. A function that takes an answer does that itself.
//
// Threads: the shard's turn.
// Owns: the groups.
// Invariant: replaying the written records gives the same groups and offsets. A classic group comes
// back with the members that it had when it was last Empty or Stable.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_TABLE_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/groups/consumer/consumer_messages.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/groups/group_offsets.h"
#include "engine/broker/groups/pending_offsets.h"
#include "engine/broker/groups/share/share_messages.h"
#include "engine/broker/groups/streams/streams_messages.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/leave_group.h"
#include "proto/offset_commit.h"
#include "proto/offset_delete.h"
#include "proto/share_group_heartbeat.h"
#include "proto/streams_group_heartbeat.h"
#include "proto/txn_offset_commit.h"
#include "proto/wire/error_code.h"
#include "proto/wire/reader.h"

namespace gyre {

class GroupEntry;

class GroupTable final : public StateMachine {
 public:
  // The result of a request about several partitions.
  struct PartitionErrors {
    ErrorCode of_group = ErrorCode::kNone;
    // In the order of the request; empty after a refusal.
    absl::InlinedVector<ErrorCode, 8> of_partitions;

    ErrorCode Of(size_t index) const {
      return of_partitions.empty() ? of_group : of_partitions[index];
    }
  };

  explicit GroupTable(const GroupContext& context);
  ~GroupTable() override;

  // --- Members; see the class of each type of group.
  void Join(absl::string_view group_id, JoinRequest request, JoinAnswer answer);
  void Sync(absl::string_view group_id, SyncRequest request, SyncAnswer answer);
  ErrorCode Heartbeat(absl::string_view group_id, const MemberClaim& claim);
  std::vector<ErrorCode> Leave(const proto::LeaveGroupRequest& request);
  // Precondition: the request has passed the CheckHeartbeat of its type of group.
  ConsumerHeartbeatResult Heartbeat(const proto::ConsumerGroupHeartbeatRequest& request,
                                    const HeartbeatSender& sender);
  ShareHeartbeatResult Heartbeat(const proto::ShareGroupHeartbeatRequest& request,
                                 const HeartbeatSender& sender);
  StreamsHeartbeatResult Heartbeat(const proto::StreamsGroupHeartbeatRequest& request,
                                   const StreamsSender& sender);

  // --- Offsets.
  PartitionErrors CommitOffsets(const proto::OffsetCommitRequest& request,
                                int16_t version = proto::OffsetCommitRequest::kMaxVersion);
  // Precondition: the operation came through CoordinatorShard::RunInTransaction.
  PartitionErrors CommitOffsets(const proto::TxnOffsetCommitRequest& request);
  PartitionErrors DeleteOffsets(const proto::OffsetDeleteRequest& request);
  // Only consumer groups and streams groups check the member that asks for offsets.
  ErrorCode AdmitFetch(absl::string_view group_id, const MemberClaim& claim) const;
  // Null for an unknown group.
  const GroupOffsets* FindOffsets(absl::string_view group_id) const;
  void DeleteOffsetsOfDeletedTopics();

  // --- The state of share groups, which lies at the share coordinator. An answer is dropped
  // without running if the table ends first.

  // The partitions that have state. Null unless the group is a share group.
  std::optional<std::vector<DescribedPartitions>> ListSharePartitions(
      absl::string_view group_id) const;
  // Makes the group if it is unknown.
  void AlterShareOffsets(absl::string_view group_id, const std::vector<ShareStartOffset>& offsets,
                         ShareAnswer answer);
  void DeleteShareOffsets(absl::string_view group_id, const std::vector<Uuid>& topic_ids,
                          ShareAnswer answer);

  // --- Administration.
  // Each group's id, state, protocol type and type.
  std::vector<GroupDescription> List() const;
  // An unknown group is Dead.
  GroupDescription Describe(absl::string_view group_id) const;
  // Null for an unknown group.
  std::optional<GroupType> TypeOf(absl::string_view group_id) const;
  // For a ShareGroup or a StreamsGroup. Null for an unknown group, and for one of another type.
  template <typename Group>
  const Group* FindAs(absl::string_view group_id) const;
  // A share group that has state counts as not empty.
  ErrorCode Delete(absl::string_view group_id);
  // As Delete, and deletes the state of a share group first.
  void DeleteWithState(absl::string_view group_id, ShareAnswer answer);

  // --- StateMachine.
  bool TryReplay(absl::string_view key, std::optional<absl::string_view> value) override;
  bool TryReplayPending(int64_t producer_id, absl::string_view key,
                        std::optional<absl::string_view> value) override;
  void OnTransactionEnded(int64_t producer_id, bool commits) override;
  void OnLoaded() override;
  int64_t next_deadline_ms() const override;
  void OnDeadline() override;
  void DismissWaiting() override;
  void CheckInvariants() const override;

 private:
  GroupEntry* Find(absl::string_view group_id) const;
  GroupEntry& FindOrAdd(absl::string_view group_id);
  void Erase(GroupEntry& group);
  // Follows every call that may have changed the membership.
  void AfterChange(GroupEntry& group);
  void Reschedule(GroupEntry& group, int64_t deadline_ms);

  // group_table_epochs.cc
  // Makes `call(Group&)` on the group, which `may_create` allows to make or to replace an empty
  // classic group.
  template <typename Group, typename Function>
  auto CallGroup(absl::string_view group_id, bool may_create, Function call);
  // Sends a ShareGroup::StateCall once the records are committed. `then(outcome)` runs in a turn.
  template <typename Call>
  void SendStateCall(absl::string_view group_id, Call call, ShareAnswer then);
  ShareAnswer AfterCommit(ShareAnswer answer);

  // group_table_offsets.cc. `Request` is that of OffsetCommit or of TxnOffsetCommit.
  template <typename Request>
  PartitionErrors Commit(const Request& request, int16_t version);
  // `group` is null if the request's group does not exist.
  template <typename Request>
  ErrorCode AdmitCommit(GroupEntry* group, const Request& request, int16_t version);
  void ExpireOffsets(GroupEntry& group);
  void ExpireOffsetsAndGroups();

  // group_table_replay.cc
  bool TryReplayOffset(wire::Reader& key_reader, std::optional<absl::string_view> bytes,
                       std::optional<int64_t> producer_id);
  bool TryReplayClassic(wire::Reader& key_reader, std::optional<absl::string_view> bytes);
  template <typename Group>
  bool TryReplayWithEpochs(int16_t type, wire::Reader& key_reader,
                           std::optional<absl::string_view> bytes);

  GroupContext context_;
  GroupsByProducer groups_by_producer_;
  // The ids in both point into the groups. Ordered, so that a seeded run can be repeated.
  std::map<absl::string_view, std::unique_ptr<GroupEntry>> groups_;
  std::set<std::pair<int64_t, absl::string_view>> deadlines_;
  int64_t first_deadline_ms_ = kNoDeadline;  // of deadlines_; saves every turn a cache miss
  int64_t next_expiry_ms_ = kNoDeadline;
  // Only during a load. In a migration the classic record directly follows this group's end.
  std::optional<std::string> ended_consumer_group_id_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_TABLE_H_
