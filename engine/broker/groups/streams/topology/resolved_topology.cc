#include "engine/broker/groups/streams/topology/resolved_topology.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace gyre {

namespace {

// "a,b,c and 2 additional topics"
std::string SummarizeTopics(const std::set<absl::string_view>& names) {
  constexpr size_t kShownCount = 3;
  std::vector<absl::string_view> shown;
  for (const absl::string_view name : names) {
    if (shown.size() == kShownCount) {
      return absl::StrCat(absl::StrJoin(shown, ","), " and ", names.size() - kShownCount,
                          " additional topics");
    }
    shown.push_back(name);
  }
  return absl::StrJoin(shown, ",");
}

// Runs the steps of one resolution. A step returns false once the verdict is known. Each step
// derives the same counts as Kafka's, because a coordinator may move between the two brokers.
class TopologyResolver {
 public:
  TopologyResolver(const StreamsTopology& topology, const MetadataImage& image) : image_(image) {
    for (const Subtopology& each : topology.subtopologies) subtopologies_.push_back(&each);
    // Kafka Streams numbers its subtopologies, so "9" comes before "10".
    std::ranges::sort(subtopologies_, {}, [](const Subtopology* each) {
      return std::pair(each->subtopology_id.size(), each->subtopology_id);
    });
  }

  ResolvedTopology Run() && {
    if (FindSourceTopics() && TakeFixedCounts() && DeriveRepartitionCounts() && Copartition() &&
        CountTasks()) {
      CompareInternalTopics();
    }
    return std::move(result_);
  }

 private:
  using Subtopology = StreamsTopology::Subtopology;
  using TopicInfo = StreamsTopology::TopicInfo;
  using Verdict = ResolvedTopology::Verdict;

  template <typename... Parts>
  bool Fail(Verdict verdict, const Parts&... detail) {
    result_.verdict = verdict;
    result_.detail = absl::StrCat(detail...);
    return false;
  }

  // 0 for a topic that does not exist.
  int32_t ExistingCount(absl::string_view name) const {
    const MetadataImage::TopicPtr topic = image_.FindTopic(name);
    return topic == nullptr ? 0 : static_cast<int32_t>(topic->partitions.size());
  }
  int32_t DecidedCount(absl::string_view name) const {
    const auto found = decided_.find(name);
    return found == decided_.end() ? 0 : found->second;
  }
  int32_t Count(absl::string_view name) const {
    const int32_t existing = ExistingCount(name);
    return existing > 0 ? existing : DecidedCount(name);
  }

  // The largest count among the inputs, with `count_of` for the repartition topics.
  int32_t LargestInput(const Subtopology& subtopology,
                       int32_t (TopologyResolver::*count_of)(absl::string_view) const) const {
    int32_t count = 0;
    for (const absl::string_view name : subtopology.source_topics) {
      count = std::max(count, ExistingCount(name));
    }
    for (const TopicInfo& topic : subtopology.repartition_source_topics) {
      count = std::max(count, (this->*count_of)(topic.name));
    }
    return count;
  }

  bool FindSourceTopics() {
    std::set<absl::string_view> missing;
    for (const Subtopology* each : subtopologies_) {
      for (const absl::string_view name : each->source_topics) {
        if (ExistingCount(name) == 0) missing.insert(name);
      }
    }
    return missing.empty() || Fail(Verdict::kMissingSourceTopics, "Source topics ",
                                   SummarizeTopics(missing), " are missing.");
  }

  bool TakeFixedCounts() {
    for (const Subtopology* each : subtopologies_) {
      for (const TopicInfo& topic : each->repartition_source_topics) {
        if (topic.partitions < 0) {
          return Fail(Verdict::kInvalid, "Repartition topic ", topic.name,
                      " has a negative partition count.");
        }
        if (topic.partitions > 0) decided_[topic.name] = fixed_[topic.name] = topic.partitions;
      }
    }
    std::set<int32_t> counts;
    for (const auto& [name, count] : fixed_) counts.insert(count);
    if (counts.size() == 1) only_fixed_count_ = *counts.begin();
    return true;
  }

  // Kafka passes over all subtopologies again and again, and a subtopology decides its sinks as
  // soon as one of its inputs is known. A queue of turns keeps that order without the passes.
  bool DeriveRepartitionCounts() {
    std::set<std::pair<size_t, size_t>> turns;  // of a pass and a subtopology's index
    std::vector<bool> has_turn(subtopologies_.size());
    absl::flat_hash_map<absl::string_view, std::vector<size_t>> readers;
    for (size_t index = 0; index < subtopologies_.size(); ++index) {
      const Subtopology& each = *subtopologies_[index];
      for (const TopicInfo& topic : each.repartition_source_topics) {
        readers[topic.name].push_back(index);
      }
      has_turn[index] = LargestInput(each, &TopologyResolver::DecidedCount) > 0;
      if (has_turn[index]) turns.emplace(0, index);
    }
    while (!turns.empty()) {
      const auto [pass, index] = turns.extract(turns.begin()).value();
      const int32_t count = LargestInput(*subtopologies_[index], &TopologyResolver::DecidedCount);
      for (const absl::string_view sink : subtopologies_[index]->repartition_sink_topics) {
        if (!decided_.try_emplace(sink, count).second) continue;
        for (const size_t reader : readers[sink]) {
          if (!has_turn[reader]) turns.emplace(reader > index ? pass : pass + 1, reader);
          has_turn[reader] = true;
        }
      }
    }
    return std::ranges::all_of(subtopologies_,
                               [this](const Subtopology* each) { return CheckInputs(*each); });
  }

