// Sorts a server.properties by the node that the file describes: a member of a cluster, a single
// node, or a node that gyred cannot replace.
//
// Threads: one, before others start.
#ifndef GYRE_TOOLS_GYRED_KAFKA_CONFIG_NODE_ROLES_H_
#define GYRE_TOOLS_GYRED_KAFKA_CONFIG_NODE_ROLES_H_

#include "tools/gyred/flags/flag_registry.h"
#include "tools/gyred/kafka_config/server_properties.h"

namespace gyre {

// True for process.roles=broker, and for a file without roles if a flag names controllers.
bool DescribesMember(const FlagValues& given, const ServerProperties& file);

// Refuses the file of a node whose data or metadata lies partly elsewhere, since gyred would serve
// that node's part as if it were the whole cluster. Drops the settings that only a member has.
void KeepSingleNodeSettings(const FlagValues& given, ServerProperties& file);

// Refuses a metadata.log.dir that is none of the data directories, and else puts it first in
// log.dirs.
void CheckMetadataDirectory(const FlagValues& given, ServerProperties& file);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_KAFKA_CONFIG_NODE_ROLES_H_
