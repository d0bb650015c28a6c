// The answer to a consumer's heartbeat (KIP-848).
//
// Threads: values.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_MESSAGES_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_MESSAGES_H_

#include "engine/broker/groups/epochs/heartbeat.h"
#include "proto/consumer_group_heartbeat.h"

namespace gyre {

using ConsumerHeartbeatResult = HeartbeatResult<proto::ConsumerGroupHeartbeatResponse::Assignment>;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_MESSAGES_H_
