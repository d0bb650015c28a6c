#include "engine/tls/store_formats.h"

#include <openssl/pkcs12.h>

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/tls/jks.h"
#include "engine/tls/pem.h"

namespace gyre {
namespace {

absl::Status Pkcs12Error(const StoreAccess& access) {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  if (reason == ERR_R_UNSUPPORTED) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the PKCS#12 store has an outdated encryption, such as RC2; write it again with a current "
        "keytool, or convert it: openssl pkcs12 -legacy -in ",
        access.path, " -nodes -out ", access.path, ".pem"));
  }
  if (reason == PKCS12_R_MAC_VERIFY_FAILURE) {
    return absl::InvalidArgumentError(
        absl::StrCat("the PKCS#12 store does not open: ", access.password_name, " is ",
                     access.password.empty() ? "not set" : "wrong"));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("the PKCS#12 store cannot be read (", TakeOpenSslError(),
                   "); the store and its key must have the same password"));
}

absl::StatusOr<StoreContent> DecodePkcs12(PKCS12* store, const StoreAccess& access) {
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  ERR_clear_error();
  const bool parsed = PKCS12_parse(store, access.password.c_str(), &key, &own, &others) == 1;
  StoreContent content = {.key = KeyPtr(key), .is_pkcs12 = true};
  if (own != nullptr) content.certificates.emplace_back(own);
  while (sk_X509_num(others) > 0) content.certificates.emplace_back(sk_X509_shift(others));
  sk_X509_free(others);
  if (!parsed) return Pkcs12Error(access);
  return content;
}

absl::StatusOr<StoreContent> Decode(absl::string_view bytes, const StoreAccess& access) {
  if (bytes.empty()) return absl::InvalidArgumentError("the store is empty");
  if (absl::StartsWith(bytes, tls::kJksMagic)) return tls::DecodeJks(bytes, access);
  if (absl::StartsWith(bytes, "\xce\xce\xce\xce")) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the file is a JCEKS store, which only Java reads; convert it: keytool -importkeystore "
        "-srckeystore ",
        access.path, " -destkeystore ", access.path, ".p12 -deststoretype PKCS12"));
  }
  if (absl::StartsWith(bytes, "\xff\xfe") || absl::StartsWith(bytes, "\xfe\xff")) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the file is UTF-16 text; convert it: iconv -f UTF-16 -t UTF-8 ", access.path));
  }
  // DER begins with the byte of the digit 0, and its names may look like a PEM line.
  const bool is_pem = tls::LooksLikePem(bytes);
  if (is_pem && bytes.front() != '0') return tls::DecodePem(bytes, access);
  const auto* const first = reinterpret_cast<const unsigned char*>(bytes.data());
  const unsigned char* cursor = first;
  const OpenSslPtr<PKCS12, PKCS12_free> store(d2i_PKCS12(nullptr, &cursor, bytes.size()));
  if (store != nullptr) return DecodePkcs12(store.get(), access);
  cursor = first;
  StoreContent content;
  if (content.certificates.emplace_back(d2i_X509(nullptr, &cursor, bytes.size()))) return content;
  cursor = first;
  KeyPtr key(d2i_AutoPrivateKey(nullptr, &cursor, bytes.size()));
  if (key != nullptr) return StoreContent{.key = std::move(key)};
  if (is_pem) return tls::DecodePem(bytes, access);
  return absl::InvalidArgumentError("the store is neither PEM (-----BEGIN ...), PKCS#12 nor JKS");
}

}  // namespace

absl::StatusOr<StoreContent> DecodeStore(absl::string_view bytes, const StoreAccess& access) {
  ERR_clear_error();
  absl::StatusOr<StoreContent> content = Decode(bytes, access);
  ERR_clear_error();
  return content;
}

}  // namespace gyre
