// The broker configs that Kafka changes at run time and that tune something this broker lacks.
// Kafka's tools set them on any broker, so they are checked and stored, and have no effect.
// The exceptions are read from the metadata: the rate of moves between data directories, and in a
// cluster the two throttled rates of replication.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_UNUSED_SETTINGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_UNUSED_SETTINGS_H_

#include "absl/types/span.h"
#include "engine/broker/config/setting.h"

namespace gyre {

// Every row has the config's name with dots. All but the rate of moves are `only_stored`.
absl::Span<const Setting> UnusedBrokerSettings();

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_UNUSED_SETTINGS_H_
