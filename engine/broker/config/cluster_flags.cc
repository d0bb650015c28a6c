#include "engine/broker/config/cluster_flags.h"

#include <cstdint>

#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/config/server_defaults.h"

namespace gyre {

std::vector<Setting> MembershipFlags() {
  const QuorumConfig quorum;
  return {
      ListSetting("process_roles")
          .Text("With broker, gyred joins the cluster of Apache Kafka's KRaft controllers that the "
                "next flags name. With broker,controller, gyred is a single node and its own "
                "controller. By default gyred joins a cluster if a flag names controllers."),
      ListSetting("controller_quorum_bootstrap_servers")
          .Text("The addresses of some controllers, as HOST:PORT,… gyred asks them for the active "
                "controller."),
      ListSetting("controller_quorum_voters")
          .Text("Every controller of a static quorum, as ID@HOST:PORT,…"),
      ListSetting("controller_listener_names", "CONTROLLER")
          .Text("The name of the controllers' listener; only the first name counts. The name "
                "selects the protocol in listener_security_protocol_map, and the TLS and SASL "
                "settings with its prefix."),
      StringSetting("security_inter_broker_protocol")
          .Text("Without inter_broker_listener_name, brokers use the listener that is named after "
                "this protocol. The default is PLAINTEXT."),
      StringSetting("broker_rack")
          .Text("The rack or zone of this broker. The controller spreads the replicas of a "
                "partition over racks."),
      IntSetting("broker_heartbeat_interval_ms", quorum.heartbeat_interval_ms)
          .AtLeast(1)
          .Text("The time between two heartbeats to the active controller. The controller fences a "
                "broker after its own broker.session.timeout.ms without a heartbeat."),
      IntSetting("initial_broker_registration_timeout_ms", quorum.initial_registration_timeout_ms)
          .AtLeast(1)
          .Text("A start fails if no controller has accepted the broker after this long."),
      IntSetting("controller_quorum_request_timeout_ms", quorum.request_timeout_ms)
          .AtLeast(1)
          .Text("The time that a controller gets to answer a request for the metadata log."),
      IntSetting("controller_quorum_retry_backoff_ms", quorum.retry_backoff_ms)
          .AtLeast(0)
          .Text("The pause after a failed request for the metadata log."),
      IntSetting("log_dir_failure_timeout_ms", quorum.log_dir_failure_timeout_ms)
          .AtLeast(1)
          .Text("The broker stops if the controller has not learned of a failed data directory "
                "after this long, so that other brokers can lead its partitions."),
      BoolSetting("controlled_shutdown_enable", quorum.controlled_shutdown_enable)
          .Text("Have the controller move all leaderships to other brokers before a stop."),
      LongSetting("controlled_shutdown_timeout_ms", kDefaultControlledShutdownTimeoutMs)
          .Between(0, INT32_MAX)
          .Text("The longest wait for the controller's permission to stop. The drain follows "
                "either way."),
  };
}

std::vector<Setting> ReplicationFlags() {
  const BrokerConfig broker;
  const ReplicationConfig& replication = broker.cluster.replication;
  return {
      StringSetting("replica_ack", "disk")
          .OneOf({"disk", "memory"})
          .Text("With disk, a follower reports records to its leader once log_flush counts them as "
                "durable. With memory, a follower reports them once they are appended, as Kafka "
                "does, so a power cut on all replicas can lose acknowledged records."),
      IntSetting("num_replica_fetchers", replication.num_replica_fetchers)
          .Between(1, 64)
          .Text("The number of threads that fetch from leaders. Each thread has one connection to "
                "each leader."),
      IntSetting("replica_lag_time_max_ms", replication.lag_time_max_ms)
          .AtLeast(1)
          .Text("A follower leaves the in-sync set after this long behind its leader."),
      IntSetting("replica_fetch_wait_max_ms", replication.fetch_wait_max_ms)
          .AtLeast(0)
          .Text("The longest time that a follower's fetch waits for records at the leader."),
      IntSetting("replica_fetch_min_bytes", replication.fetch_min_bytes)
          .AtLeast(0)
          .Text("The bytes that a follower's fetch waits for."),
      IntSetting("replica_fetch_max_bytes", replication.fetch_max_bytes)
          .AtLeast(0)
          .Text("The most bytes of one partition in the answer to a follower's fetch. The first "
                "batch may exceed the limit."),
      IntSetting("replica_fetch_response_max_bytes", replication.fetch_response_max_bytes)
          .AtLeast(0)
          .Text("The most bytes of records in the answer to a follower's fetch. The first batch "
                "may exceed the limit."),
      IntSetting("replica_fetch_backoff_ms", replication.fetch_backoff_ms)
          .AtLeast(0)
          .Text("The longest pause of a follower after an error of a partition."),
      IntSetting("replica_socket_timeout_ms", replication.socket_timeout_ms)
          .AtLeast(1)
          .Text("The time that a leader gets to answer a follower."),
      IntSetting("replica_high_watermark_checkpoint_interval_ms",
                 replication.high_watermark_checkpoint_interval_ms)
          .AtLeast(1)
          .Text("The time between two writes of the high watermarks to the data directories."),
      StringSetting("replica_selector_class")
          .Text("The value org.apache.kafka.common.replica.RackAwareReplicaSelector sends a "
                "consumer with client.rack to a replica in that rack. By default consumers read "
                "from the leader."),
      IntSetting("offsets_topic_replication_factor", broker.offsets_topic.replication_factor)
          .Between(1, INT16_MAX)
          .Text("The number of replicas that __consumer_offsets is created with. Groups wait until "
                "the cluster has that many brokers."),
      IntSetting("transaction_state_log_replication_factor",
                 broker.transactions_topic.replication_factor)
          .Between(1, INT16_MAX)
          .Text("The number of replicas that __transaction_state is created with. Transactions "
                "wait until the cluster has that many brokers."),
      IntSetting("transaction_state_log_min_isr", broker.transactions_topic.min_isr)
          .AtLeast(1)
          .Text("The min.insync.replicas that __transaction_state is created with."),
      IntSetting("share_coordinator_state_topic_replication_factor",
                 broker.share_groups_topic.replication_factor)
          .Between(1, INT16_MAX)
          .Text("The number of replicas that __share_group_state is created with."),
      IntSetting("share_coordinator_state_topic_min_isr", broker.share_groups_topic.min_isr)
          .AtLeast(1)
          .Text("The min.insync.replicas that __share_group_state is created with."),
  };
}

}  // namespace gyre
