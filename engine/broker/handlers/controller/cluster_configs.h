// The part that a member of a cluster has in a change of configs. A controller checks the configs
// of topics and groups, but stores any broker config, so the broker that receives a request checks
// those. A value for all brokers also reaches brokers of Apache Kafka, which drop all of these
// values if they cannot take one.
//
// Threads: a handler.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CLUSTER_CONFIGS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CLUSTER_CONFIGS_H_

#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/forwarding/envelope.h"
#include "engine/broker/forwarding/forwarder.h"
#include "engine/broker/metadata/stored_configs.h"

namespace gyre {

// Checks the form of any change, and the rules that broker configs have only in a cluster.
std::optional<ConfigRefusal> CheckConfigsForCluster(const ConfigChange& change);

// The results have the order of `changes`. `close_reason` is null unless the client's connection is
// to be closed instead.
using ForwardedConfigsDone =
    absl::AnyInvocable<void(std::vector<ConfigChangeResult> results, const char* close_reason)>;

// Sends `changes` as the body of `request`. Precondition: resources differ.
void ForwardConfigChanges(Forwarder& forwarder, ForwardedRequest request,
                          std::vector<ConfigChange> changes, bool validate_only,
                          ForwardedConfigsDone done);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CLUSTER_CONFIGS_H_
