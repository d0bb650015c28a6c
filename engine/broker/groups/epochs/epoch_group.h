// The core of a group whose members follow epochs by heartbeats, as in KIP-848: the members by id
// and by instance id, the three epochs, and the members' timers. The core does not know the work
// that is assigned, so every type of group with such a protocol can use it.
//
// `Member` derives from EpochMember and may have an optional string `profile.instance_id`. Only a
// walk over the members takes more than logarithmic time. A heartbeat's calls take constant time.
//
// Threads: the shard's turn.
// Owns: the members. A member keeps its address until it is removed.
// Invariant: each member with a deadline has one entry in timers_, at that deadline or before it.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_EPOCH_GROUP_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_EPOCH_GROUP_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/groups/group_messages.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {

// The member epochs with a special meaning in a heartbeat.
inline constexpr int32_t kJoinEpoch = 0;
inline constexpr int32_t kLeaveEpoch = -1;
inline constexpr int32_t kStaticLeaveEpoch = -2;  // The member's instance will come back.

// The numbers are those of Kafka's records.
enum class MemberState : int8_t {
  kStable = 0,
  kUnrevoked = 1,   // The member must give work up before it gets the next epoch.
  kUnreleased = 2,  // The member waits for work that another member still has.
};

struct MemberProgress {
  int32_t epoch = kJoinEpoch;
  int32_t previous_epoch = -1;
  MemberState state = MemberState::kStable;

  bool operator==(const MemberProgress&) const = default;
};

struct EpochMember {
  // A consumer group hides this, since it may have members of the classic protocol.
  bool is_classic() const { return false; }
  int64_t deadline_ms() const { return std::min(session_deadline_ms, rebalance_deadline_ms); }

  // Only EpochGroup, and a function given to its Change, may write these.
  absl::string_view id;
  MemberProgress progress;
  int64_t session_deadline_ms = kNoDeadline;
  int64_t rebalance_deadline_ms = kNoDeadline;  // for the step that the group awaits
  int64_t timer_ms = kNoDeadline;
};

struct GroupEpochs {
  // A new group has the empty assignment of this epoch, so its first member gets epoch 2.
  static constexpr int32_t kFirst = 1;

  // A wall clock that was set back must not hold the assignment up.
  bool IsAssignmentDue(int64_t wall_time_ms, int32_t interval_ms) const {
    return assignment < group && (assignment_time_ms <= 0 || assignment_time_ms > wall_time_ms ||
                                  wall_time_ms - assignment_time_ms >= interval_ms);
  }

  bool has_group_record = false;
  int32_t group = kFirst;
  int64_t metadata_hash = 0;  // of the subscribed topics, at the last change of `group`
  int32_t assignment = kFirst;
  // Wall time; 0 when the next assignment need not wait. In an empty group: since when it is empty.
  int64_t assignment_time_ms = 0;
};

template <typename Member>
class EpochGroup {
 public:
  struct Identified {
    Member* member;  // null with an error
    ErrorCode error;
  };

  // The memory of a member's entries in the tables, without its strings.
  static constexpr int64_t kMemberBytes = sizeof(Member) + 320;

  GroupEpochs& epochs() { return epochs_; }
  const GroupEpochs& epochs() const { return epochs_; }

  GroupState state() const {
    if (empty()) return GroupState::kEmpty;
    if (epochs_.assignment < epochs_.group) return GroupState::kAssigning;
    const auto stable = stable_counts_.find(epochs_.assignment);
    const bool is_stable = stable != stable_counts_.end() && stable->second == size();
    return is_stable ? GroupState::kStable : GroupState::kReconciling;
  }

  // --- Members.

  // Pairs of id and member, by id.
  auto begin() { return members_.begin(); }
  auto end() { return members_.end(); }
  auto begin() const { return members_.begin(); }
  auto end() const { return members_.end(); }
  size_t size() const { return members_.size(); }
  bool empty() const { return members_.empty(); }

  // Null when there is no such member.
  Member* Find(absl::string_view member_id) const { return Lookup(by_id_, member_id); }
  Member* FindInstance(std::optional<absl::string_view> instance_id) const {
    return instance_id.has_value() ? Lookup(by_instance_id_, *instance_id) : nullptr;
  }
  Identified Identify(absl::string_view member_id,
                      std::optional<absl::string_view> instance_id) const {
    Member* member = instance_id.has_value() ? FindInstance(instance_id) : Find(member_id);
    if (member == nullptr) return {nullptr, ErrorCode::kUnknownMemberId};
    if (member->id != member_id) return {nullptr, ErrorCode::kFencedInstanceId};
    return {member, ErrorCode::kNone};
  }

