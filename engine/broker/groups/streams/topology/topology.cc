#include "engine/broker/groups/streams/topology/topology.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/groups/streams/topology/task.h"
#include "engine/broker/metadata/topic_name.h"

namespace gyre {

namespace {

std::vector<StreamsTopology::TopicInfo> StoredTopicInfos(
    const std::vector<proto::StreamsGroupHeartbeatRequestTopicInfo>& sent) {
  std::vector<StreamsTopology::TopicInfo> topics;
  topics.reserve(sent.size());
  for (const auto& each : sent) {
    StreamsTopology::TopicInfo& topic = topics.emplace_back();
    topic.name = each.name;
    topic.partitions = each.partitions;
    topic.replication_factor = each.replication_factor;
    for (const auto& config : each.topic_configs) {
      topic.topic_configs.push_back({.key = config.key, .value = config.value});
    }
  }
  return topics;
}

// A name of a client, short and printable.
std::string QuotedInTopology(absl::string_view name) {
  return absl::StrCat("'", absl::CHexEscape(name.substr(0, kMaxTopicNameLength)), "'");
}

std::string WhySubtopologyIsInvalid(const StreamsTopology::Subtopology& subtopology) {
  for (const auto& topic : subtopology.state_changelog_topics) {
    if (topic.partitions == 0) continue;
    return absl::StrCat("Changelog topic ", QuotedInTopology(topic.name),
                        " must have an undefined partition count, but it is set to ",
                        topic.partitions, ".");
  }
  if (subtopology.subtopology_id.size() <= kMaxSubtopologyIdBytes) return "";
  return absl::StrCat("The id of a subtopology has ", subtopology.subtopology_id.size(),
                      " bytes; the limit is ", kMaxSubtopologyIdBytes, ".");
}

}  // namespace

StreamsTopology TopologyOfRequest(const proto::StreamsGroupHeartbeatRequest::Topology& sent) {
  StreamsTopology topology;
  topology.epoch = sent.epoch;
  topology.subtopologies.reserve(sent.subtopologies.size());
  for (const auto& each : sent.subtopologies) {
    StreamsTopology::Subtopology& subtopology = topology.subtopologies.emplace_back();
    subtopology.subtopology_id = each.subtopology_id;
    subtopology.source_topics = each.source_topics;
    subtopology.source_topic_regex = each.source_topic_regex;
    subtopology.state_changelog_topics = StoredTopicInfos(each.state_changelog_topics);
    subtopology.repartition_sink_topics = each.repartition_sink_topics;
    subtopology.repartition_source_topics = StoredTopicInfos(each.repartition_source_topics);
    for (const auto& group : each.copartition_groups) {
      subtopology.copartition_groups.push_back(
          {.source_topics = group.source_topics,
           .source_topic_regex = group.source_topic_regex,
           .repartition_source_topics = group.repartition_source_topics});
    }
  }
  std::ranges::sort(topology.subtopologies, {}, &StreamsTopology::Subtopology::subtopology_id);
  return topology;
}

std::vector<absl::string_view> TopicsOfTopology(const StreamsTopology& topology) {
  std::vector<absl::string_view> names;
  for (const auto& each : topology.subtopologies) {
    names.insert(names.end(), each.source_topics.begin(), each.source_topics.end());
    names.insert(names.end(), each.repartition_sink_topics.begin(),
                 each.repartition_sink_topics.end());
    for (const auto& topic : each.repartition_source_topics) names.push_back(topic.name);
    for (const auto& topic : each.state_changelog_topics) names.push_back(topic.name);
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::string WhyTopicNamesAreInvalid(const StreamsTopology& topology) {
  for (const absl::string_view name : TopicsOfTopology(topology)) {
    if (IsInternalTopic(name) || name == kMetadataTopicName) {
      return absl::StrCat("Use of Kafka internal topics ", name,
                          " in a Kafka Streams topology is prohibited.");
    }
    if (const char* why = WhyTopicNameIsInvalid(name)) {
      return absl::StrCat("The topic name ", QuotedInTopology(name), " is not valid: ", why);
    }
  }
  return "";
}

std::string WhyTopologyIsInvalid(const StreamsTopology& topology) {
  absl::flat_hash_set<absl::string_view> ids;
  for (const auto& subtopology : topology.subtopologies) {
    if (std::string why = WhySubtopologyIsInvalid(subtopology); !why.empty()) return why;
    if (ids.insert(subtopology.subtopology_id).second) continue;
    return absl::StrCat("Two subtopologies have the id ",
                        QuotedInTopology(subtopology.subtopology_id), ".");
  }
  return "";
}

}  // namespace gyre
