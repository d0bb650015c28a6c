#include "engine/client/security/sasl_session.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/endian.h"
#include "engine/base/status_macros.h"
#include "engine/client/frames.h"
#include "engine/sasl/scram.h"
#include "proto/sasl_authenticate.h"
#include "proto/sasl_handshake.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

constexpr int16_t kSaslVersion = 1;
// A broker refuses logins that follow each other faster.
constexpr int64_t kMinRenewalIntervalNs = 1'000'000'000;
// Keeps a broker's number from overflowing as nanoseconds.
constexpr int64_t kMaxLifetimeMs = int64_t{365} * 24 * 3600 * 1000;

absl::Status Malformed() { return absl::DataLossError("the answer is not a Kafka broker's"); }

}  // namespace

std::string SaslClientSession::Begin(int64_t now_ns) {
  step_ = Step::kHandshake;
  asked_ns_ = now_ns;
  return RequestFrame(proto::SaslHandshakeRequest{.mechanism = SaslMechanismName(mechanism_)},
                      client_id_, kCorrelationId, kSaslVersion);
}

bool SaslClientSession::Awaits(absl::string_view payload) const {
  if (!under_way()) return false;
  return !has_logged_in_ || (payload.size() >= sizeof(int32_t) &&
                             LoadBigEndian<int32_t>(payload.data()) == kCorrelationId);
}

absl::StatusOr<std::string> SaslClientSession::OnAnswer(absl::string_view payload, int64_t now_ns) {
  GYRE_ASSIGN_OR_RETURN(
      const std::string message,
      step_ == Step::kHandshake ? OnHandshake(payload) : OnAuthenticate(payload, now_ns),
      absl::StrCat("SASL ", SaslMechanismName(mechanism_)));
  if (!under_way()) return std::string();
  step_ = Step::kAuthenticate;
  asked_ns_ = now_ns;
  return RequestFrame(proto::SaslAuthenticateRequest{.auth_bytes = message}, client_id_,
                      kCorrelationId, kSaslVersion);
}

absl::StatusOr<std::string> SaslClientSession::OnHandshake(absl::string_view payload) {
  proto::SaslHandshakeResponse response;
  if (!DecodeAnswer(payload, kCorrelationId, kSaslVersion, response)) return Malformed();
  if (response.error_code == ErrorCode::kNone) return exchange_.Begin(MakeScramNonce());
  if (response.error_code == ErrorCode::kUnsupportedSaslMechanism) {
    return absl::UnauthenticatedError(absl::StrCat(
        "the port offers only ", absl::CEscape(absl::StrJoin(response.mechanisms, ", ")),
        "; change sasl.mechanism"));
  }
  if (response.error_code == ErrorCode::kIllegalSaslState && !has_logged_in_) {
    return absl::UnauthenticatedError(
        "the port does not use SASL; set security.protocol to PLAINTEXT or SSL");
  }
  return absl::UnauthenticatedError(ErrorCodeName(response.error_code));
}

absl::StatusOr<std::string> SaslClientSession::OnAuthenticate(absl::string_view payload,
                                                              int64_t now_ns) {
  proto::SaslAuthenticateResponse response;
  if (!DecodeAnswer(payload, kCorrelationId, kSaslVersion, response)) return Malformed();
  if (response.error_code != ErrorCode::kNone) {
    const absl::string_view reason =
        response.error_message.value_or(ErrorCodeName(response.error_code));
    return absl::UnauthenticatedError(absl::StrCat(
        "the broker refuses the login (", absl::Utf8SafeCEscape(reason), "); check the ",
        mechanism_ == SaslMechanism::kOAuthBearer ? "token" : "user name and the password"));
  }
  GYRE_ASSIGN_OR_RETURN(std::string message, exchange_.Answer(response.auth_bytes));
  if (message.empty()) Complete(response.session_lifetime_ms, now_ns);
  return message;
}

void SaslClientSession::Complete(int64_t lifetime_ms, int64_t now_ns) {
  step_ = Step::kNone;
  has_logged_in_ = true;
  due_ns_ = expiry_ns_ = INT64_MAX;
  if (lifetime_ms <= 0) return;
  const int64_t lifetime_ns = std::min(lifetime_ms, kMaxLifetimeMs) * 1'000'000;
  expiry_ns_ = asked_ns_ + lifetime_ns;
  // The second half is for requests that wait in a loaded broker's socket.
  due_ns_ = std::max(asked_ns_ + lifetime_ns / 2, now_ns + kMinRenewalIntervalNs);
}

absl::string_view SaslClientSession::ExplainLoss(int64_t now_ns) const {
  if (step_ == Step::kHandshake && !has_logged_in_) {
    return "at the SASL handshake; if the port does not use SASL, change security.protocol";
  }
  if (now_ns >= expiry_ns_) {
    return "after the SASL session had expired; renew the token earlier, or raise the broker's "
           "connections.max.reauth.ms";
  }
  return under_way() ? "during the SASL login" : "";
}

}  // namespace gyre
