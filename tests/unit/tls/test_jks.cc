#include "tests/unit/tls/test_jks.h"

#include <openssl/sha.h>

#include <cstddef>

namespace gyre {
namespace {

std::string Number(size_t number, int size_bytes = 4) {
  std::string bytes;
  while (size_bytes-- > 0) bytes.push_back(static_cast<char>(number >> (8 * size_bytes)));
  return bytes;
}

std::string Blob(const std::string& bytes, int size_bytes = 4) {
  return Number(bytes.size(), size_bytes) + bytes;
}

template <typename T>
std::string Der(int (*encode)(const T*, unsigned char**), const T* object) {
  std::string der(encode(object, nullptr), '\0');
  auto* cursor = reinterpret_cast<unsigned char*>(der.data());
  encode(object, &cursor);
  return der;
}

std::string Digest(const std::string& password, const std::string& bytes) {
  std::string input;
  for (const char letter : password) input += Number(letter, 2);
  input += bytes;
  unsigned char digest[SHA_DIGEST_LENGTH];
  EVP_Digest(input.data(), input.size(), digest, nullptr, EVP_sha1(), nullptr);
  return {digest, digest + sizeof digest};
}

std::string Protect(const EVP_PKEY* key, const std::string& password) {
  const OpenSslPtr<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> info(EVP_PKEY2PKCS8(key));
  const std::string plain = Der(i2d_PKCS8_PRIV_KEY_INFO, info.get());
  std::string pad(SHA_DIGEST_LENGTH, 's');
  std::string data = pad;
  for (size_t i = 0; i < plain.size(); ++i) {
    if (i % pad.size() == 0) pad = Digest(password, pad);
    data.push_back(static_cast<char>(plain[i] ^ pad[i % pad.size()]));
  }
  data += Digest(password, plain);
  const OpenSslPtr<X509_SIG, X509_SIG_free> sealed(X509_SIG_new());
  X509_ALGOR* algorithm = nullptr;
  ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_getm(sealed.get(), &algorithm, &octets);
  X509_ALGOR_set0(algorithm, OBJ_txt2obj("1.3.6.1.4.1.42.2.17.1.1", 1), V_ASN1_NULL, nullptr);
  ASN1_STRING_set(octets, data.data(), data.size());
  return Der(i2d_X509_SIG, sealed.get());
}

}  // namespace

std::string JksOf(const std::vector<JksEntry>& entries, const std::string& password, int version) {
  std::string bytes = Number(0xfeedfeed) + Number(version) + Number(entries.size());
  for (const JksEntry& entry : entries) {
    const bool has_key = !entry.key_password.empty();
    bytes += Number(has_key ? 1 : 2) + Blob("alias", 2) + Number(0, 8);
    if (has_key) {
      bytes +=
          Blob(Protect(entry.chain[0]->key.get(), entry.key_password)) + Number(entry.chain.size());
    }
    for (const TestCertificate* link : entry.chain) {
      if (version == 2) bytes += Blob("X.509", 2);
      bytes += Blob(Der(i2d_X509, link->certificate.get()));
    }
  }
  return bytes + Digest(password, "Mighty Aphrodite" + bytes);
}

}  // namespace gyre
