#include "engine/broker/handlers/controller/cluster_configs.h"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/controller/config_planner.h"
#include "engine/broker/handlers/forwarded/forwarding_failure.h"
#include "proto/alter_configs.h"
#include "proto/incremental_alter_configs.h"

namespace gyre {

namespace {

// Kafka takes a count of threads only between half and twice the broker's own count.
constexpr absl::string_view kThreadCountConfigs[] = {"background.threads", "log.cleaner.threads",
                                                     "num.recovery.threads.per.data.dir",
                                                     "num.replica.fetchers"};

// The limits of connections are the only live flags that Kafka changes for all brokers by the same
// rules.
bool IsSafeForAllBrokers(const std::string& key) {
  const BrokerSetting* setting = FindBrokerSetting(key);
  if (setting != nullptr && setting->row->live) return absl::StartsWith(key, "max.connection");
  return !absl::c_linear_search(kThreadCountConfigs, key);
}

template <typename Request>
std::string EncodeConfigChanges(const std::vector<ConfigChange>& changes, bool validate_only,
                                int16_t version) {
  Request request;
  request.validate_only = validate_only;
  std::deque<std::string> normalized;
  for (const ConfigChange& change : changes) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<int8_t>(change.resource.type);
    resource.resource_name = change.resource.name;
    const bool is_of_brokers = change.resource.type == ConfigResourceType::kBroker;
    for (const ConfigEdit& edit : change.edits) {
      auto& config = resource.configs.emplace_back();
      config.name = edit.key;
      config.value = edit.value;
      // Kafka reads every normalized value, but not every spelling that this broker accepts.
      const BrokerSetting* setting = is_of_brokers ? FindBrokerSetting(edit.key) : nullptr;
      if (setting != nullptr && edit.value && edit.operation == ConfigEdit::Operation::kSet) {
        config.value =
            normalized.emplace_back(NormalizeConfigValue(setting->row->type, *edit.value));
      }
      if constexpr (std::is_same_v<Request, proto::IncrementalAlterConfigsRequest>) {
        config.config_operation = static_cast<int8_t>(edit.operation);
      }
    }
  }
  return EncodeBody(request, version);
}

// The controller answers in an order of its own. False when the answer is malformed or incomplete.
template <typename Response>
bool TryReadConfigResults(const NodeAnswer& answer, std::vector<ConfigChangeResult>& results) {
  Response response;
  if (!TryDecodeForwarded(answer.body, answer.version, response)) return false;
  std::map<ConfigResource, const typename Response::Resource*> by_resource;
  for (const auto& each : response.responses) {
    by_resource[{static_cast<ConfigResourceType>(each.resource_type),
                 std::string(each.resource_name)}] = &each;
  }
  for (ConfigChangeResult& result : results) {
    const auto found = by_resource.find(result.resource);
    if (found == by_resource.end()) return false;
    result.error = found->second->error_code;
    result.message = std::string(found->second->error_message.value_or(""));
  }
  return true;
}

}  // namespace

std::optional<ConfigRefusal> CheckConfigsForCluster(const ConfigChange& change) {
  if (std::optional<ConfigRefusal> refusal = CheckConfigForm(change)) return refusal;
  if (change.resource.type != ConfigResourceType::kBroker) return std::nullopt;
  for (const ConfigEdit& edit : change.edits) {
    if (edit.operation == ConfigEdit::Operation::kDelete) continue;
    if (edit.key == "advertised.listeners") {
      return ConfigRefusal{
          ErrorCode::kInvalidRequest,
          "Cannot update advertised.listeners dynamically: a member of a cluster "
          "registers its addresses when it starts. Change the setting and restart."};
    }
    if (change.resource == AllBrokersResource() && !IsSafeForAllBrokers(edit.key)) {
      return ConfigRefusal{
          ErrorCode::kInvalidRequest,
          absl::StrCat("Cannot set ", edit.key,
                       " for all brokers: a broker of Apache Kafka may be unable to take the "
                       "value. Set the config for each broker by its id.")};
    }
  }
  return std::nullopt;
}

void ForwardConfigChanges(Forwarder& forwarder, ForwardedRequest request,
                          std::vector<ConfigChange> changes, bool validate_only,
                          ForwardedConfigsDone done) {
  if (changes.empty()) return done({}, nullptr);
  const auto encode = request.api == ApiKey::kAlterConfigs
                          ? EncodeConfigChanges<proto::AlterConfigsRequest>
                          : EncodeConfigChanges<proto::IncrementalAlterConfigsRequest>;
  request.body = encode(changes, validate_only, request.version);
  std::vector<ConfigChangeResult> results;
  results.reserve(changes.size());
  for (ConfigChange& change : changes) results.push_back({std::move(change.resource)});
  auto on_answer = [&forwarder, results = std::move(results), done = std::move(done)](
                       const ForwardedRequest& sent,
                       const absl::StatusOr<NodeAnswer>& answer) mutable {
    const auto try_read = sent.api == ApiKey::kAlterConfigs
                              ? TryReadConfigResults<proto::AlterConfigsResponse>
                              : TryReadConfigResults<proto::IncrementalAlterConfigsResponse>;
    if (answer.ok() && try_read(*answer, results)) return done(std::move(results), nullptr);
    const absl::Status status = answer.ok() ? forwarder.RejectAnswer(sent) : answer.status();
    const ForwardingFailure failure = ForwardingFailure::Of(status);
    for (ConfigChangeResult& result : results) {
      result.error = failure.error;
      result.message = failure.message;
    }
    done(std::move(results), ForwardingFailure::ReasonToClose(status));
  };
  forwarder.Forward(std::move(request), std::move(on_answer));
}

}  // namespace gyre
