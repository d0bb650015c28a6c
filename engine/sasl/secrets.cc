#include "engine/sasl/secrets.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <array>

#include "glog/logging.h"

namespace gyre {
namespace {

std::array<unsigned char, SHA256_DIGEST_LENGTH> Sha256(absl::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  CHECK(SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data()) !=
        nullptr);
  return digest;
}

}  // namespace

std::string SecureRandomBytes(size_t count) {
  std::string bytes(count, '\0');
  CHECK_EQ(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(count)), 1)
      << "OpenSSL has no source of random numbers";
  return bytes;
}

bool SecretsAreEqual(absl::string_view a, absl::string_view b) {
  return CRYPTO_memcmp(Sha256(a).data(), Sha256(b).data(), SHA256_DIGEST_LENGTH) == 0;
}

void Wipe(std::string& secret) {
  OPENSSL_cleanse(secret.data(), secret.size());
  secret.clear();
}

}  // namespace gyre
