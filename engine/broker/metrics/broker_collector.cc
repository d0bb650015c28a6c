#include "engine/broker/metrics/broker_collector.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/partitions/storage_health.h"

namespace gyre {
namespace {

bool IsActive(const MetadataImage& image, int32_t broker_id) {
  const auto broker = image.brokers().find(broker_id);
  return broker != image.brokers().end() && !broker->second.fenced;
}

int64_t RequestCount(const PartitionCounts& counts) {
  return counts.produce_requests.load(std::memory_order_relaxed) +
         counts.fetch_requests.load(std::memory_order_relaxed);
}

}  // namespace

void BrokerCollector::Collect(MetricSink& sink) {
  const std::shared_ptr<const MetadataImage> image = metadata_.Current();
  std::vector<TopicView> topics = Look(*image);
  CollectCluster(*image, topics, sink);
  CollectReplicas(topics, sink);
  if (store_ != nullptr) CollectLeadershipChanges(sink);
  CollectDirectories(replicas_.logs(), store_ != nullptr && store_->log_is_offline(), sink);
  sink.Gauge("gyre_metrics_topics_left_out",
             "Topics without series of their own, because --metrics_max_partitions is reached.", "",
             static_cast<double>(LeaveOut(&topics)));
  for (const TopicView& topic : topics) CollectTopic(topic, sink);
}

std::vector<BrokerCollector::TopicView> BrokerCollector::Look(const MetadataImage& image) const {
  const TopicConfigDefaults defaults = TopicDefaults(config_, image);
  const int32_t default_min_isr = EffectiveTopicConfig({}, defaults).min_insync_replicas;
  std::vector<TopicView> topics;
  topics.reserve(image.topic_count());
  for (MetadataImage::TopicPtr& topic : image.Topics()) {
    TopicView& view = topics.emplace_back();
    const int32_t min_isr =
        topic->configs.empty() ? default_min_isr
                               : EffectiveTopicConfig(topic->configs, defaults).min_insync_replicas;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& partition = topic->partitions[i];
      if (partition.replicas.empty()) continue;
      PartitionView& entry = view.partitions.emplace_back();
      entry.index = static_cast<int32_t>(i);
      entry.image = &partition;
      entry.partition = replicas_.Find(topic->name, entry.index);
      entry.is_led_here = partition.leader == config_.node_id && entry.partition &&
                          entry.partition->CheckUsable() == ErrorCode::kNone;
      entry.min_isr = std::min(static_cast<size_t>(min_isr), partition.replicas.size());
      view.was_used |= entry.partition && RequestCount(entry.partition->counts()) > 0;
    }
    view.topic = std::move(topic);
  }
  return topics;
}

void BrokerCollector::CollectCluster(const MetadataImage& image,
                                     const std::vector<TopicView>& topics, MetricSink& sink) const {
  int64_t partitions = 0;
  int64_t offline = 0;
  int64_t imbalanced = 0;
  for (const TopicView& topic : topics) {
    for (const PartitionView& view : topic.partitions) {
      const int32_t leader = view.image->leader;
      ++partitions;
      offline += (leader == config_.node_id ? view.is_led_here : IsActive(image, leader)) ? 0 : 1;
      imbalanced += leader == view.image->replicas.front() ? 0 : 1;
    }
  }
  const int64_t active =
      absl::c_count_if(image.brokers(), [](const auto& entry) { return !entry.second.fenced; });
  // Dashboards sum the controller's metrics over all nodes, so a member's view has other names.
  const char* const prefix =
      store_ != nullptr ? "kafka_controller_kafkacontroller_" : "gyre_cluster_";
  const auto add = [&](absl::string_view name, absl::string_view help, int64_t value) {
    sink.Gauge(absl::StrCat(prefix, name), help, "", static_cast<double>(value));
  };
  if (store_ != nullptr) {
    add("activecontrollercount",
        "1 while this broker can change the cluster's metadata (create topics, …), else 0.",
        store_->AcceptsChanges() ? 1 : 0);
  }
  add("offlinepartitionscount",
      "Partitions without a leader that serves them: nothing is read from them or written to them.",
      offline);
  add("preferredreplicaimbalancecount", "Partitions whose leader is not their first replica.",
      imbalanced);
  add("globaltopiccount", "Topics of the cluster.", static_cast<int64_t>(topics.size()));
  add("globalpartitioncount", "Partitions of the cluster.", partitions);
  add("activebrokercount", "Brokers that take part in the cluster.", active);
  add("fencedbrokercount", "Brokers that are registered and do not take part.",
      static_cast<int64_t>(image.brokers().size()) - active);
  add("lastappliedrecordoffset", "The last metadata record that took effect.", image.offset());
}

void BrokerCollector::CollectLeadershipChanges(MetricSink& sink) const {
  const MetadataStore::LeadershipChanges changes = store_->leadership_changes();
  sink.Counter("kafka_server_replicamanager_isrexpands_total",
               "Times that a set of in-sync replicas grew.", "",
               static_cast<double>(changes.isr_expands));
  sink.Counter("kafka_server_replicamanager_isrshrinks_total",
               "Times that a set of in-sync replicas shrank.", "",
               static_cast<double>(changes.isr_shrinks));
  sink.Counter("kafka_controller_controllerstats_uncleanleaderelections_total",
               "Elections of a leader that was not in sync.", "",
               static_cast<double>(changes.unclean_elections));
}

