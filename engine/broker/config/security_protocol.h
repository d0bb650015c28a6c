// The protocol that a listener speaks, from listener.security.protocol.map or the listener's name.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_CONFIG_SECURITY_PROTOCOL_H_
#define GYRE_ENGINE_BROKER_CONFIG_SECURITY_PROTOCOL_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/security_settings.h"

namespace gyre {

// The numbers are those of the Kafka protocol.
enum class SecurityProtocol : int16_t { kPlaintext = 0, kSsl, kSaslPlaintext, kSaslSsl };

constexpr bool UsesTls(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSsl || protocol == SecurityProtocol::kSaslSsl;
}

constexpr bool UsesSasl(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSaslPlaintext || protocol == SecurityProtocol::kSaslSsl;
}

// "SASL_SSL" for kSaslSsl.
const char* SecurityProtocolName(SecurityProtocol protocol);
// Accepts any case.
std::optional<SecurityProtocol> ParseSecurityProtocol(absl::string_view name);

inline constexpr char kProtocolMapKey[] = "listener.security.protocol.map";

// The listeners' names are in upper case.
using ProtocolMap = std::map<std::string, SecurityProtocol, std::less<>>;
// Reads "NAME:PROTOCOL,…".
absl::StatusOr<ProtocolMap> ParseProtocolMap(absl::string_view text);

// The listener's entry in the map, else the protocol after which the listener is named, else plain
// text. Precondition: ParseProtocolMap accepts the map in `settings`.
SecurityProtocol ProtocolOf(const SecuritySettings& settings, absl::string_view listener);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_SECURITY_PROTOCOL_H_
