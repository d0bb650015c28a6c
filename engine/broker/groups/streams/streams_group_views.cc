// The group as others see it: the status and the endpoints in a heartbeat's answer, and the
// descriptions.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/streams/streams_group.h"
#include "engine/broker/groups/streams/topology/sticky_assignor.h"

namespace gyre {

namespace {

using ToldStreams = proto::StreamsGroupDescribeResponse;

// The existing partitions that the tasks read.
std::vector<DescribedPartitions> InputsOfTasks(const TaskSet& tasks, const StreamsState& group,
                                               const MetadataImage& image) {
  std::vector<DescribedPartitions> inputs;
  for (const ToldStreams::TaskIds& list : tasks.ToLists<ToldStreams::TaskIds>()) {
    const StreamsTopology::Subtopology* part = group.FindSubtopology(list.subtopology_id);
    if (part == nullptr) continue;
    const auto add = [&](absl::string_view name) {
      const MetadataImage::TopicPtr topic = image.FindTopic(name);
      if (topic == nullptr) return;
      // The inputs of a subtopology may differ in size.
      const auto end = std::ranges::lower_bound(list.partitions, std::ssize(topic->partitions));
      if (end == list.partitions.begin()) return;
      inputs.push_back({topic->id, topic->name, {list.partitions.begin(), end}});
    };
    for (const absl::string_view name : part->source_topics) add(name);
    for (const auto& topic : part->repartition_source_topics) add(topic.name);
  }
  return inputs;
}

// Null for a topology that is ready or refused.
std::optional<StreamsStatus> StatusOfTopics(ResolvedTopology::Verdict verdict) {
  switch (verdict) {
    case ResolvedTopology::Verdict::kReady:
    case ResolvedTopology::Verdict::kInvalid:
      break;
    case ResolvedTopology::Verdict::kMissingSourceTopics:
      return StreamsStatus::kMissingSourceTopics;
    case ResolvedTopology::Verdict::kWrongPartitionCounts:
      return StreamsStatus::kWrongPartitionCounts;
    case ResolvedTopology::Verdict::kMissingInternalTopics:
      return StreamsStatus::kMissingInternalTopics;
  }
  return std::nullopt;
}

// Copies the parts of a group into its description.
class StreamsDescriber {
 public:
  explicit StreamsDescriber(KeptStrings& strings) : strings_(strings) {}

  ToldStreams::Subtopology Describe(const StreamsTopology::Subtopology& part,
                                    const ResolvedTopology& resolved) {
    return {.subtopology_id = strings_.Keep(part.subtopology_id),
            .source_topics = Names(part.source_topics),
            .repartition_sink_topics = Names(part.repartition_sink_topics),
            .state_changelog_topics = Topics(part.state_changelog_topics, resolved),
            .repartition_source_topics = Topics(part.repartition_source_topics, resolved)};
  }

  ToldStreams::Member Describe(const StreamsMember& member) {
    const StreamsProfile& profile = member.profile;
    ToldStreams::Member told{.member_id = strings_.Keep(member.id),
                             .member_epoch = member.progress.epoch,
                             .client_id = strings_.Keep(profile.client_id),
                             .client_host = strings_.Keep(profile.client_host),
                             .topology_epoch = profile.topology_epoch,
                             .process_id = strings_.Keep(profile.process_id),
                             .client_tags = Pairs(profile.client_tags),
                             .task_offsets = Positions(member.positions),
                             .task_end_offsets = Positions(member.end_positions),
                             .assignment = Tasks(member.assigned),
                             .target_assignment = Tasks(member.target)};
    if (profile.instance_id.has_value()) told.instance_id = strings_.Keep(*profile.instance_id);
    if (profile.rack_id.has_value()) told.rack_id = strings_.Keep(*profile.rack_id);
    if (const auto& endpoint = profile.user_endpoint; endpoint.has_value()) {
      told.user_endpoint = {strings_.Keep(endpoint->host), endpoint->port};
    }
    return told;
  }

 private:
  std::vector<absl::string_view> Names(std::vector<absl::string_view> names) {
    std::ranges::sort(names);
    for (absl::string_view& name : names) name = strings_.Keep(name);
    return names;
  }

  template <typename Pair>
  std::vector<ToldStreams::KeyValue> Pairs(const std::vector<Pair>& pairs) {
    std::vector<ToldStreams::KeyValue> told;
    told.reserve(pairs.size());
    for (const Pair& pair : pairs) {
      told.push_back({strings_.Keep(pair.key), strings_.Keep(pair.value)});
    }
    return told;
  }