void BrokerCollector::CollectReplicas(const std::vector<TopicView>& topics,
                                      MetricSink& sink) const {
  int64_t here = 0;
  int64_t led = 0;
  int64_t under_replicated = 0;
  int64_t under_min_isr = 0;
  int64_t at_min_isr = 0;
  int64_t reassigning = 0;
  for (const TopicView& topic : topics) {
    for (const PartitionView& view : topic.partitions) {
      const PartitionImage& image = *view.image;
      here += absl::c_linear_search(image.replicas, config_.node_id) ? 1 : 0;
      if (!view.is_led_here) continue;
      ++led;
      under_replicated += image.isr.size() < image.replicas.size() ? 1 : 0;
      under_min_isr += image.isr.size() < view.min_isr ? 1 : 0;
      at_min_isr += image.isr.size() == view.min_isr ? 1 : 0;
      reassigning += image.adding_replicas.empty() && image.removing_replicas.empty() ? 0 : 1;
    }
  }
  const auto add = [&sink](absl::string_view name, absl::string_view help, int64_t value) {
    sink.Gauge(absl::StrCat("kafka_server_replicamanager_", name), help, "",
               static_cast<double>(value));
  };
  add("partitioncount", "Partitions that this broker has a replica of, the offline ones included.",
      here);
  add("leadercount", "Partitions that this broker leads and serves.", led);
  add("underreplicatedpartitions", "Partitions led here that have a replica out of sync.",
      under_replicated);
  add("underminisrpartitioncount",
      "Partitions led here with fewer replicas in sync than min.insync.replicas.", under_min_isr);
  add("atminisrpartitioncount", "Partitions led here with exactly min.insync.replicas in sync.",
      at_min_isr);
  add("reassigningpartitions", "Partitions led here whose replicas are being moved.", reassigning);
}

size_t BrokerCollector::LeaveOut(std::vector<TopicView>* topics) {
  const auto rank = [this](const TopicView& view) {
    const bool is_told = told_.contains(view.topic->id);
    return view.was_used ? (is_told ? 0 : 1) : (is_told ? 2 : 3);
  };
  const size_t topic_count = topics->size();
  auto room = static_cast<int64_t>(config_.metrics_max_partitions);
  for (const TopicView& view : *topics) room -= static_cast<int64_t>(view.partitions.size());
  if (room < 0) {
    room = config_.metrics_max_partitions;
    absl::c_stable_sort(*topics,
                        [&](const TopicView& a, const TopicView& b) { return rank(a) < rank(b); });
    std::erase_if(*topics, [&room](const TopicView& view) {
      room -= static_cast<int64_t>(view.partitions.size());
      return room < 0;
    });
  }
  told_.clear();
  for (const TopicView& view : *topics) told_.insert(view.topic->id);
  return topic_count - topics->size();
}

void BrokerCollector::CollectTopic(const TopicView& topic, MetricSink& sink) {
  const std::string label = MetricLabel("topic", topic.topic->name);
  for (const TopicCounter& counter : kTopicCounters) {
    int64_t sum = 0;
    for (const PartitionView& view : topic.partitions) {
      if (!view.partition) continue;
      sum += (view.partition->counts().*counter.of_partition).load(std::memory_order_relaxed);
    }
    sink.Counter(counter.MetricName(), counter.help, label, static_cast<double>(sum));
  }
  for (const PartitionView& view : topic.partitions) {
    CollectPartition(MetricLabels(MetricLabel("partition", absl::StrCat(view.index)), label), view,
                     sink);
  }
}

void BrokerCollector::CollectPartition(const std::string& labels, const PartitionView& view,
                                       MetricSink& sink) {
  const auto add = [&](absl::string_view name, absl::string_view help, auto value) {
    sink.Gauge(name, help, labels, static_cast<double>(value));
  };
  if (view.partition) {
    const PartitionLog& log = view.partition->log();
    add("kafka_log_log_size", "Bytes of a partition's segments.", log.size_bytes());
    add("kafka_log_log_numlogsegments", "Segments of a partition.", log.segment_count());
    add("kafka_log_log_logstartoffset", "A partition's first offset.", log.log_start_offset());
    add("kafka_log_log_logendoffset", "The offset after a partition's last record.",
        log.log_end_offset());
  }
  if (!view.is_led_here) return;
  const size_t in_sync = view.image->isr.size();
  const size_t replicas = view.image->replicas.size();
  add("kafka_cluster_partition_replicascount", "Replicas of a partition.", replicas);
  add("kafka_cluster_partition_insyncreplicascount", "Replicas of a partition that are in sync.",
      in_sync);
  add("kafka_cluster_partition_underreplicated", "1 when a replica is out of sync.",
      in_sync < replicas);
  add("kafka_cluster_partition_underminisr", "1 when fewer than min.insync.replicas are in sync.",
      in_sync < view.min_isr);
  add("kafka_cluster_partition_atminisr", "1 when exactly min.insync.replicas are in sync.",
      in_sync == view.min_isr);
}

}  // namespace gyre
