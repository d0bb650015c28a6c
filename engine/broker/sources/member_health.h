// Judges a member's standing with its controllers, for /health, /ready and the waits of a start and
// a stop.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_SOURCES_MEMBER_HEALTH_H_
#define GYRE_ENGINE_BROKER_SOURCES_MEMBER_HEALTH_H_

#include <cstdint>

#include "absl/status/status.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/quorum/quorum_status.h"

namespace gyre {

// True when no heartbeat was accepted for as long as a session lasts with Kafka's defaults. Either
// the controller has fenced the broker, or no controller is left to do so.
bool HasLostController(const QuorumConfig& config, const MembershipStatus& membership,
                       int64_t now_ms);

// Not OK when clients are no longer sent to the broker. A lost controller alone is no reason: all
// brokers would turn unready at once, although they still serve their partitions.
absl::Status MemberReadiness(const MembershipStatus& membership);

// Also not OK after the controller is lost, and while the metadata cannot be fetched or stored.
absl::Status MemberHealth(const QuorumConfig& config, const MembershipStatus& membership,
                          const ObserverStatus& observer, int64_t now_ms);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SOURCES_MEMBER_HEALTH_H_
