#include "engine/tls/jks.h"

#include <openssl/crypto.h>
#include <openssl/pkcs12.h>
#include <openssl/sha.h>

#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/tls/openssl_ptr.h"

namespace gyre::tls {
namespace {

constexpr uint32_t kKeyTag = 1;
constexpr uint32_t kTrustedTag = 2;
constexpr size_t kDateBytes = 8;
constexpr size_t kDigestBytes = SHA_DIGEST_LENGTH;
constexpr absl::string_view kDigestPhrase = "Mighty Aphrodite";
constexpr absl::string_view kKeyProtectorOid = "1.3.6.1.4.1.42.2.17.1.1";

// After a read beyond the end, every read yields nothing.
class Reader {
 public:
  explicit Reader(absl::string_view bytes) : rest_(bytes) {}

  absl::string_view Bytes(size_t size_bytes) {
    ok_ = ok_ && size_bytes <= rest_.size();
    if (!ok_) return {};
    const absl::string_view bytes = rest_.substr(0, size_bytes);
    rest_.remove_prefix(size_bytes);
    return bytes;
  }
  uint32_t Number(size_t size_bytes = 4) {
    uint32_t number = 0;
    for (const char byte : Bytes(size_bytes)) number = number << 8 | static_cast<uint8_t>(byte);
    return number;
  }
  absl::string_view Text() { return Bytes(Number(2)); }
  absl::string_view Blob() { return Bytes(Number()); }

  bool ok() const { return ok_; }
  size_t remaining_bytes() const { return rest_.size(); }

