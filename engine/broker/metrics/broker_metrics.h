// The broker's counters of records and bytes in and out, and of errors by API and code, under the
// Prometheus names of Kafka's metrics. These counters are sums over all topics. Each partition also
// has its own counts (partition_counts.h), which BrokerCollector reports by topic.
//
// Threads: any, on the thread's own cells; Register one thread, before the first request.
#ifndef GYRE_ENGINE_BROKER_METRICS_BROKER_METRICS_H_
#define GYRE_ENGINE_BROKER_METRICS_BROKER_METRICS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/partitions/partition_counts.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/counter.h"
#include "engine/metrics/metric_registry.h"
#include "proto/wire/api_key.h"
#include "proto/wire/error_code.h"

namespace gyre {

struct TopicMetrics {
  // Counts one partition's part of a Produce or Fetch request, which Kafka counts as a request.
  // `own` is null when this broker does not have the partition.
  void CountProduce(PartitionCounts* own, ErrorCode error, int64_t records, int64_t bytes);
  void CountFetch(PartitionCounts* own, ErrorCode error, int64_t bytes);

  Counter messages_in;
  Counter bytes_in;
  Counter bytes_out;
  Counter bytes_rejected;
  Counter produce_requests;
  Counter failed_produce_requests;
  Counter fetch_requests;
  Counter failed_fetch_requests;
};

// Names one counter of TopicMetrics and its counterpart in PartitionCounts.
struct TopicCounter {
  absl::string_view name;  // without the common prefix and suffix
  absl::string_view help;
  Counter TopicMetrics::* of_all;
  std::atomic<int64_t> PartitionCounts::* of_partition;

  std::string MetricName() const;
};
inline constexpr TopicCounter kTopicCounters[] = {
    {"messagesin", "Records that were appended; without a label, of all topics.",
     &TopicMetrics::messages_in, &PartitionCounts::messages_in},
    {"bytesin", "Bytes of batches that were appended; without a label, of all topics.",
     &TopicMetrics::bytes_in, &PartitionCounts::bytes_in},
    {"bytesout", "Bytes of records in answers to Fetch; without a label, of all topics.",
     &TopicMetrics::bytes_out, &PartitionCounts::bytes_out},
    {"bytesrejected", "Bytes of batches that were larger than max.message.bytes.",
     &TopicMetrics::bytes_rejected, &PartitionCounts::bytes_rejected},
    {"totalproducerequests", "Partitions of Produce requests, each as one request.",
     &TopicMetrics::produce_requests, &PartitionCounts::produce_requests},
    {"failedproducerequests", "Partitions of Produce requests that were not appended.",
     &TopicMetrics::failed_produce_requests, &PartitionCounts::failed_produce_requests},
    {"totalfetchrequests", "Partitions that Fetch requests have read, each as one request.",
     &TopicMetrics::fetch_requests, &PartitionCounts::fetch_requests},
    {"failedfetchrequests", "Partitions of Fetch requests that were answered with an error.",
     &TopicMetrics::failed_fetch_requests, &PartitionCounts::failed_fetch_requests},
};

// Counts errors by API and code. A series is created at its first error, which keeps the metrics
// page short.
class ErrorMetrics {
 public:
  // Nothing is counted before Register.
  void Register(MetricRegistry& registry);
  void Count(ApiKey api, ErrorCode code);

 private:
  static constexpr int kFirstCode = static_cast<int>(ErrorCode::kUnknownServerError);
  static constexpr int kLastCode = static_cast<int>(ErrorCode::kControllerIdNotRegistered);
  // The known codes have no gaps. All unknown codes share one more series.
  static constexpr size_t kCodes = kLastCode - kFirstCode + 2;

  struct Series {
    std::atomic<bool> made{false};  // released after `counter` is set
    Counter counter;
  };
  void Make(ApiKey api, ErrorCode code, Series& series);

  MetricRegistry* registry_ = nullptr;
  std::unique_ptr<Series[]> series_;  // [api * kCodes + code]
  Mutex mutex_;                       // serialises Make
};

struct BrokerMetrics {
  void Register(MetricRegistry& registry);

  TopicMetrics topics;
  ErrorMetrics errors;
};

// Calls `visit` for each error code of a response, by the names that its fields have in
// Kafka's schemas.
template <typename Message, typename Visitor>
void ForEachErrorCode(const Message& message, const Visitor& visit) {
  if constexpr (requires { ErrorCode(message.error_code); }) visit(message.error_code);
  const auto each = [&visit](const auto& items) {
    for (const auto& item : items) ForEachErrorCode(item, visit);
  };
  if constexpr (requires { message.topics.begin(); }) each(message.topics);
  if constexpr (requires { message.responses.begin(); }) each(message.responses);
  if constexpr (requires { message.partitions.begin(); }) each(message.partitions);
  if constexpr (requires { message.partition_responses.begin(); })
    each(message.partition_responses);
  if constexpr (requires { message.coordinators.begin(); }) each(message.coordinators);
  if constexpr (requires { message.entries.begin(); }) each(message.entries);
  if constexpr (requires { message.filter_results.begin(); }) each(message.filter_results);
  if constexpr (requires { message.groups.begin(); }) each(message.groups);
  if constexpr (requires { message.members.begin(); }) each(message.members);
  if constexpr (requires { message.results.begin(); }) each(message.results);
  if constexpr (requires { message.replica_election_results.begin(); })
    each(message.replica_election_results);
  if constexpr (requires { message.partition_result.begin(); }) each(message.partition_result);
  if constexpr (requires { message.markers.begin(); }) each(message.markers);
  if constexpr (requires { message.transaction_states.begin(); }) each(message.transaction_states);
  // AddPartitionsToTxn has its own names at every depth.
  if constexpr (requires { message.results_by_transaction.begin(); }) {
    each(message.results_by_transaction);
    each(message.results_by_topic_v3_and_below);
  }
  if constexpr (requires { message.topic_results.begin(); }) each(message.topic_results);
  if constexpr (requires { message.results_by_partition.begin(); }) {
    for (const auto& result : message.results_by_partition) visit(result.partition_error_code);
  }
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METRICS_BROKER_METRICS_H_
