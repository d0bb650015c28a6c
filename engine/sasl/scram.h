// The arithmetic of SCRAM (RFC 5802) for both sides. Keys, salts and proofs are raw bytes.
// As in Kafka, a password is used as UTF-8 without normalisation.
//
// Threads: any.
#ifndef GYRE_ENGINE_SASL_SCRAM_H_
#define GYRE_ENGINE_SASL_SCRAM_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/sasl/mechanism.h"

namespace gyre {

// The numbers are those of Kafka's requests and records.
enum class ScramHash : int8_t { kSha256 = 1, kSha512 = 2 };

inline constexpr int32_t kMinScramIterations = 4096;
inline constexpr int32_t kMaxScramIterations = 16384;

// Precondition: IsScram(mechanism).
constexpr ScramHash ScramHashOf(SaslMechanism mechanism) {
  return mechanism == SaslMechanism::kScramSha256 ? ScramHash::kSha256 : ScramHash::kSha512;
}
// The size of a salted password, a key, a proof and a signature.
constexpr size_t ScramKeyBytes(ScramHash hash) { return hash == ScramHash::kSha256 ? 32 : 64; }

// A server keeps these keys. They suffice to check a proof but not to make a proof.
struct ScramKeys {
  std::string stored_key;
  std::string server_key;
};

std::string Hmac(ScramHash hash, absl::string_view key, absl::string_view text);

// Takes milliseconds. The result is as secret as the password. Precondition: iterations > 0.
std::string SaltPassword(ScramHash hash, absl::string_view password, absl::string_view salt,
                         int32_t iterations);
ScramKeys DeriveScramKeys(ScramHash hash, absl::string_view salted_password);

// `auth_message` joins with commas: the client's first message without "n,,", the server's first
// message, and the client's final message up to ",p=".
std::string ScramClientProof(ScramHash hash, absl::string_view salted_password,
                             absl::string_view auth_message);
bool IsValidScramProof(ScramHash hash, absl::string_view stored_key, absl::string_view auth_message,
                       absl::string_view proof);
std::string ScramServerSignature(ScramHash hash, absl::string_view server_key,
                                 absl::string_view auth_message);

// Printable, unpredictable, and without a comma.
std::string MakeScramNonce();

// In a message, "=2C" stands for a comma of a name and "=3D" for an equals sign.
std::string EscapeSaslName(absl::string_view name);
// Nullopt if the text has a comma, a NUL or another use of "=".
std::optional<std::string> UnescapeSaslName(absl::string_view text);

}  // namespace gyre

#endif  // GYRE_ENGINE_SASL_SCRAM_H_