 private:
  absl::string_view rest_;
  bool ok_ = true;
};

struct Entry {
  bool has_key = false;
  absl::string_view protected_key;
  std::vector<absl::string_view> certificates;
};

struct Layout {
  std::vector<Entry> entries;
  absl::string_view covered;  // by the digest
  absl::string_view digest;
};

// Bytes that are wiped after use.
struct Secret {
  ~Secret() { OPENSSL_cleanse(bytes.data(), bytes.size()); }
  std::string bytes;
};

const unsigned char* Unsigned(absl::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

absl::Status Damaged(absl::string_view fault) {
  return absl::InvalidArgumentError(
      absl::StrCat("the JKS store is damaged: ", fault, "; copy the file again, as binary data"));
}

void FreeBytes(unsigned char* bytes) { OPENSSL_free(bytes); }

Secret Utf16(const std::string& password) {
  int size_bytes = 0;
  unsigned char* units =
      OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &size_bytes);
  if (units == nullptr) return {};
  const OpenSslPtr<unsigned char, FreeBytes> owner(units);
  // OpenSSL appends a null character, which Java lacks.
  return {std::string(units, units + size_bytes - 2)};
}

// A failure of OpenSSL yields zeros, which match no digest.
std::string Sha1(std::initializer_list<absl::string_view> parts) {
  const OpenSslPtr<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  bool ok = context != nullptr && EVP_DigestInit(context.get(), EVP_sha1()) == 1;
  for (const absl::string_view part : parts) {
    ok = ok && EVP_DigestUpdate(context.get(), part.data(), part.size()) == 1;
  }
  unsigned char digest[kDigestBytes] = {};
  if (ok) EVP_DigestFinal(context.get(), digest, nullptr);
  return {digest, digest + kDigestBytes};
}

absl::StatusOr<Layout> ReadLayout(absl::string_view bytes) {
  Reader reader(bytes);
  if (reader.Bytes(kJksMagic.size()) != kJksMagic) return Damaged("the first bytes are wrong");
  const uint32_t version = reader.Number();
  if (reader.ok() && version != 1 && version != 2) return Damaged("the version is unknown");
  Layout layout;
  for (uint32_t left = reader.Number(); left > 0 && reader.ok(); --left) {
    const uint32_t tag = reader.Number();
    if (reader.ok() && tag != kKeyTag && tag != kTrustedTag) {
      return Damaged(absl::StrCat("entry ", layout.entries.size() + 1, " has an unknown type"));
    }
    reader.Text();
    reader.Bytes(kDateBytes);
    Entry& entry = layout.entries.emplace_back();
    entry.has_key = tag == kKeyTag;
    if (entry.has_key) entry.protected_key = reader.Blob();
    for (uint32_t count = entry.has_key ? reader.Number() : 1; count > 0 && reader.ok(); --count) {
      if (version == 2) reader.Text();
      entry.certificates.push_back(reader.Blob());
    }
  }
  layout.covered = bytes.substr(0, bytes.size() - reader.remaining_bytes());
  // Java ignores bytes after the digest too.
  layout.digest = reader.Bytes(kDigestBytes);
  if (!reader.ok()) return Damaged("the file is cut short");
  return layout;
}

// The salt, the encrypted key and the check inside an EncryptedPrivateKeyInfo (RFC 5208).
absl::StatusOr<std::string> Unwrap(absl::string_view protected_key) {
  const unsigned char* cursor = Unsigned(protected_key);
  const OpenSslPtr<X509_SIG, X509_SIG_free> info(
      d2i_X509_SIG(nullptr, &cursor, protected_key.size()));
  if (info == nullptr) return Damaged("the private key is unreadable");
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* data = nullptr;
  X509_SIG_get0(info.get(), &algorithm, &data);
  char oid[64] = {};
  OBJ_obj2txt(oid, sizeof oid, algorithm->algorithm, /*no_name=*/1);
  if (oid != kKeyProtectorOid) return Damaged("the private key has an unknown encryption");
  const size_t size_bytes = ASN1_STRING_length(data);
  if (size_bytes <= 2 * kDigestBytes) return Damaged("the private key is cut short");
  return std::string(ASN1_STRING_get0_data(data), ASN1_STRING_get0_data(data) + size_bytes);
}

absl::Status WrongKeyPassword(const StoreAccess& access) {
  if (!access.key_password.empty()) {
    return absl::InvalidArgumentError("ssl.key.password does not decrypt the private key");
  }
  if (!access.password.empty()) {
    return absl::InvalidArgumentError(
        "the private key has another password than the store; set ssl.key.password");
  }
  return absl::InvalidArgumentError(
      absl::StrCat("the private key is encrypted; set ", access.password_name));
}

// The key is XORed with a chain of digests, each of the password and the digest before. The chain
// begins at the salt, and the check is the digest of the password and the key.
absl::StatusOr<KeyPtr> DecryptKey(absl::string_view protected_key, const StoreAccess& access) {
  GYRE_ASSIGN_OR_RETURN(const std::string sealed, Unwrap(protected_key));
  const Secret password =
      Utf16(access.key_password.empty() ? access.password : access.key_password);
  Secret pad = {sealed.substr(0, kDigestBytes)};
  Secret plain = {sealed.substr(kDigestBytes, sealed.size() - 2 * kDigestBytes)};
  for (size_t i = 0; i < plain.bytes.size(); ++i) {
    if (i % kDigestBytes == 0) pad.bytes = Sha1({password.bytes, pad.bytes});
    plain.bytes[i] = static_cast<char>(plain.bytes[i] ^ pad.bytes[i % kDigestBytes]);
  }
  if (!sealed.ends_with(Sha1({password.bytes, plain.bytes}))) return WrongKeyPassword(access);
  const unsigned char* cursor = Unsigned(plain.bytes);
  KeyPtr key(d2i_AutoPrivateKey(nullptr, &cursor, plain.bytes.size()));
  if (key != nullptr) return key;
  return absl::InvalidArgumentError(absl::StrCat("OpenSSL cannot read the private key (",
                                                 TakeOpenSslError(), "); use an RSA or EC key"));
}

absl::Status AddCertificate(absl::string_view der, size_t entry_index, StoreContent& content) {
  const unsigned char* cursor = Unsigned(der);
  if (content.certificates.emplace_back(d2i_X509(nullptr, &cursor, der.size())) != nullptr) {
    return absl::OkStatus();
  }
  return Damaged(absl::StrCat("a certificate of entry ", entry_index + 1, " is unreadable"));
}

}  // namespace

absl::StatusOr<StoreContent> DecodeJks(absl::string_view bytes, const StoreAccess& access) {
  GYRE_ASSIGN_OR_RETURN(const Layout layout, ReadLayout(bytes));
  if (!access.password.empty() &&
      layout.digest != Sha1({Utf16(access.password).bytes, kDigestPhrase, layout.covered})) {
    return absl::InvalidArgumentError(
        absl::StrCat("the JKS store does not open: ", access.password_name,
                     " is wrong, or the file is damaged"));
  }
  StoreContent content;
  for (size_t i = 0; access.wants_key && i < layout.entries.size(); ++i) {
    const Entry& entry = layout.entries[i];
    if (!entry.has_key) continue;
    GYRE_ASSIGN_OR_RETURN(content.key, DecryptKey(entry.protected_key, access));
    for (const absl::string_view der : entry.certificates) {
      GYRE_RETURN_IF_ERROR(AddCertificate(der, i, content));
    }
    return content;
  }
  for (size_t i = 0; i < layout.entries.size(); ++i) {
    const std::vector<absl::string_view>& chain = layout.entries[i].certificates;
    if (!chain.empty()) GYRE_RETURN_IF_ERROR(AddCertificate(chain.front(), i, content));
  }
  return content;
}

}  // namespace gyre::tls
