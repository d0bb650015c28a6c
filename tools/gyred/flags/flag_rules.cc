#include "tools/gyred/flags/flag_rules.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/broker_lanes.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/config/group_settings.h"
#include "engine/broker/groups/assignors/assignors.h"
#include "engine/network/connection/connection_quotas.h"
#include "engine/network/connection/ip_limits.h"
#include "engine/network/endpoint.h"
#include "engine/network/listener_overrides.h"
#include "engine/network/server_options.h"
#include "engine/network/socket_server.h"
#include "engine/storage/directory/directory_set.h"
#include "engine/uring/features.h"
#include "engine/uring/io_backend.h"
#include "gflags/gflags.h"
#include "tools/gyred/broker_server.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre {

namespace {

ListenerOptions* FindListener(BrokerServerOptions& options, absl::string_view name) {
  for (ListenerOptions& listener : options.network.listeners) {
    if (listener.endpoint.listener_name == absl::AsciiStrToUpper(name)) return &listener;
  }
  return nullptr;
}

absl::Status NoSuchListener(absl::string_view flag, absl::string_view name) {
  return BadFlagValue(flag, name, "the name of one of --listeners");
}

absl::Status ParseLaneWeights(absl::string_view text, std::vector<RequestLaneOptions>& lanes) {
  for (absl::string_view entry : absl::StrSplit(text, ',', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(entry, ':');
    const auto lane = std::find_if(lanes.begin(), lanes.end(),
                                   [&](const auto& l) { return l.name == parts.first; });
    int32_t weight = 0;
    if (lane == lanes.end() || !absl::SimpleAtoi(parts.second, &weight) || weight < 1 ||
        weight > kMaxLaneWeight) {
      return BadFlagValue("request_lane_weights", entry,
                          absl::StrCat("control, produce, fetch or other, a colon, and a number "
                                       "from 1 to ",
                                       kMaxLaneWeight));
    }
    lane->weight = weight;
  }
  return absl::OkStatus();
}

// `name` is the end of the three flags' names.
// A bound with the flag that sets it, if it has one: "45000 (group_share_min_session_timeout_ms)".
std::string DescribeGroupBound(int64_t bound, const char* config_name) {
  if (config_name == nullptr) return absl::StrCat(bound);
  return absl::StrCat(bound, " (", FlagNameOfConfig(config_name), ")");
}

absl::Status CheckGroupRange(const GroupSetting& setting, const GroupRange& range) {
  const std::string min = DescribeGroupBound(range.min, setting.min_name);
  if (range.max < range.min && setting.max_name != nullptr) {
    return BadFlagValue(FlagNameOfConfig(setting.max_name), absl::StrCat(range.max),
                        absl::StrCat("at least ", min));
  }
  if (range.default_value >= range.min && range.default_value <= range.max) return absl::OkStatus();
  return BadFlagValue(
      FlagNameOfConfig(setting.row.broker_name), absl::StrCat(range.default_value),
      absl::StrCat("from ", min, " to ", DescribeGroupBound(range.max, setting.max_name)));
}

}  // namespace

absl::Status ApplyListeners(const std::string& value, BrokerServerOptions& options) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<Endpoint> endpoints, ParseEndpoints(value),
                        "--listeners");
  for (const Endpoint& endpoint : endpoints) {
    options.network.listeners.emplace_back().endpoint = endpoint;
  }
  return absl::OkStatus();
}

absl::Status ApplyAdvertisedListeners(const std::string& value, BrokerServerOptions& options) {
  if (value.empty()) return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(const std::vector<Endpoint> endpoints, ParseAdvertisedEndpoints(value),
                        "--advertised_listeners");
  for (const Endpoint& endpoint : endpoints) {
    ListenerOptions* const listener = FindListener(options, endpoint.listener_name);
    if (listener == nullptr) {
      return BadFlagValue("advertised_listeners", endpoint.ToString(),
                          "named like one of --listeners");
    }
    listener->advertised_host = endpoint.host;
    listener->advertised_port = endpoint.port;
  }
  return absl::OkStatus();
}

absl::Status ApplyListenerOptions(const std::string& value, BrokerServerOptions& options) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<ListenerOverrides> overrides,
                        ParseListenerOverrides(value), "--listener_overrides");
  return Annotate(ApplyListenerOverrides(overrides, &options.network.listeners),
                  "--listener_overrides");
}