  // Until the topics are ready, the counts are those that the client has asked for.
  std::vector<ToldStreams::TopicInfo> Topics(const std::vector<StreamsTopology::TopicInfo>& topics,
                                             const ResolvedTopology& resolved) {
    std::vector<ToldStreams::TopicInfo> told;
    for (const StreamsTopology::TopicInfo& topic : topics) {
      const auto count = resolved.internal_partition_counts.find(topic.name);
      const bool is_known =
          resolved.is_ready() && count != resolved.internal_partition_counts.end();
      told.push_back({strings_.Keep(topic.name), is_known ? count->second : topic.partitions,
                      topic.replication_factor, Pairs(topic.topic_configs)});
    }
    std::ranges::sort(told, {}, &ToldStreams::TopicInfo::name);
    return told;
  }

  std::vector<ToldStreams::TaskOffset> Positions(const std::vector<TaskPosition>& positions) {
    std::vector<ToldStreams::TaskOffset> told;
    told.reserve(positions.size());
    for (const auto& [task, offset] : positions) {
      told.push_back({strings_.Keep(task.subtopology_id), task.partition, offset});
    }
    return told;
  }

  ToldStreams::Assignment Tasks(const TasksByRole& tasks) {
    using TaskIds = ToldStreams::TaskIds;
    return {KeepTaskLists<TaskIds>(tasks.active, strings_),
            KeepTaskLists<TaskIds>(tasks.standby, strings_),
            KeepTaskLists<TaskIds>(tasks.warmup, strings_)};
  }

