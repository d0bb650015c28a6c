// Has the missing internal topics of a streams group created in the name of a heartbeat's client.
//
// Threads: any, without blocking.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_TOPOLOGY_TOPICS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_TOPOLOGY_TOPICS_H_

#include <string>
#include <vector>

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/controller/provisioner.h"

namespace gyre {

// Does not wait for the topics. The client needs CREATE on the cluster or on every topic, or none
// is created. Returns the reason of a refusal or of an earlier attempt's failure, as a sentence for
// the heartbeat's status; else nothing.
std::string CreateTopologyTopics(const BrokerServices& services, const RequestContext& context,
                                 std::vector<NewTopic> topics);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_TOPOLOGY_TOPICS_H_
