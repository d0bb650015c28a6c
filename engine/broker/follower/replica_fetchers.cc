#include "engine/broker/follower/replica_fetchers.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/broker/follower/fetcher_context.h"
#include "engine/broker/follower/leader_fetcher.h"
#include "engine/broker/metadata/features.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Kafka's name for the thread that does a fetcher's work.
std::string FetcherLabel(const std::pair<size_t, int32_t>& id) {
  return MetricLabel("clientId", absl::StrCat("ReplicaFetcherThread-", id.first, "-", id.second));
}

}  // namespace

ReplicaFetchers::ReplicaFetchers(ReplicaFetchersOptions options)
    : threads_(std::move(options.threads)),
      context_(new FetcherContext{.config = *options.config,
                                  .clock = *options.clock,
                                  .contacts = *options.contacts,
                                  .find_replica = std::move(options.find_replica),
                                  .throttle = *options.throttle,
                                  .memory_bytes = options.memory_bytes,
                                  .log_thread_count = options.log_thread_count,
                                  .roll_threads = std::move(options.roll_threads)}) {
  CHECK(!threads_.empty());
}

ReplicaFetchers::~ReplicaFetchers() = default;

ReplicaFetchers::FetcherId ReplicaFetchers::FetcherOf(const FollowerDuty& duty) const {
  // The leaders of a topic take turns, so the plain number would put each leader on one thread.
  const uint64_t hash =
      Random(duty.key().topic_id.lo + static_cast<uint64_t>(duty.key().partition)).Next();
  return {hash % threads_.size(), duty.leader_id()};
}

void ReplicaFetchers::OnMetadataPublished(const MetadataChanges& changes,
                                          const std::shared_ptr<const MetadataImage>& image) {
  context_->fetch_version.store(ReplicaFetchVersion(image->FeatureLevel(kMetadataVersionFeature)),
                                std::memory_order_relaxed);
  Reassignments reassignments;
  MutexLock lock(mutex_);
  for (const MetadataImage::TopicPtr& topic : changes.removed_topics) {
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      Assign(*topic, index, nullptr, reassignments);
    }
  }
  for (const auto& [topic, indexes] : changes.topics) {
    for (const int32_t index : indexes) {
      Assign(*topic, index, &topic->partitions[static_cast<size_t>(index)], reassignments);
    }
  }
  for (auto& [id, reassignment] : reassignments) {
    NodeThread& thread = *threads_[id.first];
    std::unique_ptr<LeaderFetcher>& fetcher = fetchers_[id];
    if (fetcher == nullptr) fetcher = std::make_unique<LeaderFetcher>(id.second, thread, *context_);
    thread.Post([fetcher = fetcher.get(), change = std::move(reassignment)] {
      fetcher->Reassign(change.dropped, change.added);
    });
  }
}

void ReplicaFetchers::Assign(const TopicImage& topic, int32_t index, const PartitionImage* image,
                             Reassignments& reassignments) {
  const int32_t node_id = context_->config.node_id;
  const bool follows = image != nullptr && image->leader != kNoLeader && image->leader != node_id &&
                       absl::c_linear_search(image->replicas, node_id);
  const FollowedKey key = {topic.id, index};
  auto found = duties_.find(key);
  if (found != duties_.end() && !(follows && found->second->leader_id() == image->leader &&
                                  found->second->leader_epoch() == image->leader_epoch)) {
    reassignments[FetcherOf(*found->second)].dropped.push_back(key);
    duties_.erase(std::exchange(found, duties_.end()));
  }
  if (!follows) return;
  const bool is_in_sync = absl::c_linear_search(image->isr, node_id);
  if (found == duties_.end()) {
    const bool is_electable =
        is_in_sync || absl::c_linear_search(image->eligible_leader_replicas, node_id);
    const auto duty =
        std::make_shared<FollowerDuty>(topic.id, TopicPartition{topic.name, index}, image->leader,
                                       image->leader_epoch, is_electable);
    found = duties_.emplace(key, duty).first;
    reassignments[FetcherOf(*duty)].added.push_back(duty);
  }
  found->second->set_in_sync(is_in_sync);
}