  // Precondition: no member has this id.
  Member& Add(absl::string_view member_id) {
    auto& [id, member] = *members_.try_emplace(std::string(member_id)).first;
    member.id = id;
    by_id_[member.id] = &member;
    Index(member);
    return member;
  }
  // `change()` may write the member's progress and instance id.
  template <typename Function>
  void Change(Member& member, Function change) {
    Unindex(member);
    change();
    Index(member);
  }
  void Remove(Member& member) {
    Unindex(member);
    SetTimer(member, kNoDeadline);
    by_id_.erase(member.id);
    members_.erase(members_.find(member.id));
    if (!empty()) return;
    // Hash tables never shrink by themselves.
    by_id_.rehash(0);
    by_instance_id_.rehash(0);
  }

  // --- Timers.

  void SetSessionDeadline(Member& member, int64_t deadline_ms) {
    member.session_deadline_ms = deadline_ms;
    if (deadline_ms < member.timer_ms) SetTimer(member, deadline_ms);
  }
  void SetRebalanceDeadline(Member& member, int64_t deadline_ms) {
    member.rebalance_deadline_ms = deadline_ms;
    if (deadline_ms < member.timer_ms) SetTimer(member, deadline_ms);
  }
  // May be too early, since a later deadline leaves the timer as it is.
  int64_t next_deadline_ms() const {
    return timers_.empty() ? kNoDeadline : timers_.begin()->first;
  }
  // A member that has missed a deadline. After a null result, next_deadline_ms() is in the future.
  Member* FindExpired(int64_t now_ms) {
    while (next_deadline_ms() <= now_ms) {
      Member& member = *Find(timers_.begin()->second);
      if (member.deadline_ms() <= now_ms) return &member;
      SetTimer(member, member.deadline_ms());
    }
    return nullptr;
  }

  // Ends the process if the indexes, the counts or the timers do not match the members.
  void CheckInvariants() const {
    std::map<int32_t, size_t> stable_counts;
    size_t timer_count = 0;
    for (const auto& [id, member] : members_) {
      CHECK(Find(id) == &member && member.id == id) << id;
      CHECK_LE(member.timer_ms, member.deadline_ms()) << id;
      if (member.progress.state == MemberState::kStable) ++stable_counts[member.progress.epoch];
      timer_count += timers_.count({member.timer_ms, member.id});
      CHECK(member.timer_ms == kNoDeadline || timers_.contains({member.timer_ms, member.id})) << id;
    }
    CHECK_EQ(by_id_.size(), members_.size());
    CHECK_EQ(timer_count, timers_.size());
    CHECK(stable_counts == stable_counts_);
    for (const auto& [instance_id, member] : by_instance_id_) {
      CHECK(InstanceIdOf(*member) == instance_id) << member->id;
    }
  }

 private:
  template <typename Table>
  static Member* Lookup(const Table& table, absl::string_view key) {
    const auto found = table.find(key);
    return found == table.end() ? nullptr : found->second;
  }

  static std::optional<absl::string_view> InstanceIdOf(const Member& member) {
    if constexpr (requires { member.profile.instance_id; }) return member.profile.instance_id;
    return std::nullopt;
  }

  void Index(Member& member) {
    if (member.progress.state == MemberState::kStable) ++stable_counts_[member.progress.epoch];
    const std::optional<absl::string_view> instance_id = InstanceIdOf(member);
    if (instance_id.has_value()) by_instance_id_[*instance_id] = &member;
  }

  void Unindex(const Member& member) {
    const int32_t epoch = member.progress.epoch;
    if (member.progress.state == MemberState::kStable && --stable_counts_[epoch] == 0) {
      stable_counts_.erase(epoch);
    }
    // A partly compacted log may give one instance id to two members for a while.
    const std::optional<absl::string_view> instance_id = InstanceIdOf(member);
    if (instance_id.has_value() && FindInstance(*instance_id) == &member) {
      by_instance_id_.erase(*instance_id);
    }
  }

  void SetTimer(Member& member, int64_t timer_ms) {
    timers_.erase({member.timer_ms, member.id});
    member.timer_ms = timer_ms;
    if (timer_ms != kNoDeadline) timers_.emplace(timer_ms, member.id);
  }

  GroupEpochs epochs_;
  // Ordered, so that assignments and records do not depend on a hash.
  std::map<std::string, Member, std::less<>> members_;
  absl::flat_hash_map<absl::string_view, Member*> by_id_;
  absl::flat_hash_map<std::string, Member*> by_instance_id_;
  std::map<int32_t, size_t> stable_counts_;  // members in kStable, by epoch
  std::set<std::pair<int64_t, absl::string_view>> timers_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_EPOCH_GROUP_H_
