#include "engine/sasl/scram.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "engine/sasl/secrets.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr size_t kNonceBytes = 18;

const EVP_MD* Algorithm(ScramHash hash) {
  return hash == ScramHash::kSha256 ? EVP_sha256() : EVP_sha512();
}

// OpenSSL takes a null key for a missing key, not for an empty key.
const unsigned char* Input(absl::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.empty() ? "" : bytes.data());
}
unsigned char* Output(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

std::string Digest(ScramHash hash, absl::string_view bytes) {
  std::string digest(ScramKeyBytes(hash), '\0');
  CHECK_EQ(
      EVP_Digest(Input(bytes), bytes.size(), Output(digest), nullptr, Algorithm(hash), nullptr), 1);
  return digest;
}

void XorInto(std::string& target, absl::string_view mask) {
  for (size_t i = 0; i < target.size(); ++i) target[i] = static_cast<char>(target[i] ^ mask[i]);
}

std::string ClientKey(ScramHash hash, absl::string_view salted_password) {
  return Hmac(hash, salted_password, "Client Key");
}

}  // namespace

std::string Hmac(ScramHash hash, absl::string_view key, absl::string_view text) {
  std::string code(ScramKeyBytes(hash), '\0');
  CHECK(HMAC(Algorithm(hash), Input(key), static_cast<int>(key.size()), Input(text), text.size(),
             Output(code), nullptr) != nullptr);
  return code;
}

std::string SaltPassword(ScramHash hash, absl::string_view password, absl::string_view salt,
                         int32_t iterations) {
  std::string salted(ScramKeyBytes(hash), '\0');
  CHECK_EQ(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), Input(salt),
                             static_cast<int>(salt.size()), iterations, Algorithm(hash),
                             static_cast<int>(salted.size()), Output(salted)),
           1);
  return salted;
}

ScramKeys DeriveScramKeys(ScramHash hash, absl::string_view salted_password) {
  std::string client_key = ClientKey(hash, salted_password);
  ScramKeys keys{Digest(hash, client_key), Hmac(hash, salted_password, "Server Key")};
  Wipe(client_key);
  return keys;
}

std::string ScramClientProof(ScramHash hash, absl::string_view salted_password,
                             absl::string_view auth_message) {
  std::string proof = ClientKey(hash, salted_password);
  XorInto(proof, Hmac(hash, Digest(hash, proof), auth_message));
  return proof;
}

bool IsValidScramProof(ScramHash hash, absl::string_view stored_key, absl::string_view auth_message,
                       absl::string_view proof) {
  if (proof.size() != ScramKeyBytes(hash)) return false;
  std::string client_key = Hmac(hash, stored_key, auth_message);
  XorInto(client_key, proof);
  const bool is_valid = SecretsAreEqual(Digest(hash, client_key), stored_key);
  Wipe(client_key);
  return is_valid;
}

std::string ScramServerSignature(ScramHash hash, absl::string_view server_key,
                                 absl::string_view auth_message) {
  return Hmac(hash, server_key, auth_message);
}

std::string MakeScramNonce() { return absl::BytesToHexString(SecureRandomBytes(kNonceBytes)); }

std::string EscapeSaslName(absl::string_view name) {
  return absl::StrReplaceAll(name, {{"=", "=3D"}, {",", "=2C"}});
}

std::optional<std::string> UnescapeSaslName(absl::string_view text) {
  std::string name = absl::StrReplaceAll(text, {{"=3D", "="}, {"=2C", ","}});
  if (EscapeSaslName(name) != text || name.find('\0') != std::string::npos) return std::nullopt;
  return name;
}

}  // namespace gyre
