#include "engine/client/security/sasl_exchange.h"

#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/sasl/scram.h"
#include "engine/sasl/secrets.h"

namespace gyre {
namespace {

// No channel binding and no authorisation id.
constexpr absl::string_view kGs2Header = "n,,";
constexpr absl::string_view kNul("\0", 1);
constexpr absl::string_view kSeparator = "\x01";
constexpr size_t kMaxQuotedBytes = 200;

}  // namespace

std::string SaslCredentials::SaltedPassword(const std::string& salt, int32_t iterations) {
  MutexLock lock(mutex_);
  if (salt != salt_ || iterations != iterations_) {
    salted_password_ =
        SaltPassword(ScramHashOf(options_.mechanism), options_.password, salt, iterations);
    salt_ = salt;
    iterations_ = iterations;
  }
  return salted_password_;
}

absl::StatusOr<std::string> SaslExchange::Begin(std::string nonce) {
  nonce_ = std::move(nonce);
  expected_verifier_.clear();
  const SaslClientOptions& options = credentials_.options();
  if (IsScram(options.mechanism)) return absl::StrCat(kGs2Header, ScramGreeting());
  if (options.mechanism == SaslMechanism::kPlain) {
    return absl::StrCat(kNul, options.user, kNul, options.password);
  }
  GYRE_ASSIGN_OR_RETURN(const std::string token, options.read_token());
  return absl::StrCat(kGs2Header, kSeparator, "auth=Bearer ", token, kSeparator, kSeparator);
}

absl::StatusOr<std::string> SaslExchange::Answer(absl::string_view challenge) {
  if (!IsScram(credentials_.options().mechanism)) {
    if (challenge.empty()) return std::string();
    return absl::UnauthenticatedError(absl::StrCat(
        "the broker refuses the login with ", absl::CEscape(challenge.substr(0, kMaxQuotedBytes)),
        "; the broker's log has the reason"));
  }
  if (expected_verifier_.empty()) return ProveScram(challenge);
  if (SecretsAreEqual(challenge.substr(0, challenge.find(',')), expected_verifier_))
    return std::string();
  return absl::UnauthenticatedError(
      "the server cannot prove that it knows the password, so it may not be the real broker");
}

std::string SaslExchange::ScramGreeting() const {
  return absl::StrCat("n=", EscapeSaslName(credentials_.options().user), ",r=", nonce_);
}

absl::StatusOr<std::string> SaslExchange::ProveScram(absl::string_view challenge) {
  std::vector<absl::string_view> fields = absl::StrSplit(challenge, absl::MaxSplits(',', 3));
  std::string salt;
  int32_t iterations = 0;
  if (fields.size() < 3 || !absl::ConsumePrefix(&fields[0], "r=") ||
      !absl::ConsumePrefix(&fields[1], "s=") || !absl::Base64Unescape(fields[1], &salt) ||
      !absl::ConsumePrefix(&fields[2], "i=") || !absl::SimpleAtoi(fields[2], &iterations)) {
    return absl::UnauthenticatedError("the server's challenge is malformed");
  }
  absl::string_view server_nonce = fields[0];
  if (!absl::ConsumePrefix(&server_nonce, nonce_) || server_nonce.empty()) {
    return absl::UnauthenticatedError("the server's nonce does not extend the client's nonce");
  }
  // Few iterations make the proof cheap to crack, and many stall the client.
  if (iterations < kMinScramIterations || iterations > kMaxScramIterations) {
    return absl::UnauthenticatedError(
        absl::StrCat("the server asks for ", iterations, " iterations; Kafka allows ",
                     kMinScramIterations, " to ", kMaxScramIterations));
  }
  const ScramHash hash = ScramHashOf(credentials_.options().mechanism);
  const std::string salted = credentials_.SaltedPassword(salt, iterations);
  const std::string reply = absl::StrCat("c=", absl::Base64Escape(kGs2Header), ",r=", fields[0]);
  const std::string transcript = absl::StrCat(ScramGreeting(), ",", challenge, ",", reply);
  const std::string signature =
      ScramServerSignature(hash, DeriveScramKeys(hash, salted).server_key, transcript);
  expected_verifier_ = absl::StrCat("v=", absl::Base64Escape(signature));
  return absl::StrCat(reply, ",p=", absl::Base64Escape(ScramClientProof(hash, salted, transcript)));
}

}  // namespace gyre
