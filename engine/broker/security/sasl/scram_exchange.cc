#include "engine/broker/security/sasl/scram_exchange.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace gyre {
namespace {

// Bounds the memory that a stranger can make the exchange keep.
constexpr size_t kMaxMessageBytes = 4096;

bool IsNonce(absl::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), absl::ascii_isgraph);
}

bool AsksForDelegationToken(absl::string_view field) {
  return absl::EqualsIgnoreCase(field, "tokenauth=true");
}

}  // namespace

SaslStep ScramExchange::OnMessage(absl::string_view message) {
  if (message.size() > kMaxMessageBytes) {
    return SaslStep::Malformed(
        absl::StrCat("a SCRAM message may have at most ", kMaxMessageBytes, " bytes"));
  }
  return first_messages_.empty() ? OnFirstMessage(message) : OnFinalMessage(message);
}

SaslStep ScramExchange::OnFirstMessage(absl::string_view message) {
  absl::string_view bare = message;
  const std::optional<std::string> authorization_id = ConsumeGs2Header(bare);
  std::vector<absl::string_view> fields = absl::StrSplit(bare, ',');
  if (!authorization_id || fields.size() < 2 || !absl::ConsumePrefix(&fields[0], "n=") ||
      !absl::ConsumePrefix(&fields[1], "r=") || !IsNonce(fields[1])) {
    return SaslStep::Malformed(
        "the first SCRAM message must be n,,n=USER,r=NONCE, without channel binding");
  }
  user_ = UnescapeSaslName(fields[0]).value_or("");
  if (user_.empty()) return SaslStep::Malformed("the user name is empty or wrongly escaped");
  if (!authorization_id->empty() && *authorization_id != user_)
    return SaslStep::ForeignAuthorizationId();
  is_token_ = std::any_of(fields.begin() + 2, fields.end(), AsksForDelegationToken);
  if (is_token_ && !tokens_.settings().enabled()) {
    return SaslStep::Malformed(
        "delegation tokens are off; give this broker the cluster's delegation.token.secret.key");
  }
  gs2_header_ = std::string(message.substr(0, message.size() - bare.size()));
  client_nonce_ = std::string(fields[1]);
  const StoredScramCredential credential =
      is_token_
          ? StoredScramCredential{.salt = tokens_.SaltOf(user_), .iterations = kMinScramIterations}
          : users_.Find(hash_, user_).credential;
  std::string reply =
      absl::StrCat("r=", client_nonce_, server_nonce_, ",s=", absl::Base64Escape(credential.salt),
                   ",i=", credential.iterations);
  first_messages_ = absl::StrCat(bare, ",", reply);
  return SaslStep::Challenge(std::move(reply));
}

bool ScramExchange::IsOwnNonce(absl::string_view nonce) const {
  // librdkafka 2.0 repeats its own part. The proof covers the server's fresh part in both forms.
  return nonce == absl::StrCat(client_nonce_, server_nonce_) ||
         nonce == absl::StrCat(client_nonce_, client_nonce_, server_nonce_);
}

SaslStep ScramExchange::OnFinalMessage(absl::string_view message) const {
  std::vector<absl::string_view> fields = absl::StrSplit(message, ',');
  std::string proof;
  if (fields.size() != 3 || !absl::ConsumePrefix(&fields[0], "c=") ||
      !absl::ConsumePrefix(&fields[1], "r=") || !absl::ConsumePrefix(&fields[2], "p=") ||
      !absl::Base64Unescape(fields[2], &proof)) {
    return SaslStep::Malformed("the final SCRAM message must be c=HEADER,r=NONCE,p=PROOF");
  }
  if (fields[0] != absl::Base64Escape(gs2_header_) || !IsOwnNonce(fields[1])) {
    return SaslStep::Malformed(
        "the final SCRAM message must repeat the header and the nonce of this exchange");
  }
  const std::string auth_message =
      absl::StrCat(first_messages_, ",", message.substr(0, message.rfind(',')));
  return is_token_ ? CheckToken(auth_message, proof) : CheckUser(auth_message, proof);
}

SaslStep ScramExchange::CheckUser(absl::string_view auth_message, absl::string_view proof) const {
  // A second look-up, so that an exchange that was left open does not outlive its credential.
  const auto [credential, exists] = users_.Find(hash_, user_);
  if (!IsValidScramProof(hash_, credential.stored_key, auth_message, proof) || !exists) {
    return SaslStep::WrongPassword(user_, exists);
  }
  return SaslStep::Accepted(user_, Verifier(credential.server_key, auth_message));
}

SaslStep ScramExchange::CheckToken(absl::string_view auth_message, absl::string_view proof) const {
  const absl::StatusOr<DelegationTokens::Login> login = tokens_.FindLogin(hash_, user_);
  if (!login.ok()) return SaslStep::Refused(std::string(login.status().message()));
  if (!IsValidScramProof(hash_, login->keys.stored_key, auth_message, proof)) {
    return SaslStep::Refused(
        absl::StrCat("wrong HMAC for delegation token ", user_,
                     "; all nodes must have the same delegation.token.secret.key"));
  }
  SaslStep step = SaslStep::Accepted(login->user, Verifier(login->keys.server_key, auth_message),
                                     login->lifetime_ms);
  step.is_by_delegation_token = true;
  return step;
}

std::string ScramExchange::Verifier(absl::string_view server_key,
                                    absl::string_view auth_message) const {
  return "v=" + absl::Base64Escape(ScramServerSignature(hash_, server_key, auth_message));
}

}  // namespace gyre
