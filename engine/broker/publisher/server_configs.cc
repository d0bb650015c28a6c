#include "engine/broker/publisher/server_configs.h"

#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/security/tls/certificate_reloader.h"
#include "engine/broker/security/tls/store_keys.h"
#include "glog/logging.h"

namespace gyre {

void ChangeLiveFlags(const BrokerConfig& config, const ConfigKeys& keys, const MetadataImage& image,
                     ServerFlags::Done done) {
  if (keys.empty() || config.server_flags == nullptr) return done(absl::OkStatus());
  FlagTargets stored = StoredFlags(config, image);
  FlagTargets targets;
  for (const auto& [resource, name] : keys) {
    if (resource != AllBrokersResource() && resource != ThisBrokerResource(config)) continue;
    const BrokerSetting* setting = FindBrokerSetting(name);
    if (setting == nullptr || !setting->row->live) continue;
    targets[setting->row->name] = stored[setting->row->name];
  }
  if (targets.empty()) return done(absl::OkStatus());
  config.server_flags->EnqueueChange(targets, std::move(done));
}

void ReloadNamedCertificates(const BrokerConfig& config, const ConfigKeys& keys,
                             const MetadataImage& image) {
  if (config.certificates == nullptr) return;
  std::set<std::string> listeners;
  for (const auto& [resource, name] : keys) {
    const ListenerKey key = ListenerKey::Split(name);
    if (resource != ThisBrokerResource(config) || key.listener.empty()) continue;
    const TopicConfigOverrides& configs = image.ConfigsOf(resource);
    const auto location = configs.find(name);
    if (!key.is_store_location() || location == configs.end()) continue;
    if (location->second == config.security.Text(key.name, key.listener)) {
      listeners.insert(key.listener);
    } else {
      LOG(WARNING) << "the broker config " << name << " is not applied, because it names another "
                   << "path than the broker's settings; change the settings and restart";
    }
  }
  for (const std::string& listener : listeners) {
    const absl::Status reloaded = config.certificates->Reload(listener, /*validate_only=*/false);
    LOG_IF(WARNING, !reloaded.ok())
        << "a broker config cannot reload listener " << listener << ": " << reloaded.message();
  }
}

}  // namespace gyre
