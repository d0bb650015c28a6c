// Names the owner of a set of configs, as Kafka's requests and ConfigRecords do.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_CONFIG_CONFIG_RESOURCE_H_
#define GYRE_ENGINE_BROKER_CONFIG_CONFIG_RESOURCE_H_

#include <compare>
#include <cstdint>
#include <string>

namespace gyre {

// The protocol's numbers. A request may carry any other number.
enum class ConfigResourceType : int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32,
};

// The name of the broker resource whose configs apply to every broker.
inline constexpr char kAllBrokersName[] = "";

struct ConfigResource {
  ConfigResourceType type = ConfigResourceType::kTopic;
  std::string name;

  std::strong_ordering operator<=>(const ConfigResource&) const = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_CONFIG_RESOURCE_H_
