// The broker configs that only the server above the broker can apply: live flags (decision 0019)
// and the locations of certificates (decision 0031). `keys` are the configs that were just written,
// and `image` holds their values.
//
// Threads: the publisher's, so the server hears of changes in the order of the log.
#ifndef GYRE_ENGINE_BROKER_PUBLISHER_SERVER_CONFIGS_H_
#define GYRE_ENGINE_BROKER_PUBLISHER_SERVER_CONFIGS_H_

#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/server_flags.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// Runs `done` before it returns, unless a key names a live flag of this broker.
void ChangeLiveFlags(const BrokerConfig& config, const ConfigKeys& keys, const MetadataImage& image,
                     ServerFlags::Done done);

// Reloads the stores of each listener for which a key sets the configured location. Reads files. A
// failure is logged, and the old certificate still serves.
void ReloadNamedCertificates(const BrokerConfig& config, const ConfigKeys& keys,
                             const MetadataImage& image);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PUBLISHER_SERVER_CONFIGS_H_
