// Decides from the flags whether gyred is a single node or a member of a cluster, and refuses the
// flags of a member that the cluster could not work with. No controller sees such a registration.
//
// Threads: one, before others start.
#ifndef GYRE_TOOLS_GYRED_FLAGS_CLUSTER_VALUES_H_
#define GYRE_TOOLS_GYRED_FLAGS_CLUSTER_VALUES_H_

#include "absl/status/status.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre {

// Precondition: the bindings of all subjects have filled `options`.
absl::Status ApplyClusterFlags(const FlagValues& given, BrokerServerOptions& options);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_FLAGS_CLUSTER_VALUES_H_
