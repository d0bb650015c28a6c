#include "engine/broker/handlers/cluster/describe_cluster.h"

#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/handlers/cluster/partition_answers.h"
#include "engine/broker/metadata/listener_brokers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/describe_cluster.h"
#include "proto/wire/endpoint_type.h"

namespace gyre {

void HandleDescribeCluster(const BrokerServices& services, RequestContext context) {
  proto::DescribeClusterRequest request;
  if (!context.Decode(request)) return;
  proto::DescribeClusterResponse response;
  if (request.endpoint_type == kControllerEndpoints) {
    response.error_code = ErrorCode::kMismatchedEndpointType;
    response.error_message =
        "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type "
        "CONTROLLER";
    return context.Reply(response);
  }
  if (request.endpoint_type != kBrokerEndpoints) {
    response.error_code = ErrorCode::kUnsupportedEndpointType;
    response.error_message = "Unsupported endpoint type";
    return context.Reply(response);
  }
  response.cluster_id = services.config.cluster_id;
  const ListenerBrokers brokers(services.metadata.Current(),
                                context.session().listener->bound.listener_name);
  response.controller_id = ControllerIdFor(services.config, brokers);
  for (const BrokerAddress& broker : brokers.all()) {
    if (broker.is_fenced && !request.include_fenced_brokers) continue;
    response.brokers.push_back({.broker_id = broker.id,
                                .host = broker.host,
                                .port = broker.port,
                                .rack = broker.rack,
                                .is_fenced = broker.is_fenced});
  }
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations =
        Rights(services, context).OperationsOn(kClusterResource);
  }
  context.Reply(response);
}

}  // namespace gyre
