#include "engine/tls/pem.h"

#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/tls/openssl_ptr.h"
#include "re2/re2.h"

namespace gyre::tls {
namespace {

// Editors and web pages put typographic dashes and no-break spaces in place of the plain ones.
constexpr char kDash[] = R"((?:-|\xe2\x80[\x90-\x95]|\xe2\x88\x92))";
constexpr char kSpace[] = R"((?:[ \t]|\xc2\xa0))";
constexpr absl::string_view kNoBreakSpace = "\xc2\xa0";

using KeyInfoPtr = OpenSslPtr<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free>;

// A BEGIN or END line without its last dashes, which may touch the next line's first dashes.
struct Boundary {
  size_t begin = 0;
  size_t end = 0;
  bool is_begin = false;
  std::string label;  // in upper case, with single spaces
};

std::optional<Boundary> FindBoundary(absl::string_view text, size_t from) {
  static const RE2* const pattern =
      new RE2(absl::StrCat("(?i)", kDash, "+", kSpace, "*(BEGIN|END)", kSpace,
                           "*((?:(?:X509|TRUSTED)", kSpace, "+)?CERTIFICATE(?:", kSpace,
                           "+REQUEST)?|(?:[A-Z0-9]+", kSpace, "+)?PRIVATE", kSpace, "+KEY|PKCS7)"),
              RE2::Latin1);
  re2::StringPiece groups[3];
  if (!pattern->Match({text.data(), text.size()}, from, text.size(), RE2::UNANCHORED, groups, 3)) {
    return std::nullopt;
  }
  const size_t begin = groups[0].data() - text.data();
  const std::string label = absl::AsciiStrToUpper({groups[2].data(), groups[2].size()});
  return Boundary{
      .begin = begin,
      .end = begin + groups[0].size(),
      .is_begin = absl::ascii_toupper(groups[1][0]) == 'B',
      .label = absl::StrJoin(
          absl::StrSplit(label, absl::ByAnyChar(" \t\xc2\xa0"), absl::SkipEmpty()), " ")};
}

absl::string_view WithoutLeadingDashes(absl::string_view body) {
  static const RE2* const pattern =
      new RE2(absl::StrCat("(?:", kDash, "|", kSpace, ")*"), RE2::Latin1);
  re2::StringPiece rest(body.data(), body.size());
  RE2::Consume(&rest, *pattern);
  return {rest.data(), rest.size()};
}

void Write(BIO* bio, absl::string_view text) { BIO_write(bio, text.data(), text.size()); }

// The block with the line breaks that OpenSSL insists on, in memory that is wiped when freed.
BioPtr Rewrap(absl::string_view label, absl::string_view body) {
  BioPtr bio(BIO_new(BIO_s_secmem()));
  Write(bio.get(), absl::StrCat("-----BEGIN ", label, "-----"));
  // A traditional encrypted key begins with two headers, which end in the cipher's IV.
  static const RE2* const headers =
      new RE2(R"((?s)Proc-Type:.*?DEK-Info: *([\w-]+,(?:[[:xdigit:]]{16}){1,2}))", RE2::Latin1);
  re2::StringPiece cipher;
  if (RE2::PartialMatch({body.data(), body.size()}, *headers, &cipher)) {
    Write(bio.get(), "\nProc-Type: 4,ENCRYPTED\nDEK-Info: " +
                         std::string(cipher.data(), cipher.size()) + "\n");
    body.remove_prefix(cipher.data() + cipher.size() - body.data());
  }
  size_t count = 0;
  while (!body.empty()) {
    // JSON and environment files spell their line breaks.
    if (absl::ConsumePrefix(&body, "\\n") || absl::ConsumePrefix(&body, "\\r")) continue;
    if (absl::ConsumePrefix(&body, kNoBreakSpace)) continue;
    const char& letter = body.front();
    body.remove_prefix(1);
    if (absl::ascii_isspace(letter)) continue;
    if (count++ % 64 == 0) Write(bio.get(), "\n");
    Write(bio.get(), {&letter, 1});
  }
  Write(bio.get(), absl::StrCat("\n-----END ", label, "-----\n"));
  return bio;
}

absl::Status DamagedKey() {
  return absl::InvalidArgumentError(
      absl::StrCat("the private key is damaged (", TakeOpenSslError(), ")"));
}

// Whether the last decryption failed because OpenSSL lacks an algorithm. Empties the error queue.
bool LackedAlgorithm() {
  bool lacked = false;
  while (const unsigned long error = ERR_get_error()) {
    const int reason = ERR_GET_REASON(error);
    lacked |= ERR_GET_LIB(error) == ERR_LIB_EVP &&
              (reason == ERR_R_UNSUPPORTED || reason == EVP_R_UNKNOWN_PBE_ALGORITHM ||
               reason == EVP_R_UNSUPPORTED_CIPHER || reason == EVP_R_UNSUPPORTED_PRF);
    lacked |= ERR_GET_LIB(error) == ERR_LIB_PEM && reason == PEM_R_UNSUPPORTED_ENCRYPTION;
  }
  return lacked;
}

absl::Status NotDecrypted(const StoreAccess& access) {
  if (access.key_password.empty()) {
    return absl::InvalidArgumentError("the private key is encrypted; set ssl.key.password");
  }
  if (!LackedAlgorithm()) {
    return absl::InvalidArgumentError("ssl.key.password does not decrypt the private key");
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "the private key has an outdated or unknown encryption, such as DES; encrypt the key again: "
      "openssl pkey -provider legacy -provider default -aes256 -in ",
      access.path.empty() ? "FILE" : access.path));
}

// Kafka's manual encrypts keys with PBE-MD5-DES, which only OpenSSL's legacy provider has. A
// library context of its own keeps the provider's weak algorithms away from TLS.
KeyInfoPtr DecryptWithLegacyProvider(const X509_SIG& sealed, const std::string& password) {
  const OpenSslPtr<OSSL_LIB_CTX, OSSL_LIB_CTX_free> library(OSSL_LIB_CTX_new());
  if (library == nullptr) return nullptr;
  using ProviderPtr = OpenSslPtr<OSSL_PROVIDER, OSSL_PROVIDER_unload>;
  const ProviderPtr standard(OSSL_PROVIDER_load(library.get(), "default"));
  const ProviderPtr legacy(OSSL_PROVIDER_load(library.get(), "legacy"));
  return KeyInfoPtr(
      PKCS8_decrypt_ex(&sealed, password.data(), password.size(), library.get(), nullptr));
}

absl::StatusOr<KeyPtr> ReadEncryptedKey(BIO* block, const StoreAccess& access) {
  const std::string& password = access.key_password;
  const OpenSslPtr<X509_SIG, X509_SIG_free> sealed(
      PEM_read_bio_PKCS8(block, nullptr, nullptr, const_cast<char*>("")));
  if (sealed == nullptr) return DamagedKey();
  KeyInfoPtr info(PKCS8_decrypt(sealed.get(), password.data(), password.size()));
  if (info == nullptr && LackedAlgorithm()) info = DecryptWithLegacyProvider(*sealed, password);
  if (info == nullptr) return NotDecrypted(access);
  KeyPtr key(EVP_PKCS82PKEY(info.get()));
  if (key == nullptr) return DamagedKey();
  return key;
}

absl::StatusOr<KeyPtr> ReadKey(absl::string_view label, absl::string_view body,
                               const StoreAccess& access) {
  const BioPtr block = Rewrap(label, body);
  ERR_clear_error();
  if (label == "ENCRYPTED PRIVATE KEY") return ReadEncryptedKey(block.get(), access);
  // With a null password OpenSSL would ask at the terminal.
  KeyPtr key(PEM_read_bio_PrivateKey(block.get(), nullptr, nullptr,
                                     const_cast<char*>(access.key_password.c_str())));
  if (key != nullptr) return key;
  return absl::StrContains(body, ",ENCRYPTED") ? NotDecrypted(access) : DamagedKey();
}

absl::Status AddBlock(absl::string_view label, absl::string_view body, const StoreAccess& access,
                      StoreContent& content) {
  if (absl::EndsWith(label, "CERTIFICATE")) {
    X509* certificate =
        PEM_read_bio_X509_AUX(Rewrap(label, body).get(), nullptr, nullptr, const_cast<char*>(""));
    if (content.certificates.emplace_back(certificate) != nullptr) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat("certificate ", content.certificates.size(),
                                                   " is damaged (", TakeOpenSslError(), ")"));
  }
  if (label == "PKCS7") {
    return absl::InvalidArgumentError(
        "the store is a PKCS#7 bundle; convert it: openssl pkcs7 -print_certs -in FILE");
  }
  if (!absl::EndsWith(label, "PRIVATE KEY")) return absl::OkStatus();
  if (content.key != nullptr) {
    return absl::InvalidArgumentError("the store holds several private keys; keep only one");
  }
  GYRE_ASSIGN_OR_RETURN(content.key, ReadKey(label, body, access));
  return absl::OkStatus();
}

