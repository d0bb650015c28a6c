// DescribeTopicPartitions (75): topics in the order of their names, a page of partitions at a time.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_TOPIC_PARTITIONS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_TOPIC_PARTITIONS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDescribeTopicPartitions(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_TOPIC_PARTITIONS_H_
