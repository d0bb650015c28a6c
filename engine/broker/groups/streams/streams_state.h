// The part of a streams group that its records describe. TryApply makes every such change, for a
// running group and for a load alike, so the two cannot differ.
//
// Compaction may have removed any record that a later one replaces. A record therefore needs no
// earlier one: it adds its member if necessary, and a tombstone for something unknown does nothing.
//
// Threads: the shard's turn.
// Owns: the topology, the members, and the ids of subtopologies that the members' tasks borrow.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_STATE_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_STATE_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/tally.h"
#include "engine/broker/groups/streams/streams_member.h"
#include "engine/broker/groups/streams/streams_records.h"
#include "engine/broker/groups/streams/task_set.h"
#include "engine/broker/groups/streams/topology/topology.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace proto {
struct StreamsGroupCurrentMemberAssignmentValue;
struct StreamsGroupTargetAssignmentMemberValue;
}  // namespace proto

class StreamsState {
 public:
  // The memory of one copy of a task in a target, in a member's tasks and in the table of holders.
  static constexpr int64_t kTaskBytes = 192;
  // Includes the id, which a description repeats for each position.
  static constexpr int64_t kPositionBytes = sizeof(TaskPosition) + kMaxSubtopologyIdBytes;

  StreamsState() = default;
  StreamsState(const StreamsState&) = delete;
  StreamsState& operator=(const StreamsState&) = delete;

  static bool IsRecordType(int16_t type);
  // `key` stands behind the record type. False: the record is unreadable and has changed nothing.
  bool TryApply(int16_t type, wire::Reader& key, std::optional<absl::string_view> value);

  // The caller may change only the timers.
  EpochGroup<StreamsMember>& members() { return members_; }
  const EpochGroup<StreamsMember>& members() const { return members_; }
  const GroupEpochs& epochs() const { return members_.epochs(); }
  const StreamsEpoch& epoch_record() const { return epoch_record_; }

  // Null until a member has sent one. The subtopologies are sorted by id.
  const StreamsTopology* topology() const { return topology_.has_value() ? &*topology_ : nullptr; }
  // These two return null for a name that the topology does not have.
  const StreamsTopology::Subtopology* FindSubtopology(absl::string_view id) const;
  const StreamsTopology::Subtopology* FindReaderOf(absl::string_view topic) const;
  // All topics of the topology.
  const Tally& topics() const { return topics_; }

  // True when no other member stands in the way: a task is active only once, and the members of one
  // process share the directory of a task's state.
  bool IsFreeFor(const StreamsMember& member, const StreamsTask& task, TaskRole role) const;
  // A task counts in full from its target on, so that reconciliation needs no admission.
  int64_t counted_task_count() const { return std::max(counts_.target_tasks, counts_.held_tasks); }

  // `field` belongs to a member. Precondition: the ids point into the topology.
  void SetPositions(std::vector<TaskPosition>& field, std::vector<TaskPosition> positions);

  // Takes constant time.
  int64_t size_bytes() const;
  // The memory of a member without its tasks, and of a topology with all that is derived from it.
  static int64_t BytesOf(absl::string_view member_id, const StreamsProfile& profile);
  static int64_t BytesOf(const StreamsTopology& topology);

  // Ends the process if the counts and the tables do not match the members.
  void CheckInvariants() const;

 private:
  struct Counts {
    void Add(const StreamsMember& member, int64_t delta);
    bool operator==(const Counts&) const = default;

    int64_t member_bytes = 0;
    int64_t target_tasks = 0;
    int64_t held_tasks = 0;
  };
  using Holders = absl::InlinedVector<const StreamsMember*, 2>;

  // A null value is a tombstone.
  void ApplyTopology(std::optional<absl::string_view> bytes);
  void ApplyProfile(absl::string_view member_id, std::optional<absl::string_view> bytes);
  void ApplyTarget(absl::string_view member_id,
                   const proto::StreamsGroupTargetAssignmentMemberValue* value);
  void ApplyCurrent(absl::string_view member_id,
                    const proto::StreamsGroupCurrentMemberAssignmentValue* value);

  StreamsMember& FindOrAdd(absl::string_view member_id);
  // A task without a stored epoch gets `default_epoch`.
  template <typename TaskIds>
  TaskSet KeepTasks(const std::vector<TaskIds>& lists, int32_t default_epoch = 0);

  EpochGroup<StreamsMember> members_;
  OwnedValue<StreamsEpoch> epoch_record_;
  std::optional<OwnedValue<StreamsTopology>> topology_;
  int64_t topology_bytes_ = 0;
  Tally topics_;
  absl::flat_hash_map<absl::string_view, const StreamsTopology::Subtopology*> readers_;
  // Apart from the topology, which a load may read after the members or not at all.
  std::set<std::string, std::less<>> subtopology_ids_;
  int64_t subtopology_id_bytes_ = 0;
  // The members that have a task in any role, assigned or still to be given up.
  absl::flat_hash_map<StreamsTask, Holders> holders_;
  Counts counts_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_STATE_H_