std::optional<FollowerStatus> ReplicaFetchers::StatusOf(const Uuid& topic_id,
                                                        int32_t partition) const {
  MutexLock lock(mutex_);
  const auto found = duties_.find({topic_id, partition});
  if (found == duties_.end()) return std::nullopt;
  return found->second->status();
}

void ReplicaFetchers::CheckInvariants() const {
  MutexLock lock(mutex_);
  for (const auto& [id, fetcher] : fetchers_) fetcher->CheckInvariants();
}

void ReplicaFetchers::Collect(MetricSink& sink) {
  CollectLags(sink);
  const auto count = [&](const char* name, const char* help, const std::atomic<int64_t>& value) {
    sink.Counter(name, help, "", static_cast<double>(value.load(std::memory_order_relaxed)));
  };
  count("gyre_follower_truncations_total",
        "Times that a replica here dropped records which its leader does not have.",
        context_->truncation_count);
  count("gyre_follower_committed_truncations_total",
        "Truncations that dropped committed records, after an unclean election.",
        context_->committed_truncation_count);
  count("gyre_follower_log_restarts_total",
        "Times that a replica here was emptied, because its leader's log starts beyond its end.",
        context_->restart_count);
  count("gyre_follower_bad_answers_total",
        "Answers of leaders that were refused as damaged or contradictory.",
        context_->bad_answer_count);
  int64_t fetched_bytes = 0;
  MutexLock lock(mutex_);
  for (const auto& [id, fetcher] : fetchers_) {
    fetched_bytes += fetcher->fetched_bytes();
    sink.Counter("kafka_server_fetcherstats_requests_total", "Fetches from one leader.",
                 FetcherLabel(id), static_cast<double>(fetcher->request_count()));
    sink.Counter("kafka_server_fetcherstats_bytes_total", "Bytes of records from one leader.",
                 FetcherLabel(id), static_cast<double>(fetcher->fetched_bytes()));
  }
  sink.Counter("kafka_server_brokertopicmetrics_replicationbytesin_total",
               "Bytes of records that this broker has fetched from leaders.", "",
               static_cast<double>(fetched_bytes));
}

void ReplicaFetchers::CollectLags(MetricSink& sink) {
  std::vector<std::pair<int64_t, std::shared_ptr<FollowerDuty>>> lags;
  int64_t failed_count = 0;
  {
    MutexLock lock(mutex_);
    for (const auto& [key, duty] : duties_) {
      const FollowerStatus status = duty->status();
      failed_count += status.has_failed ? 1 : 0;
      if (status.lag >= 0) lags.emplace_back(status.lag, duty);
    }
  }
  absl::c_stable_sort(lags, [](const auto& a, const auto& b) { return a.first > b.first; });
  const std::string label = MetricLabel("clientId", "Replica");
  sink.Gauge("kafka_server_replicafetchermanager_maxlag",
             "The most offsets by which a replica here is behind its leader's high watermark.",
             label, lags.empty() ? 0 : static_cast<double>(lags.front().first));
  sink.Gauge("kafka_server_replicafetchermanager_failedpartitionscount",
             "Replicas here that cannot follow their leader until a fault is mended.", label,
             static_cast<double>(failed_count));
  lags.resize(std::min(lags.size(), static_cast<size_t>(context_->config.metrics_max_partitions)));
  for (const auto& [lag, duty] : lags) {
    const std::string partition =
        MetricLabels(MetricLabel("partition", absl::StrCat(duty->name().partition)),
                     MetricLabel("topic", duty->name().topic));
    sink.Gauge("kafka_server_fetcherlagmetrics_consumerlag",
               "The offsets by which a replica here is behind its leader's high watermark.",
               MetricLabels(FetcherLabel(FetcherOf(*duty)), partition), static_cast<double>(lag));
  }
}

}  // namespace gyre
