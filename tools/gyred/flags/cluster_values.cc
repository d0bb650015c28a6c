#include "tools/gyred/flags/cluster_values.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/network/endpoint.h"
#include "tools/gyred/broker_server.h"

namespace gyre {
namespace {

constexpr char kVotersFlag[] = "controller_quorum_voters";
constexpr char kBootstrapServersFlag[] = "controller_quorum_bootstrap_servers";

std::string GivenValue(const FlagValues& given, const char* flag) {
  const auto found = given.find(flag);
  return found == given.end() ? "" : found->second;
}

std::vector<std::string> GivenItems(const FlagValues& given, const char* flag) {
  std::vector<std::string> items =
      absl::StrSplit(GivenValue(given, flag), ',', absl::SkipWhitespace());
  for (std::string& item : items) absl::StripAsciiWhitespace(&item);
  return items;
}

absl::StatusOr<ControllerEndpoint> ParseController(const char* flag, absl::string_view text) {
  const bool has_id = absl::string_view(flag) == kVotersFlag;
  const size_t at = text.find('@');
  ControllerEndpoint controller;
  const bool fits_id = has_id ? at != text.npos &&
                                    absl::SimpleAtoi(text.substr(0, at), &controller.node_id) &&
                                    controller.node_id >= 0
                              : at == text.npos;
  const absl::StatusOr<Endpoint> address =
      ParseAdvertisedEndpoint(absl::StrCat("CONTROLLER://", text.substr(at + 1)));
  if (!fits_id || !address.ok()) {
    return BadFlagValue(flag, text,
                        has_id ? "ID@HOST:PORT for each controller, as in 100@controller-1:9093"
                               : "HOST:PORT for each controller, as in controller-1:9093");
  }
  controller.host = address->host;
  controller.port = address->port;
  return controller;
}

absl::Status ReadControllers(const FlagValues& given, BrokerConfig& config) {
  // As in Kafka, the bootstrap servers are asked if there are any.
  for (const char* flag : {kVotersFlag, kBootstrapServersFlag}) {
    std::vector<ControllerEndpoint> controllers;
    for (const std::string& item : GivenItems(given, flag)) {
      GYRE_ASSIGN_OR_RETURN(controllers.emplace_back(), ParseController(flag, item));
      if (controllers.back().node_id != config.node_id) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("--node_id=", config.node_id, " is the id of controller ", item, " in --",
                       flag, "; give the broker an id that no other node has"));
    }
    if (!controllers.empty()) config.cluster.quorum.controllers = std::move(controllers);
  }
  return absl::OkStatus();
}

absl::Status ReadRoles(const FlagValues& given, BrokerServerOptions& options) {
  const std::vector<std::string> listed = GivenItems(given, "process_roles");
  const std::set<std::string> roles(listed.begin(), listed.end());
  BrokerConfig& config = options.broker.config;
  if (roles == std::set<std::string>{"broker", "controller"}) {
    options.broker.may_leave_cluster = true;
    if (GivenItems(given, kVotersFlag).empty() && GivenItems(given, kBootstrapServersFlag).empty())
      return absl::OkStatus();
    return absl::InvalidArgumentError(
        "--process_roles=broker,controller makes gyred a single node, which needs no other "
        "controller; to join the controllers that the flags name, set --process_roles=broker");
  }
  if (!roles.empty() && roles != std::set<std::string>{"broker"}) {
    return BadFlagValue("process_roles", GivenValue(given, "process_roles"),
                        "broker or broker,controller; the controllers of a cluster run Kafka");
  }
  GYRE_RETURN_IF_ERROR(ReadControllers(given, config));
  if (roles.empty() || config.cluster.is_member()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("--process_roles=broker needs controllers; name them in --",
                   kBootstrapServersFlag, "=HOST:PORT,…"));
}

absl::Status ChooseInterBrokerListener(const FlagValues& given, BrokerServerOptions& options) {
  std::string name = GivenValue(given, "inter_broker_listener_name");
  const std::string protocol = GivenValue(given, "security_inter_broker_protocol");
  if (!protocol.empty() && !ParseSecurityProtocol(protocol).has_value()) {
    return BadFlagValue("security_inter_broker_protocol", protocol,
                        "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  }
  if (!name.empty() && !protocol.empty()) {
    return absl::InvalidArgumentError(
        "--inter_broker_listener_name and --security_inter_broker_protocol both choose the "
        "listener for brokers; remove one of them");
  }
  if (name.empty()) name = protocol.empty() ? "PLAINTEXT" : protocol;
  absl::AsciiStrToUpper(&name);
  options.broker.config.cluster.replication.inter_broker_listener_name = name;
  for (ListenerOptions& listener : options.network.listeners) {
    if (listener.endpoint.listener_name != name) continue;
    listener.inter_broker = true;
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("other brokers would connect to listener ", name,
                   ", which --listeners lacks; set --inter_broker_listener_name to the listener "
                   "that all brokers of the cluster use"));
}

absl::Status RefuseControllerListeners(const std::vector<std::string>& names,
                                       const std::vector<ListenerOptions>& listeners) {
  for (const ListenerOptions& listener : listeners) {
    const auto is_its_name = [&](const std::string& name) {
      return absl::EqualsIgnoreCase(name, listener.endpoint.listener_name);
    };
    if (std::ranges::none_of(names, is_its_name)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        listener.endpoint.ToString(),
        " has the name of the controllers' listener but would serve clients; remove it "
        "from --listeners"));
  }
  return absl::OkStatus();
}

absl::Status CheckAdvertisedHost(const ListenerOptions& listener) {
  const Endpoint& endpoint = listener.endpoint;
  const bool binds_all =
      endpoint.host.empty() || endpoint.host == "0.0.0.0" || endpoint.host == "::";
  if (!binds_all || !listener.advertised_host.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      endpoint.ToString(), " binds every address, so other nodes would not know where to connect; ",
      "set --advertised_listeners=", endpoint.listener_name, "://HOST:", endpoint.port));
}

absl::Status CheckFetchTimes(const ReplicationConfig& replication) {
  const int32_t most_ms = std::min(replication.lag_time_max_ms, replication.socket_timeout_ms);
  if (replication.fetch_wait_max_ms <= most_ms) return absl::OkStatus();
  return BadFlagValue(
      "replica_fetch_wait_max_ms", absl::StrCat(replication.fetch_wait_max_ms),
      absl::StrCat("at most ", most_ms, " (replica_lag_time_max_ms, replica_socket_timeout_ms)"));
}

}  // namespace

