// The checked SASL settings of each listener, from Kafka's keys and JAAS text.
//
// Threads: value types.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_SETTINGS_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_SETTINGS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/broker/config/security_settings.h"
#include "engine/broker/security/sasl/delegation_tokens.h"
#include "engine/broker/security/sasl/initial_users.h"
#include "engine/broker/security/sasl/jwt/key_source.h"
#include "engine/broker/security/sasl/jwt/token_check.h"
#include "engine/broker/security/sasl/plain_exchange.h"
#include "engine/network/server_options.h"
#include "engine/sasl/jaas.h"
#include "engine/sasl/mechanism.h"

namespace gyre {

struct SaslListenerSettings {
  struct Mechanism {
    SaslMechanism mechanism = SaslMechanism::kPlain;
    int64_t max_lifetime_ms = 0;
  };

  std::string name;
  std::vector<Mechanism> mechanisms;
  int64_t failure_delay_ms = 100;
  PlainPasswords passwords;
  TokenRules token_rules;
  KeySourceOptions keys;  // The URL is empty unless the listener takes signed tokens.
};

struct SaslSettings {
  std::vector<SaslListenerSettings> listeners;  // only those with SASL
  std::vector<InitialUser> initial_users;
  std::vector<std::string> warnings;
  DelegationTokenSettings delegation_tokens;
};

// The login module of a listener and a mechanism, from their JAAS line or from the JAAS file. Empty
// if there is neither.
absl::StatusOr<JaasModule> ReadJaasModule(const SecuritySettings& settings,
                                          absl::string_view listener, SaslMechanism mechanism);

// Reads the JAAS file and key files, but contacts no server. An error names the key to change.
absl::StatusOr<SaslSettings> ReadSaslSettings(const SecuritySettings& settings,
                                              const std::vector<ListenerOptions>& listeners);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_SETTINGS_H_
