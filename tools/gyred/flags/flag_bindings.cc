#include "tools/gyred/flags/flag_bindings.h"

#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/admin/admin_handler.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/config/group_range_flags.h"
#include "engine/broker/config/security_flags.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/config/topic_default_flags.h"
#include "engine/network/connection/connection_quotas.h"
#include "engine/network/server_options.h"
#include "engine/network/socket_server.h"
#include "engine/storage/cleaning/cleaner_config.h"
#include "engine/storage/log/flusher.h"
#include "gflags/gflags.h"
#include "tools/gyred/broker_server.h"
#include "tools/gyred/flags/flag_rules.h"

namespace gyre {

namespace {

bool Parse(const std::string& text, bool* to) { return absl::SimpleAtob(text, to); }
bool Parse(const std::string& text, int32_t* to) { return absl::SimpleAtoi(text, to); }
bool Parse(const std::string& text, int64_t* to) { return absl::SimpleAtoi(text, to); }
bool Parse(const std::string& text, AcceptMode* to) { return ParseAcceptMode(text, to); }
bool Parse(const std::string& text, AdminWrites* to) { return ParseAdminWrites(text, to); }
bool Parse(const std::string& text, Dispatch* to) { return ParseDispatch(text, to); }
bool Parse(const std::string& text, FileTransfer* to) { return ParseFileTransfer(text, to); }

bool Parse(const std::string& text, std::string* to) {
  *to = text;
  return true;
}

bool Parse(const std::string& text, int16_t* to) {
  int32_t number = 0;
  if (!Parse(text, &number) || !std::in_range<int16_t>(number)) return false;
  *to = static_cast<int16_t>(number);
  return true;
}

bool Parse(const std::string& text, ReplicaAck* to) {
  *to = text == "memory" ? ReplicaAck::kMemory : ReplicaAck::kDisk;
  return text == "memory" || text == "disk";
}

bool Parse(const std::string& text, FlushMode* to) {
  for (const FlushMode mode : {FlushMode::kGroup, FlushMode::kInterval, FlushMode::kNone}) {
    if (text != FlushModeName(mode)) continue;
    *to = mode;
    return true;
  }
  return false;
}

bool Parse(const std::string& text, LogIo* to) {
  *to = text == "direct" ? LogIo::kDirect : text == "auto" ? LogIo::kAuto : LogIo::kBuffered;
  return *to != LogIo::kBuffered || text == "buffered";
}

bool Parse(const std::string& text, CleanerCpu* to) {
  *to = text == "idle" ? CleanerCpu::kIdle : CleanerCpu::kShare;
  return text == "idle" || text == "share";
}

bool Parse(const std::string& text, MigrationPolicy* to) {
  constexpr std::pair<const char*, MigrationPolicy> kPolicies[] = {
      {"bidirectional", MigrationPolicy::kBidirectional},
      {"upgrade", MigrationPolicy::kUpgrade},
      {"downgrade", MigrationPolicy::kDowngrade},
      {"disabled", MigrationPolicy::kDisabled}};
  for (const auto& [name, policy] : kPolicies) {
    if (text != name) continue;
    *to = policy;
    return true;
  }
  return false;
}

template <typename T>
absl::Status Store(const std::string& value, T& option) {
  if (Parse(value, &option)) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat("a flag's row allows ", value, ", but its option cannot hold that value"));
}

// Makes a FlagBinding::apply for a field of BrokerServerOptions. A pointer to a member could
// not reach into nested structs.
#define INTO(field) \
  [](const std::string& value, BrokerServerOptions& options) { return Store(value, options.field); }

absl::Status ApplyFormerStallFlag(const std::string& value, BrokerServerOptions& options) {
  int32_t& stall_ms = options.writes.direct_stall_ms;
  return stall_ms == WriteConfig().direct_stall_ms ? Store(value, stall_ms) : absl::OkStatus();
}

absl::Status Call(BrokerServer& server, void (BrokerServer::*setter)(int64_t), int64_t number) {
  (server.*setter)(number);
  return absl::OkStatus();
}

absl::Status Call(BrokerServer& server, absl::Status (BrokerServer::*setter)(int32_t),
                  int32_t number) {
  return (server.*setter)(number);
}

absl::Status Call(BrokerServer& server, absl::Status (SocketServer::*setter)(int32_t),
                  int32_t number) {
  return (server.network().*setter)(number);
}

absl::Status Call(BrokerServer& server, absl::Status (ConnectionQuotas::*setter)(int64_t),
                  int64_t number) {
  return (server.network().connection_quotas().*setter)(number);
}

// Makes a FlagBinding::change from a setter of the server or of one of its parts.
template <typename Result, typename Part, typename Number>
auto Calls(Result (Part::*setter)(Number)) {
  return [setter](const std::string& value, BrokerServer& server) -> absl::Status {
    Number number = 0;
    GYRE_RETURN_IF_ERROR(Store(value, number));
    return Call(server, setter, number);
  };
}

// Binds an option of connections. A live change also reaches the open connections.
template <typename T>
FlagBinding BindConnection(const char* name, T ConnectionOptions::* field) {
  const auto apply = [field](const std::string& value, BrokerServerOptions& options) {
    return Store(value, options.network.processor.connection.*field);
  };
  const auto change = [field](const std::string& value, BrokerServer& server) -> absl::Status {
    ConnectionOptions options = server.network().connection_options();
    GYRE_RETURN_IF_ERROR(Store(value, options.*field));
    return server.network().SetConnectionOptions(options);
  };
  return {name, apply, change};
}

// glog reads its flags for every line, so a change needs no further step.
absl::Status ReadByGlog(const std::string&, BrokerServer&) { return absl::OkStatus(); }

FlagBinding BindTopicDefault(const TopicDefaultFlag& flag) {
  const auto apply = [&flag](const std::string& value, BrokerServerOptions& options) {
    const Setting& config = *flag.topic_config;
    const bool is_given = value != config.default_value ||
                          !gflags::GetCommandLineFlagInfoOrDie(flag.name.c_str()).is_default;
    if (!is_given) return absl::OkStatus();
    options.broker.config.topic_defaults.of_flags[config.name] = value;
    absl::Status status = ValidateTopicDefault(config, value);
    if (status.ok()) status = ValidateTogether({}, options.broker.config.topic_defaults);
    if (status.ok()) return status;
    return absl::InvalidArgumentError(absl::StrCat("--", flag.name, ": ", status.message()));
  };
  return {flag.name.c_str(), apply};
}

FlagBinding BindGroupRange(const GroupRangeFlag& flag) {
  return {flag.name.c_str(), [&flag](const std::string& value, BrokerServerOptions& options) {
            return Store(value, flag.ValueIn(options.broker.config.groups));
          }};
}

std::vector<FlagBinding> ListedBindings() {
  return {
      {"listeners", ApplyListeners},
      {"advertised_listeners", ApplyAdvertisedListeners},
      {"listener_overrides", ApplyListenerOptions, ChangeListenerOptions},
      {"inter_broker_listener_name", ApplyInterBrokerListener},
      {"control_plane_listener_name", ApplyControlPlaneListener},
      {"accept_mode", INTO(network.accept_mode)},

      {"log_dirs", ApplyLogDirs},
      {"log_dirs_lost", ApplyLostLogDirs},
      {"log_min_free_bytes", INTO(broker.directory.min_free_bytes)},
      {"log_max_open_files", INTO(max_open_files)},
      {"num_recovery_threads_per_data_dir", INTO(broker.recovery_thread_count)},
      {"log_flush", INTO(broker.flush_mode)},
      {"log_wal", INTO(broker.wal.is_enabled)},
      {"log_flush_interval_ms", INTO(flush_interval_ms)},
      {"log_flush_gather_ms", INTO(writes.gather_ms)},
      {"log_flush_gather_bytes", INTO(writes.gather_bytes)},
      {"log_io", INTO(writes.io)},
      {"log_direct_min_bytes", INTO(writes.direct_min_bytes)},
      {"log_direct_stall_ms", INTO(writes.direct_stall_ms)},
      {"log_direct_patience_ms", ApplyFormerStallFlag},
      {"log_window_bytes", INTO(writes.window_bytes)},
      {"log_segment_bytes", INTO(broker.config.topic_defaults.segment_bytes)},
      {"message_max_bytes", INTO(broker.config.topic_defaults.max_message_bytes)},
      {"metadata_log_max_record_bytes_between_snapshots",
       INTO(broker.config.metadata_log.bytes_between_snapshots)},
      {"metadata_log_max_snapshot_interval_ms",
       INTO(broker.config.metadata_log.snapshot_interval_ms)},
      {"metadata_max_retention_bytes", INTO(broker.config.metadata_log.retention_bytes)},
      {"metadata_max_retention_ms", INTO(broker.config.metadata_log.retention_ms)},
      {"producer_id_expiration_ms", INTO(broker.config.producers.expiration_ms)},
      {"max_producer_states", INTO(broker.config.producers.max_states)},
      {"max_incremental_fetch_session_cache_slots", INTO(broker.config.fetch_session_cache_slots)},
      {"fetch_session_cache_bytes", INTO(broker.config.fetch_session_cache_bytes)},
      {"fetch_max_bytes", INTO(broker.config.fetch_max_bytes)},

      {"log_retention_check_interval_ms", INTO(broker.config.cleaner.retention_check_interval_ms)},
      {"log_initial_task_delay_ms", INTO(broker.config.cleaner.initial_delay_ms)},
      {"log_retention_trust_future_timestamps",
       INTO(broker.config.cleaner.trusts_future_timestamps)},
      {"log_cleaner_enable", INTO(broker.config.cleaner.compacts)},
      {"log_cleaner_idle_logs", INTO(broker.config.cleaner.compacts_idle_logs)},
      {"log_cleaner_backoff_ms", INTO(broker.config.cleaner.backoff_ms)},
      {"log_cleaner_dedupe_buffer_size", INTO(broker.config.cleaner.dedupe_buffer_bytes)},
      {"log_cleaner_cpu", INTO(broker.config.cleaner.cpu)},
      {"log_cleaner_io_max_bytes_per_second", INTO(broker.config.cleaner.io_max_bytes_per_second)},

      {"node_id", INTO(broker.config.node_id)},
      {"cluster_id", ApplyClusterId},
      {"num_partitions", INTO(broker.config.num_partitions)},
      {"default_replication_factor", INTO(broker.config.default_replication_factor)},
      {"auto_create_topics_enable", INTO(broker.config.auto_create_topics_enable)},
      {"offsets_topic_num_partitions", INTO(broker.config.offsets_topic.num_partitions)},
      {"offsets_topic_segment_bytes", INTO(broker.config.offsets_topic.segment_bytes)},
      {"transaction_state_log_num_partitions",
       INTO(broker.config.transactions_topic.num_partitions)},
      {"transaction_state_log_segment_bytes", INTO(broker.config.transactions_topic.segment_bytes)},
      {"share_coordinator_state_topic_num_partitions",
       INTO(broker.config.share_groups_topic.num_partitions)},
      {"share_coordinator_state_topic_segment_bytes",
       INTO(broker.config.share_groups_topic.segment_bytes)},

      {"process_roles"},  // ApplyClusterFlags reads these five
      {"controller_quorum_bootstrap_servers"},
      {"controller_quorum_voters"},
      {"controller_listener_names"},
      {"security_inter_broker_protocol"},
      {"broker_rack", INTO(broker.config.cluster.rack)},
      {"broker_heartbeat_interval_ms", INTO(broker.config.cluster.quorum.heartbeat_interval_ms)},
      {"initial_broker_registration_timeout_ms",
       INTO(broker.config.cluster.quorum.initial_registration_timeout_ms)},
      {"controller_quorum_request_timeout_ms",
       INTO(broker.config.cluster.quorum.request_timeout_ms)},
      {"controller_quorum_retry_backoff_ms", INTO(broker.config.cluster.quorum.retry_backoff_ms)},
      {"log_dir_failure_timeout_ms", INTO(broker.config.cluster.quorum.log_dir_failure_timeout_ms)},
      {"controlled_shutdown_enable", INTO(broker.config.cluster.quorum.controlled_shutdown_enable)},
      {"controlled_shutdown_timeout_ms", INTO(controlled_shutdown_timeout_ms)},

      {"replica_ack", INTO(broker.config.cluster.replication.ack)},
      {"num_replica_fetchers", INTO(broker.config.cluster.replication.num_replica_fetchers)},
      {"replica_lag_time_max_ms", INTO(broker.config.cluster.replication.lag_time_max_ms)},
      {"replica_fetch_wait_max_ms", INTO(broker.config.cluster.replication.fetch_wait_max_ms)},
      {"replica_fetch_min_bytes", INTO(broker.config.cluster.replication.fetch_min_bytes)},
      {"replica_fetch_max_bytes", INTO(broker.config.cluster.replication.fetch_max_bytes)},
      {"replica_fetch_response_max_bytes",
       INTO(broker.config.cluster.replication.fetch_response_max_bytes)},
      {"replica_fetch_backoff_ms", INTO(broker.config.cluster.replication.fetch_backoff_ms)},
      {"replica_socket_timeout_ms", INTO(broker.config.cluster.replication.socket_timeout_ms)},
      {"replica_high_watermark_checkpoint_interval_ms",
       INTO(broker.config.cluster.replication.high_watermark_checkpoint_interval_ms)},
      {"replica_selector_class", ApplyReplicaSelector},
      {"offsets_topic_replication_factor", INTO(broker.config.offsets_topic.replication_factor)},
      {"transaction_state_log_replication_factor",
       INTO(broker.config.transactions_topic.replication_factor)},
      {"transaction_state_log_min_isr", INTO(broker.config.transactions_topic.min_isr)},
      {"share_coordinator_state_topic_replication_factor",
       INTO(broker.config.share_groups_topic.replication_factor)},
      {"share_coordinator_state_topic_min_isr", INTO(broker.config.share_groups_topic.min_isr)},

      {"group_initial_rebalance_delay_ms", INTO(broker.config.groups.initial_rebalance_delay_ms)},
      {"group_min_session_timeout_ms", INTO(broker.config.groups.min_session_timeout_ms)},
      {"group_max_session_timeout_ms", INTO(broker.config.groups.max_session_timeout_ms)},
      {"group_max_size", INTO(broker.config.groups.max_size)},
      {"offset_metadata_max_bytes", INTO(broker.config.groups.offset_metadata_max_bytes)},
      {"offsets_commit_timeout_ms", INTO(broker.config.groups.offsets_commit_timeout_ms)},
      {"offsets_retention_minutes", INTO(broker.config.groups.offsets_retention_minutes)},
      {"offsets_retention_check_interval_ms",
       INTO(broker.config.groups.offsets_retention_check_interval_ms)},

      {"group_consumer_max_size", INTO(broker.config.groups.consumer.max_size)},
      {"group_consumer_assignors", ApplyAssignors},
      {"group_consumer_migration_policy", INTO(broker.config.groups.consumer.migration_policy)},

      {"group_share_max_size", INTO(broker.config.groups.share.max_size)},
      {"group_share_max_share_sessions", INTO(broker.config.groups.share.max_share_sessions)},
      {"group_share_initialize_retry_interval_ms",
       INTO(broker.config.groups.share.initialize_retry_interval_ms)},
      {"errors_deadletterqueue_topic_name_prefix",
       INTO(broker.config.groups.share.dead_letter_topic_prefix)},
      {"errors_deadletterqueue_auto_create_topics_enable",
       INTO(broker.config.groups.share.creates_dead_letter_topics)},
      {"share_coordinator_snapshot_update_records_per_snapshot",
       INTO(broker.config.share_coordinator.updates_per_snapshot)},
      {"share_coordinator_write_timeout_ms",
       INTO(broker.config.share_coordinator.write_timeout_ms)},
      {"share_coordinator_state_topic_prune_interval_ms",
       INTO(broker.config.share_coordinator.prune_interval_ms)},
      {"share_coordinator_cold_partition_snapshot_interval_ms",
       INTO(broker.config.share_coordinator.cold_snapshot_interval_ms)},

      {"group_streams_max_size", INTO(broker.config.groups.streams.max_size)},
      {"group_streams_rack_aware_assignment_tags",
       INTO(broker.config.groups.streams.rack_aware_assignment_tags)},

      {"transaction_max_timeout_ms", INTO(broker.config.transactions.max_timeout_ms)},
      {"transactional_id_expiration_ms", INTO(broker.config.transactions.id_expiration_ms)},

      {"num_network_threads", INTO(network.num_network_threads),
       Calls(&SocketServer::ResizeNetworkThreads)},
      {"num_io_threads", INTO(network.num_io_threads), Calls(&BrokerServer::ResizeHandlerThreads)},
      BindConnection("dispatch", &ConnectionOptions::dispatch),
      {"queued_max_requests", INTO(network.queued_max_requests)},
      {"request_lane_weights", ApplyLaneWeights, ChangeLaneWeights},
      BindConnection("max_in_flight_requests_per_connection",
                     &ConnectionOptions::max_in_flight_requests_per_connection),
      BindConnection("max_in_flight_bytes_per_connection",
                     &ConnectionOptions::max_in_flight_bytes_per_connection),

      BindConnection("connections_max_idle_ms", &ConnectionOptions::connections_max_idle_ms),
      {"drain_timeout_ms", INTO(drain_timeout_ms), Calls(&BrokerServer::SetDrainTimeout)},
      {"socket_listen_backlog_size", INTO(network.sockets.listen_backlog_size)},
      {"socket_send_buffer_bytes", INTO(network.sockets.send_buffer_bytes)},
      {"socket_receive_buffer_bytes", INTO(network.sockets.receive_buffer_bytes)},
      {"socket_congestion_control", INTO(network.sockets.congestion_control)},

      {"max_connections", INTO(network.max_connections),
       Calls(&ConnectionQuotas::SetMaxConnections)},
      {"max_connections_per_ip", INTO(network.max_connections_per_ip),
       Calls(&ConnectionQuotas::SetMaxConnectionsPerIp)},
      {"max_connections_per_ip_overrides", INTO(network.max_connections_per_ip_overrides),
       ChangeIpCounts},
      {"max_connection_creation_rate", INTO(network.max_connection_creation_rate),
       Calls(&ConnectionQuotas::SetMaxConnectionCreationRate)},
      {"max_connection_creation_rate_per_ip", INTO(network.max_connection_creation_rate_per_ip),
       Calls(&ConnectionQuotas::SetMaxConnectionCreationRatePerIp)},
      {"max_connection_creation_rate_per_ip_overrides",
       INTO(network.max_connection_creation_rate_per_ip_overrides), ChangeIpRates},
      {"quota_window_num", INTO(network.quota_window_num)},
      {"quota_window_size_seconds", INTO(network.quota_window_size_seconds)},

      {"memory_limit_bytes", INTO(network.memory_limit_bytes)},
      {"queued_max_request_bytes", INTO(network.queued_max_request_bytes)},
      BindConnection("socket_request_max_bytes", &ConnectionOptions::socket_request_max_bytes),
      BindConnection("receive_ahead_bytes", &ConnectionOptions::receive_ahead_bytes),

      {"io_backend", ApplyIoBackend},
      {"uring_disable", ApplyUringDisable},
      {"busy_poll_us", INTO(busy_poll_us)},
      {"require_registered_buffers", INTO(network.require_registered_buffers)},
      BindConnection("file_transfer", &ConnectionOptions::file_transfer),
      BindConnection("file_copy_max_bytes", &ConnectionOptions::file_copy_max_bytes),
      BindConnection("zero_copy_min_bytes", &ConnectionOptions::zero_copy_min_bytes),
      BindConnection("zero_copy_max_pinned_bytes", &ConnectionOptions::zero_copy_max_pinned_bytes),

      {"admin_listener", ApplyAdminListener},
      {"admin_writes", INTO(admin.writes)},
      {"admin_max_connections", INTO(admin.max_connections)},
      {"admin_connections_max_idle_ms", INTO(admin.connections_max_idle_ms)},
      {"metrics_max_partitions", INTO(broker.config.metrics_max_partitions)},
      BindConnection("slow_request_log_ms", &ConnectionOptions::slow_request_log_ms),
      {"minloglevel", nullptr, ReadByGlog},

      {"takeover", INTO(takeover.wanted)},
      {"takeover_socket", INTO(takeover.socket)},
      {"takeover_timeout_ms", INTO(takeover.timeout_ms)},
      {"check_config"},  // main reads this flag
      {"config"},        // ImportKafkaConfig reads this flag
      {"doctor"},        // gyred_doctor.cc reads these three
      {"bootstrap"},
      {"client_config"},
  };
}

#undef INTO

}  // namespace

std::vector<FlagBinding> FlagBindings() {
  std::vector<FlagBinding> bindings = ListedBindings();
  for (const TopicDefaultFlag& flag : TopicDefaultFlags()) {
    bindings.push_back(BindTopicDefault(flag));
  }
  for (const GroupRangeFlag& flag : GroupRangeFlags()) bindings.push_back(BindGroupRange(flag));
  // SecurityFromFlags reads these flags once. A binding would run again at every live change.
  for (const Setting& row : SecurityFlags()) bindings.push_back({row.name});
  return bindings;
}

}  // namespace gyre
