#include "engine/broker/groups/streams/streams_state.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/types/span.h"
#include "engine/broker/groups/epochs/group_record.h"
#include "glog/logging.h"
#include "proto/streams_group_current_member_assignment_record.h"
#include "proto/streams_group_target_assignment_member_record.h"
#include "proto/streams_group_target_assignment_metadata_record.h"

namespace gyre {

namespace {

using CurrentTasksValue = proto::StreamsGroupCurrentMemberAssignmentValue;
using TargetTasksValue = proto::StreamsGroupTargetAssignmentMemberValue;

// A state from a later Kafka is read as the state that makes the member reconcile again.
MemberState StreamsStateOf(int8_t stored) {
  for (const MemberState state : {MemberState::kStable, MemberState::kUnrevoked}) {
    if (stored == StoredStreamsState(state)) return state;
  }
  return MemberState::kUnreleased;
}

TaskSet TasksHeldBy(const StreamsMember& member) {
  return member.assigned.InAnyRole().With(member.revoking.InAnyRole());
}

}  // namespace

bool StreamsState::IsRecordType(int16_t type) {
  return type == proto::StreamsGroupMetadataKey::kRecordType ||
         (type >= proto::StreamsGroupMemberMetadataKey::kRecordType &&
          type <= proto::StreamsGroupTopologyKey::kRecordType);
}

bool StreamsState::TryApply(int16_t type, wire::Reader& key_reader,
                            std::optional<absl::string_view> bytes) {
  using EpochKey = proto::StreamsGroupMetadataKey;
  using ProfileKey = proto::StreamsGroupMemberMetadataKey;
  using AssignmentKey = proto::StreamsGroupTargetAssignmentMetadataKey;
  using TargetKey = proto::StreamsGroupTargetAssignmentMemberKey;
  using CurrentKey = proto::StreamsGroupCurrentMemberAssignmentKey;
  using TopologyKey = proto::StreamsGroupTopologyKey;
  switch (type) {
    case EpochKey::kRecordType:
      return DecodeGroupRecord<EpochKey, StreamsEpoch>(
          key_reader, bytes, [&](const EpochKey&, const auto* value) {
            ApplyGroupEpoch(value, members_.epochs());
            epoch_record_ =
                bytes.has_value() ? OwnedValue<StreamsEpoch>(*bytes) : OwnedValue<StreamsEpoch>();
          });
    case ProfileKey::kRecordType:
      return DecodeGroupRecord<ProfileKey, StreamsProfile>(
          key_reader, bytes,
          [&](const ProfileKey& key, const auto*) { ApplyProfile(key.member_id, bytes); });
    case AssignmentKey::kRecordType:
      return DecodeGroupRecord<AssignmentKey, proto::StreamsGroupTargetAssignmentMetadataValue>(
          key_reader, bytes, [&](const AssignmentKey&, const auto* value) {
            ApplyAssignmentEpoch(value, members_.epochs());
          });
    case TargetKey::kRecordType:
      return DecodeGroupRecord<TargetKey, TargetTasksValue>(
          key_reader, bytes,
          [&](const TargetKey& key, const auto* value) { ApplyTarget(key.member_id, value); });
    case CurrentKey::kRecordType:
      return DecodeGroupRecord<CurrentKey, CurrentTasksValue>(
          key_reader, bytes,
          [&](const CurrentKey& key, const auto* value) { ApplyCurrent(key.member_id, value); });
    case TopologyKey::kRecordType:
      return DecodeGroupRecord<TopologyKey, StreamsTopology>(
          key_reader, bytes, [&](const TopologyKey&, const auto*) { ApplyTopology(bytes); });
    default:
      return false;
  }
}

// --- The topology.

void StreamsState::ApplyTopology(std::optional<absl::string_view> bytes) {
  if (topology_.has_value()) {
    for (const absl::string_view name : TopicsOfTopology(*topology_)) topics_.Add(name, -1);
  }
  readers_.clear();
  topology_.reset();
  topology_bytes_ = 0;
  if (!bytes.has_value()) return;
  StreamsTopology& topology = topology_.emplace(*bytes);
  // Kafka stores the client's order.
  std::ranges::stable_sort(topology.subtopologies, {},
                           &StreamsTopology::Subtopology::subtopology_id);
  for (const absl::string_view name : TopicsOfTopology(topology)) topics_.Add(name, 1);
  for (const StreamsTopology::Subtopology& reader : topology.subtopologies) {
    for (const absl::string_view name : reader.source_topics) readers_[name] = &reader;
    for (const auto& topic : reader.repartition_source_topics) readers_[topic.name] = &reader;
  }
  topology_bytes_ = BytesOf(topology);
}

const StreamsTopology::Subtopology* StreamsState::FindSubtopology(absl::string_view id) const {
  if (!topology_.has_value()) return nullptr;
  const auto& all = topology_->subtopologies;
  const auto found =
      std::ranges::lower_bound(all, id, {}, &StreamsTopology::Subtopology::subtopology_id);
  return found != all.end() && found->subtopology_id == id ? &*found : nullptr;
}

const StreamsTopology::Subtopology* StreamsState::FindReaderOf(absl::string_view topic) const {
  const auto found = readers_.find(topic);
  return found == readers_.end() ? nullptr : found->second;
}

// --- Members.

StreamsMember& StreamsState::FindOrAdd(absl::string_view member_id) {
  if (StreamsMember* known = members_.Find(member_id)) return *known;
  StreamsMember& member = members_.Add(member_id);
  counts_.Add(member, 1);
  return member;
}

template <typename TaskIds>
TaskSet StreamsState::KeepTasks(const std::vector<TaskIds>& lists, int32_t default_epoch) {
  std::vector<StreamsTask> tasks;
  for (const TaskIds& list : lists) {
    const auto [id, is_new] = subtopology_ids_.emplace(list.subtopology_id);
    if (is_new) subtopology_id_bytes_ += Tally::BytesOf(*id);
    absl::Span<const int32_t> epochs;
    if constexpr (requires { list.assignment_epochs; }) {
      if (list.assignment_epochs.has_value()) epochs = *list.assignment_epochs;
    }
    const bool has_epochs = epochs.size() == list.partitions.size();
    for (size_t i = 0; i < list.partitions.size(); ++i) {
      tasks.push_back({*id, list.partitions[i], has_epochs ? epochs[i] : default_epoch});
    }
  }
  return TaskSet(std::move(tasks));
}

void StreamsState::ApplyProfile(absl::string_view member_id,
                                std::optional<absl::string_view> bytes) {
  if (bytes.has_value()) {
    StreamsMember& member = FindOrAdd(member_id);
    counts_.Add(member, -1);
    members_.Change(member, [&] { member.profile = OwnedValue<StreamsProfile>(*bytes); });
    counts_.Add(member, 1);
  } else if (StreamsMember* member = members_.Find(member_id)) {
    ApplyCurrent(member_id, nullptr);
    counts_.Add(*member, -1);
    members_.Remove(*member);
  }
}

void StreamsState::ApplyTarget(absl::string_view member_id, const TargetTasksValue* value) {
  if (value == nullptr && members_.Find(member_id) == nullptr) return;
  StreamsMember& member = FindOrAdd(member_id);
  counts_.Add(member, -1);
  member.has_target = value != nullptr;
  member.target = {};
  if (value != nullptr) {
    member.target = {KeepTasks(value->active_tasks), KeepTasks(value->standby_tasks),
                     KeepTasks(value->warmup_tasks)};
  }
  counts_.Add(member, 1);
}

void StreamsState::ApplyCurrent(absl::string_view member_id, const CurrentTasksValue* value) {
  if (value == nullptr && members_.Find(member_id) == nullptr) return;
  StreamsMember& member = FindOrAdd(member_id);
  CurrentTasks current{.progress = {.epoch = kLeaveEpoch}};
  if (value != nullptr) {
    // An older Kafka stored no epochs of tasks.
    const int32_t epoch = std::max(value->member_epoch, 0);
    current = {{value->member_epoch, value->previous_member_epoch, StreamsStateOf(value->state)},
               {KeepTasks(value->active_tasks, epoch), KeepTasks(value->standby_tasks),
                KeepTasks(value->warmup_tasks)},
               {KeepTasks(value->active_tasks_pending_revocation, epoch),
                KeepTasks(value->standby_tasks_pending_revocation),
                KeepTasks(value->warmup_tasks_pending_revocation)}};
  }
  counts_.Add(member, -1);
  for (const StreamsTask& task : TasksHeldBy(member)) {
    Holders& holders = holders_.at(task);
    holders.erase(std::ranges::find(holders, &member));
    if (holders.empty()) holders_.erase(task);
  }
  members_.Change(member, [&] { member.progress = current.progress; });
  member.assigned = std::move(current.assigned);
  member.revoking = std::move(current.revoking);
  for (const StreamsTask& task : TasksHeldBy(member)) holders_[task].push_back(&member);
  counts_.Add(member, 1);
  // The table never shrinks by itself.
  if (holders_.size() < holders_.capacity() / 8) holders_.rehash(0);
}

bool StreamsState::IsFreeFor(const StreamsMember& member, const StreamsTask& task,
                             TaskRole role) const {
  const auto found = holders_.find(task);
  if (found == holders_.end()) return true;
  return std::ranges::none_of(found->second, [&](const StreamsMember* holder) {
    if (holder == &member) return false;
    return holder->profile.process_id == member.profile.process_id ||
           (role == TaskRole::kActive && holder->FindActive(task) != nullptr);
  });
}

// --- Memory.

void StreamsState::SetPositions(std::vector<TaskPosition>& field,
                                std::vector<TaskPosition> positions) {
  counts_.member_bytes += kPositionBytes * (std::ssize(positions) - std::ssize(field));
  field = std::move(positions);
}

void StreamsState::Counts::Add(const StreamsMember& member, int64_t delta) {
  const int64_t position_count = std::ssize(member.positions) + std::ssize(member.end_positions);
  member_bytes += delta * (BytesOf(member.id, member.profile) + kPositionBytes * position_count);
  target_tasks += delta * std::ssize(member.target);
  held_tasks += delta * (std::ssize(member.assigned) + std::ssize(member.revoking));
}

int64_t StreamsState::BytesOf(absl::string_view member_id, const StreamsProfile& profile) {
  // The index of instance ids has a copy, and a decoded vector may have twice the room it needs.
  const size_t bytes = member_id.size() + profile.instance_id.value_or("").size() +
                       profile.EncodedSize(0) +
                       2 * sizeof(StreamsProfile::KeyValue) * profile.client_tags.size();
  return EpochGroup<StreamsMember>::kMemberBytes + static_cast<int64_t>(bytes);
}

int64_t StreamsState::BytesOf(const StreamsTopology& topology) {
  // A name is in the record, in topics_, in the resolved topology and in its status.
  constexpr size_t kCopyCount = 4;
  constexpr size_t kSubtopologyBytes = 512;
  constexpr size_t kItemBytes = 384;  // of a topic, a config or a group of copartitioned topics
  size_t item_count = 0;
  for (const StreamsTopology::Subtopology& part : topology.subtopologies) {
    item_count += part.source_topics.size() + part.source_topic_regex.size() +
                  part.repartition_sink_topics.size() + part.copartition_groups.size();
    for (const auto* topics : {&part.state_changelog_topics, &part.repartition_source_topics}) {
      for (const auto& topic : *topics) item_count += 1 + topic.topic_configs.size();
    }
  }
  return static_cast<int64_t>(kCopyCount * topology.EncodedSize(0) + kItemBytes * item_count +
                              kSubtopologyBytes * topology.subtopologies.size());
}

int64_t StreamsState::size_bytes() const {
  return counts_.member_bytes + topology_bytes_ + subtopology_id_bytes_ +
         counted_task_count() * kTaskBytes;
}

void StreamsState::CheckInvariants() const {
  members_.CheckInvariants();
  Counts counts;
  size_t holder_count = 0;
  for (const auto& [id, member] : members_) {
    counts.Add(member, 1);
    for (const StreamsTask& task : TasksHeldBy(member)) {
      CHECK_EQ(std::ranges::count(holders_.at(task), &member), 1) << id;
      ++holder_count;
    }
  }
  CHECK(counts == counts_);
  for (const auto& [task, holders] : holders_) holder_count -= holders.size();
  CHECK_EQ(holder_count, 0U);
}

}  // namespace gyre