  KeptStrings& strings_;
};

}  // namespace

// --- Heartbeats.

void StreamsGroup::TellStatus(const StreamsMember& member, const StreamsSender& sender,
                              absl::string_view why_delayed, const ResolvedTopology& topology,
                              StreamsHeartbeatResult& result) const {
  const StreamsProfile& profile = member.profile;
  if (const int32_t epoch = stored_.topology()->epoch; profile.topology_epoch < epoch) {
    result.AddStatus(StreamsStatus::kStaleTopology,
                     absl::StrCat("The member's topology has epoch ", profile.topology_epoch,
                                  ", and the group's has ", epoch, ". Update the application."));
  }
  if (!why_delayed.empty()) result.AddStatus(StreamsStatus::kAssignmentDelayed, why_delayed);
  if (const std::optional<StreamsStatus> status = StatusOfTopics(topology.verdict)) {
    result.AddStatus(*status, topology.detail);
    result.missing_topics = topology.missing_topics;
  }
  if (!shutdown_request_.empty()) {
    result.AddStatus(StreamsStatus::kShutdownApplication, shutdown_request_);
  }
  std::vector<absl::string_view> missing_tags;
  for (const absl::string_view key : values_.rack_aware_assignment_tags) {
    if (std::ranges::binary_search(profile.client_tags, key, {}, &StreamsProfile::KeyValue::key)) {
      continue;
    }
    missing_tags.push_back(key);
  }
  if (missing_tags.empty() || sender.version < 1) return;
  result.AddStatus(
      StreamsStatus::kMissingClientTags,
      absl::StrCat("streams.rack.aware.assignment.tags names tags that the member lacks: ",
                   absl::StrJoin(missing_tags, ", "), ". Set client.tag.NAME for each."));
}

// The list repeats the names of the topics for each member, so the group's memory does not bound
// it.
void StreamsGroup::TellEndpoints(const MetadataImage& image, StreamsHeartbeatResult& result) const {
  constexpr int64_t kMaxListBytes = 16 << 20;
  constexpr int64_t kItemBytes = 128;  // of an endpoint or a topic, without its name
  const int64_t max_bytes = std::min(kMaxListBytes, context_.counts.memory.share_bytes() / 8);
  int64_t bytes = 0;
  KeptStrings strings;
  const auto inputs_of = [&](const TaskSet& tasks) {
    std::vector<proto::StreamsGroupHeartbeatResponse::TopicPartition> told;
    for (DescribedPartitions& input : InputsOfTasks(tasks, stored_, image)) {
      bytes += kItemBytes + std::ssize(input.topic) +
               int64_t{sizeof(int32_t)} * std::ssize(input.partitions);
      told.push_back({strings.Keep(input.topic), std::move(input.partitions)});
    }
    return told;
  };
  auto& endpoints = result.response.partitions_by_user_endpoint.emplace();
  for (const auto& [id, member] : members()) {
    const auto& endpoint = member.profile.user_endpoint;
    if (!endpoint.has_value()) continue;
    endpoints.push_back({{strings.Keep(endpoint->host), endpoint->port},
                         inputs_of(member.assigned.active),
                         inputs_of(member.assigned.standby.With(member.assigned.warmup))});
    bytes += kItemBytes + std::ssize(endpoint->host);
    if (bytes <= max_bytes) continue;
    GYRE_LOG_EVERY(ERROR, 10) << "group " << QuotedForLog(id_)
                              << " tells its members no endpoints, so "
                              << "queries find no other instance: the list takes more than "
                              << max_bytes << " bytes; run fewer stream threads, or "
                              << (max_bytes < kMaxListBytes ? "raise memory_limit_bytes"
                                                            : "split the application");
    // A null list would leave the member with endpoints that are no longer true.
    endpoints.clear();
    return;
  }
  result.strings.Adopt(std::move(strings));
}

// --- Descriptions.

GroupSubscription StreamsGroup::ReadSubscription() const {
  GroupSubscription subscription;
  if (empty()) return subscription;
  for (const auto& [name, count] : stored_.topics()) {
    if (stored_.FindReaderOf(name) != nullptr) subscription.topics.insert(name);
  }
  return subscription;
}

GroupDescription StreamsGroup::Describe() const {
  GroupDescription group{.group_id = std::string(id_),
                         .state = state(),
                         .protocol_type = std::string(GroupTypeName(kType)),
                         .type = kType,
                         .protocol_name = std::string(kStickyAssignorName),
                         .knows_assigned = true,
                         .state_time_ms = state_time_ms(),
                         .group_epoch = stored_.epochs().group,
                         .assignment_epoch = stored_.epochs().assignment};
  const GroupSubscription subscription = ReadSubscription();
  std::ranges::sort(
      group.subscribed_topics.emplace(subscription.topics.begin(), subscription.topics.end()));
  const Image image = context_.metadata.Current();
  for (const auto& [id, member] : members()) {
    const StreamsProfile& profile = member.profile;
    const bool is_awaited =
        !member.revoking.empty() || !member.target.active.ContainsAll(member.assigned.active);
    const TaskSet running = member.assigned.active.With(member.revoking.active);
    group.members.push_back({.member_id = id,
                             .instance_id = std::optional<std::string>(profile.instance_id),
                             .client_id = std::string(profile.client_id),
                             .client_host = std::string(profile.client_host),
                             .assigned = InputsOfTasks(running, stored_, *image),
                             .is_awaited = is_awaited,
                             .type = kType,
                             .epoch = member.progress.epoch,
                             .rack_id = std::optional<std::string>(profile.rack_id),
                             .target = InputsOfTasks(member.target.active, stored_, *image)});
    if (!is_awaited) continue;
    // A member that has been told to revoke goes on with its heartbeats.
    const bool is_told = member.rebalance_deadline_ms != kNoDeadline;
    const int64_t deadline_ms = is_told ? member.rebalance_deadline_ms : member.session_deadline_ms;
    group.rebalance_time_left_ms =
        std::max(group.rebalance_time_left_ms, deadline_ms - context_.host.now_ms());
  }
  return group;
}

StreamsDescription StreamsGroup::DescribeStreams() const {
  StreamsDescription described{.group = {.group_state = GroupStateName(state()),
                                         .group_epoch = stored_.epochs().group,
                                         .assignment_epoch = stored_.epochs().assignment,
                                         .assignor_name = kStickyAssignorName}};
  StreamsDescriber describer(described.strings);
  for (const auto& [id, member] : members()) {
    described.group.members.push_back(describer.Describe(member));
  }
  const StreamsTopology* topology = stored_.topology();
  if (topology == nullptr) return described;
  const ResolvedTopology resolved = ResolveTopology(*topology, *context_.metadata.Current());
  auto& told = described.group.topology.emplace();
  told.epoch = topology->epoch;
  auto& parts = told.subtopologies.emplace();
  for (const auto& part : topology->subtopologies) {
    parts.push_back(describer.Describe(part, resolved));
  }
  for (const auto& [name, count] : stored_.topics()) {
    described.topics.push_back(described.strings.Keep(name));
  }
  return described;
}

}  // namespace gyre
