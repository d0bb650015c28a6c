#include "engine/tls/store_formats.h"

#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"

namespace gyre {
namespace {

constexpr absl::string_view kBegin = "-----BEGIN ";
constexpr absl::string_view kDashes = "-----";

void Write(BIO* bio, absl::string_view text) { BIO_write(bio, text.data(), text.size()); }

// The block with the line breaks that OpenSSL insists on, in memory that is wiped when freed.
BioPtr Rewrap(absl::string_view label, absl::string_view body) {
  BioPtr bio(BIO_new(BIO_s_secmem()));
  Write(bio.get(), absl::StrCat(kBegin, label, kDashes));
  if (absl::StrContains(body, "Proc-Type:")) {
    // The headers of a traditional encrypted key need their own lines.
    Write(bio.get(), absl::StripTrailingAsciiWhitespace(body));
  } else {
    size_t count = 0;
    while (!body.empty()) {
      // JSON and environment files spell their line breaks.
      if (absl::ConsumePrefix(&body, "\\n") || absl::ConsumePrefix(&body, "\\r")) continue;
      const char& letter = body.front();
      body.remove_prefix(1);
      if (absl::ascii_isspace(letter)) continue;
      if (count++ % 64 == 0) Write(bio.get(), "\n");
      Write(bio.get(), {&letter, 1});
    }
  }
  Write(bio.get(), absl::StrCat("\n-----END ", label, kDashes, "\n"));
  return bio;
}

absl::Status AddBlock(absl::string_view label, absl::string_view body, const std::string& password,
                      StoreContent* content) {
  // With a null password OpenSSL would ask at the terminal.
  void* const phrase = const_cast<char*>(password.c_str());
  if (absl::EndsWith(label, "CERTIFICATE")) {
    X509* certificate = PEM_read_bio_X509_AUX(Rewrap(label, body).get(), nullptr, nullptr, phrase);
    if (content->certificates.emplace_back(certificate) != nullptr) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat("certificate ", content->certificates.size(),
                                                   " is damaged (", TakeOpenSslError(), ")"));
  }
  if (label == "PKCS7") {
    return absl::InvalidArgumentError(
        "the store is a PKCS#7 bundle; convert it: openssl pkcs7 -print_certs -in FILE");
  }
  if (!absl::EndsWith(label, "PRIVATE KEY")) return absl::OkStatus();
  if (content->key != nullptr) {
    return absl::InvalidArgumentError("the store holds several private keys; keep only one");
  }
  content->key.reset(PEM_read_bio_PrivateKey(Rewrap(label, body).get(), nullptr, nullptr, phrase));
  if (content->key != nullptr) return absl::OkStatus();
  if (!absl::StartsWith(label, "ENCRYPTED") && !absl::StrContains(body, ",ENCRYPTED")) {
    return absl::InvalidArgumentError(
        absl::StrCat("the private key is damaged (", TakeOpenSslError(), ")"));
  }
  return absl::InvalidArgumentError(password.empty()
                                        ? "the private key is encrypted; set ssl.key.password"
                                        : "ssl.key.password does not decrypt the private key");
}

absl::StatusOr<StoreContent> DecodePem(absl::string_view text, const std::string& password) {
  StoreContent content;
  for (size_t begin = text.find(kBegin); begin != text.npos; begin = text.find(kBegin)) {
    text.remove_prefix(begin + kBegin.size());
    const absl::string_view label = text.substr(0, text.find(kDashes));
    const size_t body = label.size() + kDashes.size();
    const size_t end = text.find(kDashes, body);
    if (end == text.npos || !absl::StartsWith(text.substr(end), absl::StrCat("-----END ", label))) {
      return absl::InvalidArgumentError("a PEM block has no END line; the text is cut short");
    }
    GYRE_RETURN_IF_ERROR(AddBlock(label, text.substr(body, end - body), password, &content));
    text.remove_prefix(end);
  }
  return content;
}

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
  if (absl::StartsWith(bytes, "\xfe\xed\xfe\xed") || absl::StartsWith(bytes, "\xce\xce\xce\xce")) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the file is a JKS store, which only Java reads; convert it: keytool -importkeystore "
        "-srckeystore ",
        access.path, " -destkeystore ", access.path, ".p12 -deststoretype PKCS12"));
  }
  if (absl::StartsWith(bytes, "\xff\xfe") || absl::StartsWith(bytes, "\xfe\xff")) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the file is UTF-16 text; convert it: iconv -f UTF-16 -t UTF-8 ", access.path));
  }
  if (absl::StrContains(bytes, kBegin)) return DecodePem(bytes, access.key_password);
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
  return absl::InvalidArgumentError("the store is neither PEM (-----BEGIN ...) nor PKCS#12");
}

}  // namespace

absl::StatusOr<StoreContent> DecodeStore(absl::string_view bytes, const StoreAccess& access) {
  ERR_clear_error();
  absl::StatusOr<StoreContent> content = Decode(bytes, access);
  ERR_clear_error();
  return content;
}

}  // namespace gyre
