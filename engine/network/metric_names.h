// The two vocabularies of a server's metrics. Only the metrics that Kafka has as well have two
// names; engine/docs/engine-metrics.md lists those.
#ifndef GYRE_ENGINE_NETWORK_METRIC_NAMES_H_
#define GYRE_ENGINE_NETWORK_METRIC_NAMES_H_

#include <cstdint>

namespace gyre {

enum class MetricNames : uint8_t {
  kPlain,  // network_requests_total
  kKafka,  // kafka_network_requestmetrics_requests_total, for dashboards made for Kafka
};

constexpr const char* NameIn(MetricNames names, const char* plain, const char* kafka) {
  return names == MetricNames::kPlain ? plain : kafka;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_METRIC_NAMES_H_