absl::Status ChangeListenerOptions(const std::string& value, BrokerServer& server) {
  return Annotate(server.network().SetListenerOverrides(value), "--listener_overrides");
}

absl::Status ApplyInterBrokerListener(const std::string& value, BrokerServerOptions& options) {
  if (value.empty()) return absl::OkStatus();
  ListenerOptions* const listener = FindListener(options, value);
  if (listener == nullptr) return NoSuchListener("inter_broker_listener_name", value);
  listener->inter_broker = true;
  return absl::OkStatus();
}

absl::Status ApplyControlPlaneListener(const std::string& value, BrokerServerOptions& options) {
  if (value.empty()) return absl::OkStatus();
  ListenerOptions* const listener = FindListener(options, value);
  if (listener == nullptr) return NoSuchListener("control_plane_listener_name", value);
  if (listener->inter_broker || options.network.listeners.size() == 1) {
    return BadFlagValue("control_plane_listener_name", value,
                        "a listener beside that of clients and that of brokers");
  }
  listener->privileged = true;
  return absl::OkStatus();
}

absl::Status ApplyLostLogDirs(const std::string& value, BrokerServerOptions& options) {
  for (const absl::string_view text : absl::StrSplit(value, ',', absl::SkipEmpty())) {
    const std::optional<Uuid> id = Uuid::Parse(text);
    if (!id.has_value())
      return BadFlagValue("log_dirs_lost", value,
                          "directory ids of 22 characters, as /health names them");
    options.broker.lost_directory_ids.push_back(*id);
  }
  return absl::OkStatus();
}

absl::Status ApplyLogDirs(const std::string& value, BrokerServerOptions& options) {
  // Kafka also calls the data directory log.dir, but --log_dir is a flag of glog.
  const gflags::CommandLineFlagInfo log_dir = gflags::GetCommandLineFlagInfoOrDie("log_dir");
  if (value.empty() && !log_dir.is_default) {
    return absl::InvalidArgumentError(
        absl::StrCat("--log_dir=", log_dir.current_value, " is a place for files of log lines; ",
                     "the directory for the data is --log_dirs=", log_dir.current_value));
  }
  if (value.empty()) {
    return absl::InvalidArgumentError(
        "--log_dirs is missing; name the directory that shall hold the data");
  }
  GYRE_RETURN_IF_ERROR(DirectorySet::CheckPaths(DirectorySet::SplitPaths(value)));
  options.broker.log_dir = value;
  return absl::OkStatus();
}

absl::Status ApplyClusterId(const std::string& value, BrokerServerOptions& options) {
  if (value.empty()) return absl::OkStatus();
  if (!IsClusterId(value))
    return BadFlagValue("cluster_id", value, "22 characters of URL-safe base64");
  options.broker.directory.cluster_id = value;
  return absl::OkStatus();
}

absl::Status ApplyReplicaSelector(const std::string& value, BrokerServerOptions& options) {
  constexpr char kRackAware[] = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
  options.broker.config.cluster.replication.fetch_from_rack = value == kRackAware;
  if (value.empty() || value == kRackAware) return absl::OkStatus();
  return BadFlagValue("replica_selector_class", value,
                      absl::StrCat("empty or ", kRackAware, "; gyred loads no Java class"));
}

absl::Status ApplyAssignors(const std::string& value, BrokerServerOptions& options) {
  const std::vector<absl::string_view> names = absl::StrSplit(value, ',');
  if (ParseAssignors(value).size() != names.size()) {
    return BadFlagValue("group_consumer_assignors", value,
                        "uniform, range, or both with a comma between them; gyred loads no "
                        "assignor from a Java class");
  }
  options.broker.config.groups.consumer.assignors = value;
  return absl::OkStatus();
}

absl::Status ApplyLaneWeights(const std::string& value, BrokerServerOptions& options) {
  options.network.lanes = DefaultLanes();
  return ParseLaneWeights(value, options.network.lanes);
}

absl::Status ChangeLaneWeights(const std::string& value, BrokerServer& server) {
  std::vector<RequestLaneOptions> lanes = DefaultLanes();
  GYRE_RETURN_IF_ERROR(ParseLaneWeights(value, lanes));
  return server.network().SetLaneWeights(lanes);
}

