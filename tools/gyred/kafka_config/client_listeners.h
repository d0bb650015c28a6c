// Turns the listeners of a Kafka node into listeners of gyred.
//
// Threads: one, before others start.
#ifndef GYRE_TOOLS_GYRED_KAFKA_CONFIG_CLIENT_LISTENERS_H_
#define GYRE_TOOLS_GYRED_KAFKA_CONFIG_CLIENT_LISTENERS_H_

#include "tools/gyred/flags/flag_registry.h"
#include "tools/gyred/kafka_config/server_properties.h"

namespace gyre {

// Removes the controller's listeners with their settings, resolves host names, and gathers the
// limits of single listeners in listener.overrides. Refuses a listener for clients, also among the
// `given` flags, that has a controller's name or port.
void KeepClientListeners(const FlagValues& given, bool is_member, ServerProperties& file);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_KAFKA_CONFIG_CLIENT_LISTENERS_H_
