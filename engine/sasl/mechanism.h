// The SASL mechanisms that the broker and the client speak.
#ifndef GYRE_ENGINE_SASL_MECHANISM_H_
#define GYRE_ENGINE_SASL_MECHANISM_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"

namespace gyre {

enum class SaslMechanism : uint8_t { kPlain, kScramSha256, kScramSha512, kOAuthBearer };

inline constexpr SaslMechanism kSaslMechanisms[] = {
    SaslMechanism::kPlain, SaslMechanism::kScramSha256, SaslMechanism::kScramSha512,
    SaslMechanism::kOAuthBearer};

inline absl::string_view SaslMechanismName(SaslMechanism mechanism) {
  static constexpr absl::string_view kNames[] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512",
                                                 "OAUTHBEARER"};
  return kNames[static_cast<size_t>(mechanism)];
}

// The name must be in upper case, as on the wire.
inline std::optional<SaslMechanism> ParseSaslMechanism(absl::string_view name) {
  for (const SaslMechanism mechanism : kSaslMechanisms) {
    if (name == SaslMechanismName(mechanism)) return mechanism;
  }
  return std::nullopt;
}

constexpr bool IsScram(SaslMechanism mechanism) {
  return mechanism == SaslMechanism::kScramSha256 || mechanism == SaslMechanism::kScramSha512;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_SASL_MECHANISM_H_
