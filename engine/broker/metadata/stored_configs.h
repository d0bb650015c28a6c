// Finds the resources that have configs, and the configs that the metadata log holds for this
// broker.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_METADATA_STORED_CONFIGS_H_
#define GYRE_ENGINE_BROKER_METADATA_STORED_CONFIGS_H_

#include <optional>
#include <string>

#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/server_flags.h"
#include "engine/broker/metadata/metadata_image.h"
#include "proto/wire/error_code.h"

namespace gyre {

ConfigResource ThisBrokerResource(const BrokerConfig& config);
ConfigResource AllBrokersResource();

struct ConfigRefusal {
  ErrorCode error;
  std::string message;
};

// Null if this broker answers for `resource`.
std::optional<ConfigRefusal> CheckConfigResource(const ConfigResource& resource,
                                                 const BrokerConfig& config,
                                                 const MetadataImage& image);

// The live flags that have a stored value. This broker's value hides the value of all brokers.
FlagTargets StoredFlags(const BrokerConfig& config, const MetadataImage& image);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_STORED_CONFIGS_H_
