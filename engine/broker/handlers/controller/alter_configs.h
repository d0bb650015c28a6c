// AlterConfigs (33) replaces all configs of a resource; IncrementalAlterConfigs (44) edits single
// configs. Both take the same steps:
//
//   the server checks live flags -> the controller stores -> the server applies -> answer
//
// In a cluster the answer follows the controller's, and each broker applies the configs when the
// metadata log brings them (cluster_configs.h).
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_ALTER_CONFIGS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_ALTER_CONFIGS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleAlterConfigs(const BrokerServices& services, RequestContext context);
void HandleIncrementalAlterConfigs(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_ALTER_CONFIGS_H_
