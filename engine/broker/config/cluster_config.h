// The settings of a broker that is a member of a KRaft cluster. The names and the defaults are
// Kafka's, unless a comment says otherwise.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_CONFIG_CLUSTER_CONFIG_H_
#define GYRE_ENGINE_BROKER_CONFIG_CLUSTER_CONFIG_H_

#include <cstdint>
#include <string>
#include <vector>

namespace gyre {

struct ControllerEndpoint {
  int32_t node_id = -1;  // -1: a bootstrap server, whose id is not known
  std::string host;
  uint16_t port = 0;
};

struct QuorumConfig {
  // Empty on a single node, which is its own controller.
  std::vector<ControllerEndpoint> controllers;
  std::string controller_listener_name;
  int32_t request_timeout_ms = 2000;
  int32_t retry_backoff_ms = 20;
  int32_t heartbeat_interval_ms = 2000;
  int32_t initial_registration_timeout_ms = 60'000;
  int32_t log_dir_failure_timeout_ms = 30'000;
  bool controlled_shutdown_enable = true;
};

// The offset that a follower reports to its leader.
enum class ReplicaAck : uint8_t {
  kDisk,    // the end of the records that the follower's flush mode counts as durable
  kMemory,  // the end of the log, as in Kafka
};

struct ReplicationConfig {
  std::string inter_broker_listener_name = "PLAINTEXT";
  ReplicaAck ack = ReplicaAck::kDisk;  // Gyre's own
  int32_t num_replica_fetchers = 1;
  int32_t lag_time_max_ms = 30'000;
  int32_t fetch_wait_max_ms = 500;
  int32_t fetch_min_bytes = 1;
  int32_t fetch_max_bytes = 1 << 20;  // of one partition
  int32_t fetch_response_max_bytes = 10 << 20;
  int32_t fetch_backoff_ms = 1000;
  int32_t socket_timeout_ms = 30'000;
  int32_t high_watermark_checkpoint_interval_ms = 5000;
  // Kafka's RackAwareReplicaSelector: a consumer is sent to a replica in its own rack.
  bool fetch_from_rack = false;
};

struct ClusterConfig {
  bool is_member() const { return !quorum.controllers.empty(); }

  std::string rack;  // empty: none
  QuorumConfig quorum;
  ReplicationConfig replication;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_CLUSTER_CONFIG_H_
