#include "engine/broker/handlers/controller/certificate_reloads.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/security/tls/certificate_reloader.h"
#include "engine/broker/security/tls/store_keys.h"

namespace gyre {
namespace {

// Scripts for Kafka send these keys along with a location. Their values are not used: the content
// decides a store's type, and comparing a password would let a client guess the password.
constexpr absl::string_view kCompanions[] = {"ssl.keystore.type", "ssl.truststore.type",
                                             "ssl.keystore.password", "ssl.truststore.password",
                                             "ssl.key.password"};

bool IsTlsEdit(const ConfigEdit& edit) {
  return edit.operation != ConfigEdit::Operation::kDelete &&
         absl::StartsWith(ListenerKey::Split(edit.key).name, "ssl.");
}

// No message quotes a value, which may be a password or a key.
absl::Status CheckEdit(const BrokerConfig& config, const ConfigEdit& edit,
                       const std::set<std::string>& reloaded) {
  const ListenerKey key = ListenerKey::Split(edit.key);
  if (key.listener.empty()) {
    return absl::InvalidArgumentError("the key needs the prefix listener.name.<listener>.");
  }
  if (edit.operation != ConfigEdit::Operation::kSet) {
    return absl::InvalidArgumentError("the operation must be SET");
  }
  if (key.is_store_location()) {
    if (edit.value == config.security.Text(key.name, key.listener)) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "another path needs a restart; replace the configured file, or the target of its link, and "
        "set the configured path again");
  }
  if (absl::c_linear_search(kCompanions, key.name) && reloaded.contains(key.listener)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError("a change of this setting needs a restart");
}

absl::Status Reload(const BrokerConfig& config, const ConfigResource& resource,
                    const std::vector<ConfigEdit>& edits, bool validate_only) {
  std::set<std::string> listeners;
  for (const ConfigEdit& edit : edits) {
    const ListenerKey key = ListenerKey::Split(edit.key);
    if (key.is_store_location()) listeners.insert(key.listener);
  }
  for (const ConfigEdit& edit : edits) {
    GYRE_RETURN_IF_ERROR(CheckEdit(config, edit, listeners), edit.key);
  }
  if (resource != ThisBrokerResource(config)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the stores belong to one broker; name broker ", config.node_id));
  }
  if (config.certificates == nullptr) return absl::InvalidArgumentError("no listener has TLS");
  const auto reload_all = [&](bool is_trial) {
    for (const std::string& listener : listeners) {
      GYRE_RETURN_IF_ERROR(config.certificates->Reload(listener, is_trial), "listener " + listener);
    }
    return absl::OkStatus();
  };
  // One unusable store leaves all listeners as they are.
  if (listeners.size() > 1 && !validate_only) GYRE_RETURN_IF_ERROR(reload_all(true));
  return reload_all(validate_only);
}

}  // namespace

std::vector<ConfigEdit> TakeTlsEdits(ConfigChange& change) {
  std::vector<ConfigEdit> taken;
  if (change.resource.type != ConfigResourceType::kBroker) return taken;
  std::ranges::copy_if(change.edits, std::back_inserter(taken), IsTlsEdit);
  std::erase_if(change.edits, IsTlsEdit);
  return taken;
}

ConfigChangeResult ReloadCertificates(const BrokerConfig& config, const ConfigChange& change,
                                      const std::vector<ConfigEdit>& edits, bool validate_only) {
  const bool is_allowed = change.flag_permission.ok();
  const absl::Status status =
      is_allowed ? Reload(config, change.resource, edits, validate_only) : change.flag_permission;
  if (status.ok()) return {change.resource};
  return {change.resource,
          is_allowed ? ErrorCode::kInvalidRequest : ErrorCode::kClusterAuthorizationFailed,
          absl::StrCat("Cannot update TLS: ", status.message())};
}

}  // namespace gyre
