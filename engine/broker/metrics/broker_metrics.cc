#include "engine/broker/metrics/broker_metrics.h"

#include "absl/strings/str_cat.h"
#include "engine/metrics/exposition.h"

namespace gyre {

namespace {

// Adds `amount` to the sum over all topics and to the partition's own count.
void Add(Counter all, PartitionCounts* own, std::atomic<int64_t> PartitionCounts::* count,
         int64_t amount) {
  if (amount == 0) return;
  all.Add(amount);
  if (own != nullptr) (own->*count).fetch_add(amount, std::memory_order_relaxed);
}

// Kafka times the fetches of consumers and followers separately, and alert rules ask for
// FetchConsumer. This broker refuses followers, so FetchConsumer is a view of Fetch.
void AddFetchConsumer(MetricRegistry& registry) {
  const std::string fetch = MetricLabel("request", ApiKeyName(ApiKey::kFetch));
  const std::string consumer = MetricLabel("request", "FetchConsumer");
  for (const absl::string_view phase :
       {"requestqueue", "local", "remote", "throttle", "responsequeue", "responsesend", "total"}) {
    const std::string name = absl::StrCat("kafka_network_requestmetrics_", phase, "timems");
    const HistogramFormat format = HistogramFormat::NanosecondsAsMilliseconds();
    const absl::string_view help = "Milliseconds that requests took; see gyre_request_duration.";
    registry.AddHistogramView(name, help, consumer,
                              registry.AddHistogram(name, help, fetch, format), format);
  }
}

}  // namespace

std::string TopicCounter::MetricName() const {
  return absl::StrCat("kafka_server_brokertopicmetrics_", name, "_total");
}

void TopicMetrics::CountProduce(PartitionCounts* own, ErrorCode error, int64_t records,
                                int64_t bytes) {
  Add(produce_requests, own, &PartitionCounts::produce_requests, 1);
  if (error == ErrorCode::kNone) {
    Add(messages_in, own, &PartitionCounts::messages_in, records);
    Add(bytes_in, own, &PartitionCounts::bytes_in, bytes);
    return;
  }
  Add(failed_produce_requests, own, &PartitionCounts::failed_produce_requests, 1);
  if (error == ErrorCode::kMessageTooLarge) {
    Add(bytes_rejected, own, &PartitionCounts::bytes_rejected, bytes);
  }
}

void TopicMetrics::CountFetch(PartitionCounts* own, ErrorCode error, int64_t bytes) {
  Add(fetch_requests, own, &PartitionCounts::fetch_requests, 1);
  if (error != ErrorCode::kNone) {
    Add(failed_fetch_requests, own, &PartitionCounts::failed_fetch_requests, 1);
  }
  Add(bytes_out, own, &PartitionCounts::bytes_out, bytes);
}

void BrokerMetrics::Register(MetricRegistry& registry) {
  errors.Register(registry);
  for (const TopicCounter& counter : kTopicCounters) {
    topics.*counter.of_all = registry.AddCounter(counter.MetricName(), counter.help);
  }
  AddFetchConsumer(registry);
}

void ErrorMetrics::Register(MetricRegistry& registry) {
  registry_ = &registry;
  series_ = std::make_unique<Series[]>(size_t{kApiKeyCount} * kCodes);
}

void ErrorMetrics::Count(ApiKey api, ErrorCode code) {
  if (registry_ == nullptr) return;
  const int value = static_cast<int>(code);
  const bool listed = value >= kFirstCode && value <= kLastCode;
  const size_t index = listed ? static_cast<size_t>(value - kFirstCode) : kCodes - 1;
  Series& series = series_[static_cast<size_t>(api) * kCodes + index];
  if (!series.made.load(std::memory_order_acquire)) [[unlikely]]
    Make(api, code, series);
  series.counter.Increment();
}

void ErrorMetrics::Make(ApiKey api, ErrorCode code, Series& series) {
  MutexLock lock(mutex_);
  if (series.made.load(std::memory_order_relaxed)) return;
  series.counter = registry_->AddCounter(
      "kafka_network_requestmetrics_errors_total",
      "Error codes of answers, NONE among them; one for each partition or topic of an answer.",
      MetricLabels(MetricLabel("request", ApiKeyName(api)),
                   MetricLabel("error", ErrorCodeName(code))));
  series.made.store(true, std::memory_order_release);
}

}  // namespace gyre