  bool CheckInputs(const Subtopology& subtopology) {
    for (const TopicInfo& topic : subtopology.repartition_source_topics) {
      if (DecidedCount(topic.name) > 0) continue;
      return Fail(Verdict::kInvalid, "The partition count of repartition topic ", topic.name,
                  " cannot be derived: no subtopology writes the topic, or only a loop does.");
    }
    return !subtopology.source_topics.empty() || !subtopology.repartition_source_topics.empty() ||
           Fail(Verdict::kInvalid, "A subtopology has no source topics.");
  }

  bool Copartition() {
    for (const Subtopology* each : subtopologies_) {
      for (const auto& group : each->copartition_groups) {
        if (!CopartitionGroup(*each, group)) return false;
      }
    }
    return true;
  }

  bool CopartitionGroup(const Subtopology& subtopology,
                        const StreamsTopology::CopartitionGroup& group) {
    const auto is_within = [](const std::vector<int16_t>& indexes, size_t size) {
      return std::ranges::all_of(
          indexes, [size](int16_t index) { return index >= 0 && std::cmp_less(index, size); });
    };
    if (!is_within(group.source_topics, subtopology.source_topics.size()) ||
        !is_within(group.repartition_source_topics, subtopology.repartition_source_topics.size())) {
      return Fail(Verdict::kInvalid,
                  "A copartition group names a topic that its subtopology lacks.");
    }
    std::vector<absl::string_view> bound;  // Their counts cannot change, so they must agree.
    std::vector<absl::string_view> free;
    bound.reserve(group.source_topics.size());
    for (const int16_t index : group.source_topics) {
      bound.push_back(subtopology.source_topics[static_cast<size_t>(index)]);
    }
    for (const int16_t index : group.repartition_source_topics) {
      const auto name = subtopology.repartition_source_topics[static_cast<size_t>(index)].name;
      (fixed_.contains(name) ? bound : free).push_back(name);
    }
    // Kafka also applies a fixed count from outside the group.
    int32_t count = bound.empty() ? only_fixed_count_ : Count(bound.front());
    for (const absl::string_view name : bound) {
      if (Count(name) == count) continue;
      return Fail(Verdict::kWrongPartitionCounts,
                  "Following topics do not have the same number of partitions: [{", bound.front(),
                  "=", count, ", ", name, "=", Count(name), "}]");
    }
    if (count == 0) {
      for (const absl::string_view name : free) count = std::max(count, Count(name));
    }
    for (const absl::string_view name : free) decided_[name] = count;
    return true;
  }

  bool CountTasks() {
    auto& counts = result_.internal_partition_counts;
    for (const Subtopology* each : subtopologies_) {
      const int32_t task_count = LargestInput(*each, &TopologyResolver::Count);
      const SubtopologyTasks tasks = {task_count, !each->state_changelog_topics.empty()};
      if (!result_.subtopologies.emplace(each->subtopology_id, tasks).second) {
        return Fail(Verdict::kInvalid, "Two subtopologies have the same id.");
      }
      for (const TopicInfo& topic : each->repartition_source_topics) {
        counts[topic.name] = DecidedCount(topic.name);
        internal_topics_[topic.name] = &topic;
      }
      for (const TopicInfo& topic : each->state_changelog_topics) {
        counts[topic.name] = std::max(counts[topic.name], task_count);
        internal_topics_[topic.name] = &topic;
      }
    }
    return true;
  }

  bool CompareInternalTopics() {
    std::set<absl::string_view> missing;
    for (const auto& [name, count] : result_.internal_partition_counts) {
      const int32_t existing = ExistingCount(name);
      if (existing == 0) missing.insert(name);
      if (existing == 0 || existing == count) continue;
      return Fail(Verdict::kWrongPartitionCounts, "Existing topic ", name,
                  " has different number of partitions: expected ", count, ", found ", existing);
    }
    for (const absl::string_view name : missing) {
      const TopicInfo& info = *internal_topics_.at(name);
      NewTopic& topic = result_.missing_topics.emplace_back();
      topic.name = std::string(name);
      topic.num_partitions = result_.internal_partition_counts.at(name);
      if (info.replication_factor != 0) topic.replication_factor = info.replication_factor;
      for (const auto& config : info.topic_configs) {
        topic.configs.emplace_back(std::string(config.key), std::string(config.value));
      }
    }
    return missing.empty() || Fail(Verdict::kMissingInternalTopics,
                                   "Internal topics are missing: ", SummarizeTopics(missing));
  }

  const MetadataImage& image_;
  std::vector<const Subtopology*> subtopologies_;
  // The counts of repartition topics: all that are known, and those that the topology states.
  absl::flat_hash_map<absl::string_view, int32_t> decided_;
  absl::flat_hash_map<absl::string_view, int32_t> fixed_;
  int32_t only_fixed_count_ = 0;  // 0 unless there are fixed counts and all of them agree
  absl::flat_hash_map<absl::string_view, const TopicInfo*> internal_topics_;
  ResolvedTopology result_;
};

}  // namespace

ResolvedTopology ResolveTopology(const StreamsTopology& topology, const MetadataImage& image) {
  return TopologyResolver(topology, image).Run();
}

}  // namespace gyre
