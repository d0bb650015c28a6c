#include "engine/broker/leader/replication_throttle.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/metadata/stored_configs.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Covers the time for which a follower's fetch waits, so that the waits cost no rate.
constexpr double kThrottleBurstSeconds = 1;

}  // namespace

ReplicationThrottle::ReplicationThrottle(Side side, const BrokerConfig& config, const Clock& clock)
    : side_name_(side == Side::kLeader ? "leader" : "follower"),
      config_(config),
      budget_(static_cast<double>(kNoRate), kThrottleBurstSeconds, clock) {}

int64_t ReplicationThrottle::RateIn(const MetadataImage& image) const {
  const std::string name = absl::StrCat(side_name_, ".replication.throttled.rate");
  for (const ConfigResource& resource : {ThisBrokerResource(config_), AllBrokersResource()}) {
    const TopicConfigOverrides& configs = image.ConfigsOf(resource);
    const auto found = configs.find(name);
    int64_t rate = 0;
    if (found != configs.end() && absl::SimpleAtoi(found->second, &rate)) {
      return std::max<int64_t>(rate, 1);
    }
  }
  return kNoRate;
}

ReplicationThrottle::Listed ReplicationThrottle::ListedIn(const TopicImage& topic) const {
  Listed listed;
  const auto found =
      topic.configs.find(absl::StrCat(side_name_, ".replication.throttled.replicas"));
  if (found == topic.configs.end()) return listed;
  for (const absl::string_view item : SplitConfigList(found->second)) {
    listed.has_all |= item == "*";
    const std::pair<absl::string_view, absl::string_view> ids = absl::StrSplit(item, ':');
    int32_t partition = 0;
    int32_t broker = 0;
    if (absl::SimpleAtoi(ids.first, &partition) && absl::SimpleAtoi(ids.second, &broker) &&
        broker == config_.node_id) {
      listed.partitions.insert(partition);
    }
  }
  return listed;
}

void ReplicationThrottle::OnMetadataPublished(const MetadataChanges& changes,
                                              const std::shared_ptr<const MetadataImage>& image) {
  for (const MetadataImage::TopicPtr& topic : changes.removed_topics) {
    MutexLock lock(mutex_);
    listed_.erase(topic->name);
  }
  for (const TopicChange& change : changes.topics) {
    Listed listed = ListedIn(*change.topic);
    MutexLock lock(mutex_);
    if (listed.has_all || !listed.partitions.empty()) {
      listed_[change.topic->name] = std::move(listed);
    } else {
      listed_.erase(change.topic->name);
    }
  }
  const int64_t rate = RateIn(*image);
  if (rate == rate_.load(std::memory_order_relaxed)) return;
  budget_.SetRate(static_cast<double>(rate));
  rate_.store(rate, std::memory_order_relaxed);
  LOG(INFO) << side_name_ << ".replication.throttled.rate is now "
            << (rate == kNoRate ? "unlimited" : absl::StrCat(rate, " bytes a second"));
}

bool ReplicationThrottle::IsThrottled(const TopicPartition& topic_partition) const {
  if (!has_rate()) return false;
  MutexLock lock(mutex_);
  const auto found = listed_.find(topic_partition.topic);
  return found != listed_.end() &&
         (found->second.has_all || found->second.partitions.contains(topic_partition.partition));
}

int64_t ReplicationThrottle::AllowanceBytes() {
  if (!has_rate()) return INT32_MAX;
  return static_cast<int64_t>(std::min<double>(std::ceil(budget_.Allowance(0)), INT32_MAX));
}

int64_t ReplicationThrottle::WaitMs() {
  if (AllowanceBytes() > 0) return 0;
  return static_cast<int64_t>(budget_.Read().debt_seconds * 1000) + 1;
}

void ReplicationThrottle::Record(int64_t size_bytes) {
  if (size_bytes > 0 && has_rate()) budget_.Charge(static_cast<double>(size_bytes));
}

void ReplicationThrottle::Collect(MetricSink& sink) {
  sink.Counter(absl::StrCat("kafka_server_", side_name_, "replication_bytes_total"),
               "Bytes of throttled replicas. The rate of this counter is Kafka's byte-rate.", "",
               budget_.Read().charged);
  if (!has_rate()) return;
  sink.Gauge("gyre_replication_throttle_bytes_per_second",
             "The rate that throttled replicas may take; absent without a limit.",
             MetricLabel("side", side_name_),
             static_cast<double>(rate_.load(std::memory_order_relaxed)));
}

}  // namespace gyre
