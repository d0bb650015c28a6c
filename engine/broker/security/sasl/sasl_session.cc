#include "engine/broker/security/sasl/sasl_session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// 0 stands for an unlimited lifetime.
constexpr int64_t ShorterLifetime(int64_t a, int64_t b) {
  return a == 0 || b == 0 ? a + b : std::min(a, b);
}

}  // namespace

SaslSession::Admission SaslSession::Admit(ApiKey api, int64_t now_ms) {
  const bool is_handshake = api == ApiKey::kSaslHandshake;
  switch (state_) {
    case State::kLoggedIn:
      if (is_handshake) {
        // The ordinary handler answers ILLEGAL_SASL_STATE.
        const bool may_renew = expires_ms_ != kNever && now_ms >= next_renewal_ms_;
        return may_renew ? Admission::kHandshake : Admission::kServe;
      }
      if (now_ms < expires_ms_) return Admission::kServe;
      state_ = State::kFailed;
      return Admission::kExpired;
    case State::kNew:
      if (api == ApiKey::kApiVersions) return Admission::kGreeting;
      [[fallthrough]];
    case State::kGreeted:
      if (is_handshake) return Admission::kHandshake;
      break;
    case State::kExchanging:
      if (is_handshake) return Admission::kHandshake;
      return api == ApiKey::kSaslAuthenticate ? Admission::kToken : Admission::kInterruption;
    case State::kExchangingRaw:
      return Admission::kRawToken;
    case State::kFailed:
      break;
  }
  state_ = State::kFailed;
  return Admission::kNotLoggedIn;
}

SaslAnswer SaslSession::OnHandshake(absl::string_view mechanism, int16_t version, int64_t now_ms) {
  if (state_ == State::kExchanging) {
    return Refuse(ErrorCode::kIllegalSaslState, "a second SaslHandshake came instead of a token");
  }
  const SaslOffer* const offer = std::find_if(
      offers_.begin(), offers_.end(),
      [&](const SaslOffer& each) { return SaslMechanismName(each.mechanism) == mechanism; });
  if (state_ == State::kLoggedIn) {
    // Raw tokens cannot be told from pipelined requests.
    if (offer != offer_ || version == 0) {
      return Disconnect("a re-authentication needs the same mechanism and SaslHandshake v1");
    }
    next_renewal_ms_ = now_ms + kMinRenewalIntervalMs;
  }
  if (offer == offers_.end()) {
    return Refuse(ErrorCode::kUnsupportedSaslMechanism,
                  mechanism == "GSSAPI"
                      ? "GSSAPI, the default of most clients, is not supported; set sasl.mechanism "
                        "in the client"
                      : absl::StrCat("sasl.enabled.mechanisms does not list ", mechanism));
  }
  offer_ = offer;
  exchange_ = offer->begin();
  state_ = version == 0 ? State::kExchangingRaw : State::kExchanging;
  return {};
}

SaslAnswer SaslSession::OnToken(absl::string_view token, int64_t now_ms) {
  SaslStep step = exchange_->OnMessage(token);
  switch (step.kind) {
    case SaslStep::Kind::kChallenge:
      has_given_reason_ = !step.reason.empty();
      return {.token = std::move(step.reply), .reason = std::move(step.reason)};
    case SaslStep::Kind::kAccepted:
      return Accept(std::move(step), now_ms);
    case SaslStep::Kind::kRefused:
      return Refuse(ErrorCode::kSaslAuthenticationFailed, std::move(step.reason),
                    absl::StrCat("invalid credentials with SASL mechanism ",
                                 SaslMechanismName(offer_->mechanism)));
    case SaslStep::Kind::kMalformed:
      return Refuse(ErrorCode::kSaslAuthenticationFailed, step.reason, step.reason);
    case SaslStep::Kind::kUnavailable:
      break;
  }
  return Disconnect(std::move(step.reason));
}

SaslAnswer SaslSession::OnInterruption() {
  return Disconnect("another request came instead of SaslAuthenticate");
}

SaslAnswer SaslSession::OnMalformedRequest() {
  return Disconnect("a SASL request is malformed, too large or of an unknown version");
}

SaslAnswer SaslSession::Accept(SaslStep step, int64_t now_ms) {
  if (!user_.empty() && step.user != user_) {
    return Refuse(ErrorCode::kSaslAuthenticationFailed,
                  absl::StrCat("user ", user_, " re-authenticated as ", step.user),
                  "a re-authentication cannot change the user");
  }
  const int64_t lifetime_ms = ShorterLifetime(step.lifetime_ms, offer_->max_lifetime_ms);
  expires_ms_ = lifetime_ms == 0 ? kNever : now_ms + lifetime_ms;
  user_ = std::move(step.user);
  is_by_delegation_token_ |= step.is_by_delegation_token;
  exchange_.reset();
  state_ = State::kLoggedIn;
  return {.kind = SaslAnswer::Kind::kLoggedIn,
          .token = std::move(step.reply),
          .lifetime_ms = lifetime_ms};
}

SaslAnswer SaslSession::Refuse(ErrorCode error, std::string reason, absl::string_view message) {
  const bool can_carry_error = state_ != State::kExchangingRaw;
  SaslAnswer answer = Disconnect(std::move(reason));
  if (!can_carry_error) return answer;
  answer.kind = SaslAnswer::Kind::kRefuse;
  answer.error = error;
  answer.error_message = absl::StrCat("Authentication failed: ", message);
  return answer;
}

SaslAnswer SaslSession::Disconnect(std::string reason) {
  state_ = State::kFailed;
  exchange_.reset();
  if (has_given_reason_) reason.clear();
  return {.kind = SaslAnswer::Kind::kDisconnect, .reason = std::move(reason)};
}

void SaslSession::CheckInvariants() const {
  CHECK_EQ(exchange_ != nullptr, state_ == State::kExchanging || state_ == State::kExchangingRaw);
  if (state_ == State::kFailed) return;
  CHECK_EQ(offer_ == nullptr, state_ == State::kNew || state_ == State::kGreeted);
  // Only a re-authentication, which is never raw, begins with a user.
  if (state_ != State::kExchanging) CHECK_EQ(user_.empty(), state_ != State::kLoggedIn);
  if (user_.empty()) CHECK(expires_ms_ == kNever && !is_by_delegation_token_);
}

}  // namespace gyre