absl::Status Unmatched(absl::string_view text, const Boundary& boundary) {
  return absl::InvalidArgumentError(absl::StrCat(
      "line ", std::ranges::count(text.substr(0, boundary.begin), '\n') + 1,
      boundary.is_begin
          ? ": a PEM block has no END line of its kind; the text is cut short or that line is "
            "damaged"
          : ": a PEM block ends that has not begun; mend the block's -----BEGIN line"));
}

}  // namespace

bool LooksLikePem(absl::string_view text) {
  return absl::StrContains(text, "-----BEGIN ") || FindBoundary(text, 0).has_value();
}

absl::StatusOr<StoreContent> DecodePem(absl::string_view text, const StoreAccess& access) {
  ERR_clear_error();
  StoreContent content;
  size_t from = 0;
  while (const std::optional<Boundary> first = FindBoundary(text, from)) {
    const std::optional<Boundary> last = FindBoundary(text, first->end);
    if (!first->is_begin || !last.has_value() || last->is_begin || last->label != first->label) {
      return Unmatched(text, *first);
    }
    const absl::string_view body = text.substr(first->end, last->begin - first->end);
    GYRE_RETURN_IF_ERROR(AddBlock(first->label, WithoutLeadingDashes(body), access, content));
    from = last->end;
  }
  return content;
}

}  // namespace gyre::tls
