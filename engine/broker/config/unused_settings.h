// The broker configs that Kafka changes at run time and that tune something this broker lacks.
// Kafka's tools set them on any broker, so they are checked and stored, and have no effect.
// The exceptions are the two throttled rates, which a member of a cluster reads from the metadata.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_UNUSED_SETTINGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_UNUSED_SETTINGS_H_

#include "absl/types/span.h"
#include "engine/broker/config/setting.h"

namespace gyre {

// Every row is `only_stored`, and has the config's name with dots.
absl::Span<const Setting> UnusedBrokerSettings();

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_UNUSED_SETTINGS_H_
