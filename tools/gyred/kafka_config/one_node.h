// Refuses the server.properties of a node whose data or metadata lies partly elsewhere. Alone,
// gyred would serve that node's part as if it were the whole cluster.
//
// Threads: one, before others start.
#ifndef GYRE_TOOLS_GYRED_KAFKA_CONFIG_ONE_NODE_H_
#define GYRE_TOOLS_GYRED_KAFKA_CONFIG_ONE_NODE_H_

#include "tools/gyred/flags/flag_registry.h"
#include "tools/gyred/kafka_config/server_properties.h"

namespace gyre {

void RefuseClusters(const FlagValues& given, ServerProperties& file);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_KAFKA_CONFIG_ONE_NODE_H_
