// The steps with which every group with epochs writes its records. A derived class decides who may
// join and who gets which work.
//
// `State` applies the group's records and holds the members. `Records` encodes the records.
//
// Threads: the shard's turn.
// Owns: the state.  Borrows: the context and the id.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_EPOCH_GROUP_BASE_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_EPOCH_GROUP_BASE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/group_record.h"
#include "engine/broker/groups/epochs/noted_state.h"
#include "engine/broker/groups/epochs/rebalance_trigger.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metadata/topic_name.h"
#include "proto/wire/reader.h"

namespace gyre {

template <typename Member, typename State, typename Records>
class EpochGroupBase {
 public:
  EpochGroupBase(const EpochGroupBase&) = delete;
  EpochGroupBase& operator=(const EpochGroupBase&) = delete;

  static bool IsRecordType(int16_t type) { return State::IsRecordType(type); }
  // `key` stands behind the record type. False: the record is unreadable and has changed nothing.
  bool TryReplay(int16_t type, wire::Reader& key, std::optional<absl::string_view> value) {
    return stored_.TryApply(type, key, value);
  }

  bool empty() const { return members().empty(); }
  // See NotedState.
  int64_t state_time_ms() const { return noted_.time_ms(); }

 protected:
  using Members = EpochGroup<Member>;
  using Image = std::shared_ptr<const MetadataImage>;

  EpochGroupBase(GroupContext& context, absl::string_view id)
      : context_(context), id_(id), records_(id) {}
  ~EpochGroupBase() = default;

  Members& members() { return stored_.members(); }
  const Members& members() const { return stored_.members(); }

  // Writes the record and applies it.
  void Store(const GroupRecord& record) { StoreGroupRecord(record, context_.host, stored_); }

  // --- Targets. `targets` has one set of work for each member, in the order of members().

  // Each member would else pay for another attempt at a target that does not fit.
  void PauseAssignor(int32_t pause_ms) { next_assignment_ms_ = context_.host.now_ms() + pause_ms; }
  bool is_assignor_paused() const { return context_.host.now_ms() < next_assignment_ms_; }

  // Logs a refusal. `units` names the work: "partitions".
  template <typename Work>
  bool FitIntoRecords(const std::vector<Work>& targets, absl::string_view units) const {
    auto target = targets.begin();
    for (const auto& [id, member] : members()) {
      const Work& work = *target++;
      if (records_.MaxAssignmentBytes(id, work) <= context_.host.max_record_bytes()) continue;
      GYRE_LOG_EVERY(ERROR, 10) << "group " << QuotedForLog(id_)
                                << " keeps its old assignment: the " << work.size() << " " << units
                                << " of member " << QuotedForLog(id)
                                << " do not fit into a record; add members, or raise "
                                << "max.message.bytes of " << kOffsetsTopicName;
      return false;
    }
    return true;
  }

  // Returns the end of the assignment's log line: ", which changes 1 of 2 members, because ...".
  template <typename Work>
  std::string StoreTargets(const std::vector<Work>& targets) {
    size_t changed_count = 0;
    auto target = targets.begin();
    for (const auto& [id, member] : members()) {
      const Work& work = *target++;
      if (member.has_target && member.target == work) continue;
      Store(records_.Target(id, work));
      ++changed_count;
    }
    // Last, so that the assignor runs again after a crash that kept only some of many batches.
    StoreAssignmentEpoch();
    return absl::StrCat(", which changes ", changed_count, " of ", members().size(), " members",
                        trigger_.TakeReason());
  }

  // --- A member's way to its target, in a group whose members give work up.

  void StartRebalanceTimer(Member& member) {
    const int32_t timeout_ms = std::max(member.profile.rebalance_timeout_ms, 0);
    members().SetRebalanceDeadline(member, context_.host.now_ms() + timeout_ms);
  }

  // A null `next` means no step. True when the member's assigned work has changed.
  template <typename Current>
  bool StoreStep(Member& member, const std::optional<Current>& next) {
    const bool has_changed = next.has_value() && next->assigned != member.assigned;
    if (next.has_value()) Store(records_.Current(member.id, *next));
    if (member.revoking.empty()) {
      members().SetRebalanceDeadline(member, kNoDeadline);
    } else if (next.has_value() || member.rebalance_deadline_ms == kNoDeadline) {
      StartRebalanceTimer(member);
    }
    return has_changed;
  }

  // --- The end of members and of the group.

  // Destroys the member.
  void StoreMemberTombstones(const Member& member) {
    for (const GroupRecord& tombstone : records_.MemberTombstones(member.id)) Store(tombstone);
  }

  // Follows the epoch in which the last member has gone. The retention of the offsets counts from
  // this time, also after a load.
  void StoreEmptyAssignment() {
    StoreAssignmentEpoch();
    trigger_.TakeReason();
  }

  // `more` goes to Records::GroupTombstones, behind the ids of the members.
  template <typename... More>
  void WriteGroupTombstones(const More&... more) {
    std::vector<absl::string_view> member_ids;
    for (const auto& [id, member] : members()) member_ids.push_back(id);
    for (const GroupRecord& record : records_.GroupTombstones(member_ids, more...)) {
      context_.host.Write(record.key, std::nullopt);
    }
  }

  GroupContext& context_;
  const absl::string_view id_;
  const Records records_;
  State stored_;
  RebalanceTrigger trigger_;  // not pending between two calls
  NotedState noted_;

 private:
  void StoreAssignmentEpoch() {
    Store(records_.AssignmentEpoch(stored_.epochs().group, context_.host.wall_time_ms()));
  }

  int64_t next_assignment_ms_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_EPOCH_GROUP_BASE_H_
