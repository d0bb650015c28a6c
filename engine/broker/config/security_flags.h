// The rows of the flags that fill SecuritySettings, and the grammar of their keys. The flag of a
// secret holds only a reference to the secret, and has a twin that ends in _file (decision 0034).
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_SECURITY_FLAGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_SECURITY_FLAGS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/config/setting.h"

namespace gyre {

inline constexpr absl::string_view kListenerKeyPrefix = "listener.name.";

std::vector<Setting> AccessFlags();
std::vector<Setting> TlsFlags();
std::vector<Setting> SaslFlags();
// The settings of a member's connections to other nodes.
std::vector<Setting> NodeSecurityFlags();
// The rows of all four subjects.
const std::vector<Setting>& SecurityFlags();

// "listener.name.client.plain.sasl.jaas.config" or "ssl.protocol", taken apart.
struct SecurityKey {
  const Setting* row = nullptr;
  std::string listener;   // in lower case; empty for all listeners
  std::string mechanism;  // in lower case; empty for all mechanisms

  bool is_secret() const;
  bool is_secret_file() const;
  // The key of a secret's file for the key of the secret, and the reverse. Other keys are their
  // own twins.
  SecurityKey Twin() const;

  // Kafka's spelling.
  std::string ToString() const;
  // The row's name, or Kafka's spelling if the key names a listener.
  std::string FlagName() const;
};

// Accepts any case, and underscores or dashes for dots. Null if no row has that name, or if the
// row cannot have that prefix.
std::optional<SecurityKey> ParseSecurityKey(absl::string_view name);

// Whether `name` is the key or the flag of a secret.
bool NamesSecret(absl::string_view name);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_SECURITY_FLAGS_H_