absl::Status ApplyClusterFlags(const FlagValues& given, BrokerServerOptions& options) {
  GYRE_RETURN_IF_ERROR(ReadRoles(given, options));
  BrokerConfig& config = options.broker.config;
  std::vector<std::string> names = GivenItems(given, "controller_listener_names");
  if (names.empty() && config.cluster.is_member()) names.emplace_back("CONTROLLER");
  GYRE_RETURN_IF_ERROR(RefuseControllerListeners(names, options.network.listeners));
  if (!config.cluster.is_member()) {
    config.cluster = {};
    if (config.default_replication_factor == 1) return absl::OkStatus();
    return BadFlagValue("default_replication_factor",
                        absl::StrCat(config.default_replication_factor),
                        "1: this broker is alone; a second replica needs a cluster, which "
                        "--controller_quorum_bootstrap_servers names");
  }
  config.cluster.quorum.controller_listener_name = absl::AsciiStrToUpper(names.front());
  GYRE_RETURN_IF_ERROR(ChooseInterBrokerListener(given, options));
  for (const ListenerOptions& listener : options.network.listeners) {
    GYRE_RETURN_IF_ERROR(CheckAdvertisedHost(listener));
  }
  return CheckFetchTimes(config.cluster.replication);
}

}  // namespace gyre