absl::Status ChangeIpCounts(const std::string& value, BrokerServer& server) {
  GYRE_ASSIGN_OR_RETURN(IpLimits counts, ParseIpCounts(value),
                        "--max_connections_per_ip_overrides");
  return server.network().connection_quotas().SetMaxConnectionsPerIpOverrides(std::move(counts));
}

absl::Status ChangeIpRates(const std::string& value, BrokerServer& server) {
  constexpr char kFlag[] = "--max_connection_creation_rate_per_ip_overrides";
  GYRE_ASSIGN_OR_RETURN(IpLimits rates, ParseIpRates(value), kFlag);
  ConnectionQuotas& quotas = server.network().connection_quotas();
  return Annotate(quotas.SetMaxConnectionCreationRatePerIpOverrides(std::move(rates)), kFlag);
}

absl::Status ApplyIoBackend(const std::string& value, BrokerServerOptions& options) {
  GYRE_ASSIGN_OR_RETURN(options.io_backend, uring::ParseIoBackend(value), "--io_backend");
  return absl::OkStatus();
}

absl::Status ApplyUringDisable(const std::string& value, BrokerServerOptions& options) {
  GYRE_ASSIGN_OR_RETURN(options.uring_hidden, uring::ParseDisabled(value),
                        absl::StrCat("--uring_disable=", value));
  return absl::OkStatus();
}

absl::Status ApplyAdminListener(const std::string& value, BrokerServerOptions& options) {
  if (value.empty()) return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(options.admin.endpoint, ParseHostPort(value), "--admin_listener");
  options.admin.endpoint.listener_name = "ADMIN";
  options.admin.enabled = true;
  return absl::OkStatus();
}

absl::Status CheckGroupRangeFlags(const GroupConfig& groups, absl::string_view prefix) {
  for (const GroupSetting& setting : GroupSettings()) {
    if (setting.range == nullptr || !absl::StartsWith(setting.row.name, prefix)) continue;
    GYRE_RETURN_IF_ERROR(CheckGroupRange(setting, setting.range(groups)));
  }
  const GroupSetting& heartbeat = *FindGroupSetting(absl::StrCat(prefix, "heartbeat.interval.ms"));
  const GroupSetting& session = *FindGroupSetting(absl::StrCat(prefix, "session.timeout.ms"));
  const int64_t session_ms = session.range(groups).default_value;
  if (heartbeat.range(groups).default_value < session_ms) return absl::OkStatus();
  return BadFlagValue(FlagNameOfConfig(heartbeat.row.broker_name), heartbeat.StaticDefault(groups),
                      "less than " + DescribeGroupBound(session_ms, session.row.broker_name));
}

absl::Status CheckFlagsTogether(const BrokerServerOptions& options) {
  const SocketServerOptions& network = options.network;
  if (network.max_connections_per_ip == 0 && network.max_connections_per_ip_overrides.empty()) {
    return absl::InvalidArgumentError(
        "--max_connections_per_ip=0 refuses every address; it needs "
        "--max_connections_per_ip_overrides");
  }
  const auto& groups = options.broker.config.groups;
  if (groups.max_session_timeout_ms < groups.min_session_timeout_ms) {
    return BadFlagValue("group_max_session_timeout_ms", absl::StrCat(groups.max_session_timeout_ms),
                        absl::StrCat("from ", groups.min_session_timeout_ms,
                                     " (group_min_session_timeout_ms) to ", INT32_MAX));
  }
  for (const absl::string_view prefix : kGroupConfigPrefixes) {
    GYRE_RETURN_IF_ERROR(CheckGroupRangeFlags(groups, prefix));
  }
  // The budget must hold the largest request and its length.
  const int64_t least_bytes = network.processor.connection.socket_request_max_bytes + kLengthBytes;
  if (network.queued_max_request_bytes > 0 && network.queued_max_request_bytes < least_bytes) {
    return BadFlagValue("queued_max_request_bytes", absl::StrCat(network.queued_max_request_bytes),
                        absl::StrCat("-1, 0 or from ", least_bytes,
                                     " (socket_request_max_bytes and its length) to ", INT64_MAX));
  }
  return absl::OkStatus();
}

}  // namespace gyre
