// The state machine of one partition of `__consumer_offsets`: the groups whose ids hash to the
// partition, of both protocols, each with its members and its offsets.
//
// A returned result may rest on uncommitted records, so the caller holds the result back until the
// host has committed them. Join and Sync do that themselves.
//
// Threads: the shard's turn.
// Owns: the groups. A foreign group is here only with its offsets, which can be read.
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

#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/groups/consumer/consumer_messages.h"
#include "engine/broker/groups/foreign_groups.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/groups/group_offsets.h"
#include "engine/broker/groups/pending_offsets.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/leave_group.h"
#include "proto/offset_commit.h"
#include "proto/offset_delete.h"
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
    std::vector<ErrorCode> of_partitions;  // in the order of the request; empty after a refusal

    ErrorCode Of(size_t index) const {
      return of_partitions.empty() ? of_group : of_partitions[index];
    }
  };

  explicit GroupTable(const GroupContext& context);
  ~GroupTable() override;

  // --- Members; see ClassicGroup and ConsumerGroup.
  void Join(absl::string_view group_id, JoinRequest request, JoinAnswer answer);
  void Sync(absl::string_view group_id, SyncRequest request, SyncAnswer answer);
  ErrorCode Heartbeat(absl::string_view group_id, const MemberClaim& claim);
  std::vector<ErrorCode> Leave(const proto::LeaveGroupRequest& request);
  // Precondition: the request has passed ConsumerGroup::CheckHeartbeat.
  ConsumerHeartbeatResult Heartbeat(const proto::ConsumerGroupHeartbeatRequest& request,
                                    const HeartbeatSender& sender);

  // --- Offsets.
  PartitionErrors CommitOffsets(const proto::OffsetCommitRequest& request,
                                int16_t version = proto::OffsetCommitRequest::kMaxVersion);
  // Precondition: the operation came through CoordinatorShard::RunInTransaction.
  PartitionErrors CommitOffsets(const proto::TxnOffsetCommitRequest& request);
  PartitionErrors DeleteOffsets(const proto::OffsetDeleteRequest& request);
  // Only a consumer group checks the member that asks for offsets.
  ErrorCode AdmitFetch(absl::string_view group_id, const MemberClaim& claim) const;
  // Null for an unknown group.
  const GroupOffsets* FindOffsets(absl::string_view group_id) const;
  void DeleteOffsetsOfDeletedTopics();

  // --- Administration.
  // Each group's id, state, protocol type and type.
  std::vector<GroupDescription> List() const;
  // An unknown group is Dead.
  GroupDescription Describe(absl::string_view group_id) const;
  // Null for an unknown or a foreign group.
  std::optional<GroupType> TypeOf(absl::string_view group_id) const;
  ErrorCode Delete(absl::string_view group_id);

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

  // group_table_offsets.cc. `Request` is that of OffsetCommit or of TxnOffsetCommit.
  template <typename Request>
  PartitionErrors Commit(const Request& request, int16_t version);
  template <typename Request>
  ErrorCode AdmitCommit(const Request& request, int16_t version);
  void ExpireOffsets(GroupEntry& group);
  void ExpireOffsetsAndGroups();

  // group_table_replay.cc
  bool TryReplayOffset(wire::Reader& key_reader, std::optional<absl::string_view> bytes,
                       std::optional<int64_t> producer_id);
  bool TryReplayClassic(wire::Reader& key_reader, std::optional<absl::string_view> bytes);
  bool TryReplayConsumer(int16_t type, wire::Reader& key_reader,
                         std::optional<absl::string_view> bytes);

  GroupContext context_;
  ForeignGroups foreign_groups_{context_.counts.memory};
  GroupsByProducer groups_by_producer_;
  // The ids in both point into the groups. Ordered, so that a seeded run can be repeated.
  std::map<absl::string_view, std::unique_ptr<GroupEntry>> groups_;
  std::set<std::pair<int64_t, absl::string_view>> deadlines_;
  int64_t next_expiry_ms_ = kNoDeadline;
  // Only during a load. In a migration the classic record directly follows this group's end.
  std::optional<std::string> ended_consumer_group_id_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_TABLE_H_
