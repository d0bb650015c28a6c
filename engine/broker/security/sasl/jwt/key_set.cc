#include "engine/broker/security/sasl/jwt/key_set.h"

#include <cjose/cjose.h>
#include <openssl/err.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/security/sasl/jwt/json_fields.h"

namespace gyre {
namespace {

using json_fields::Json;
using json_fields::Text;

constexpr size_t kMinRsaBits = 2048;

// HS256 is missing on purpose: anybody could use a public key as the shared secret.
constexpr std::pair<absl::string_view, absl::string_view> kFamilyByAlgorithm[] = {
    {"RS256", "RSA"}, {"RS384", "RSA"},   {"RS512", "RSA"},   {"PS256", "RSA"},  {"PS384", "RSA"},
    {"PS512", "RSA"}, {"ES256", "P-256"}, {"ES384", "P-384"}, {"ES512", "P-521"}};

absl::string_view FamilyOf(absl::string_view algorithm) {
  for (const auto& [name, family] : kFamilyByAlgorithm) {
    if (name == algorithm) return family;
  }
  return "";
}

// cjose aborts the process on a misplaced "=". CheckToken refuses any "=" in a token.
bool IsBase64(absl::string_view text) {
  const absl::string_view digits = text.substr(0, text.find_last_not_of('=') + 1);
  return !digits.empty() && digits.size() % 4 != 1 && std::ranges::all_of(digits, [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("-_+/", c);
  });
}

// Null if the entry is not a key for signatures. cjose sees only the public fields.
std::shared_ptr<cjose_jwk_t> ImportKey(const Json& entry) {
  const std::string type = Text(entry, "kty");
  if (type != "RSA" && type != "EC") return nullptr;
  if (entry.contains("use") && Text(entry, "use") != "sig") return nullptr;
  if (type == "EC" && Text(entry, "crv").empty()) return nullptr;
  using Names = std::vector<std::string>;
  Json fields = {{"kty", type}};
  if (type == "EC") fields["crv"] = Text(entry, "crv");
  for (const std::string& name : type == "RSA" ? Names{"n", "e"} : Names{"x", "y"}) {
    if (!IsBase64(Text(entry, name))) return nullptr;
    fields[name] = Text(entry, name);
  }
  const std::string text = fields.dump();
  cjose_err error{};
  cjose_jwk_t* const imported = cjose_jwk_import(text.data(), text.size(), &error);
  ERR_clear_error();
  if (imported == nullptr) return nullptr;
  std::shared_ptr<cjose_jwk_t> key(imported, cjose_jwk_release);
  if (type == "RSA" && cjose_jwk_get_keysize(imported, &error) < kMinRsaBits) return nullptr;
  return key;
}

bool HasSigned(const cjose_jwk_t* key, absl::string_view token, const std::string& algorithm) {
  cjose_err error{};
  const std::unique_ptr<cjose_jws_t, void (*)(cjose_jws_t*)> signature(
      cjose_jws_import(token.data(), token.size(), &error), cjose_jws_release);
  if (signature == nullptr) return false;
  // cjose reads the header with another JSON parser, which must find the algorithm that was
  // allowed.
  const char* const used =
      cjose_header_get(cjose_jws_get_protected(signature.get()), CJOSE_HDR_ALG, &error);
  const bool is_valid =
      used != nullptr && algorithm == used && cjose_jws_verify(signature.get(), key, &error);
  ERR_clear_error();
  return is_valid;
}

}  // namespace

absl::StatusOr<KeySet> KeySet::Parse(absl::string_view json) {
  const Json document = json_fields::Parse(json);
  if (document.is_discarded()) {
    return absl::InvalidArgumentError(
        "the content is not JSON in UTF-8; use the unchanged answer of the provider's jwks_uri");
  }
  const auto entries = document.find("keys");
  if (entries == document.end() || !entries->is_array()) {
    return absl::InvalidArgumentError(
        R"(the content is not a key set {"keys": [...]}; use the provider's jwks_uri)");
  }
  KeySet set;
  for (const Json& entry : *entries) {
    const std::shared_ptr<cjose_jwk_t> key = ImportKey(entry);
    if (key == nullptr) continue;
    set.keys_.push_back(
        {.id = Text(entry, "kid"),
         .family = Text(entry, "kty") == "RSA" ? "RSA" : Text(entry, "crv"),
         .algorithm = Text(entry, "alg"),
         .has_signed = [key](absl::string_view token, const std::string& algorithm) {
           return HasSigned(key.get(), token, algorithm);
         }});
  }
  if (set.keys_.empty()) {
    return absl::InvalidArgumentError(
        "the key set has no key for signatures: RSA of 2048 bits or more, P-256, P-384 or P-521");
  }
  return set;
}

absl::Status KeySet::Verify(absl::string_view token, const std::string& algorithm,
                            const std::string& key_id) const {
  const absl::string_view family = FamilyOf(algorithm);
  if (family.empty()) {
    return absl::UnauthenticatedError(
        absl::StrCat("the algorithm must be RS*, PS* or ES*, not ", algorithm));
  }
  bool has_tried = false;
  for (const Key& key : keys_) {
    if (key.family != family || (!key.algorithm.empty() && key.algorithm != algorithm)) continue;
    if (!key_id.empty() && key.id != key_id) continue;
    if (key.has_signed(token, algorithm)) return absl::OkStatus();
    has_tried = true;
  }
  if (has_tried) return absl::UnauthenticatedError("the signature is wrong");
  return absl::NotFoundError(absl::StrCat("no ", algorithm, " key with kid ", key_id));
}

}  // namespace gyre
