// The SASL state machine of one connection (KIP-43, KIP-152, KIP-368): events and time go in, and
// decisions come out.
//
//   new --ApiVersions--> greeted --SaslHandshake--> exchanging --last token--> logged in
//    '--------------SaslHandshake------------------^    ^------SaslHandshake-----'
//
// Every failure leads to a final state that admits nothing.
//
// Threads: one at a time.
// Borrows: the offers.
// Invariant: the user and the mechanism of the first login never change.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_SESSION_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_SESSION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/security/sasl/exchange.h"
#include "engine/sasl/mechanism.h"
#include "proto/wire/api_key.h"
#include "proto/wire/error_code.h"

namespace gyre {

// A mechanism that a listener has enabled.
struct SaslOffer {
  SaslMechanism mechanism = SaslMechanism::kPlain;
  int64_t max_lifetime_ms = 0;  // 0 = unlimited
  std::function<std::unique_ptr<ServerExchange>()> begin;
};

struct SaslAnswer {
  enum class Kind : uint8_t {
    kContinue,
    kLoggedIn,
    kRefuse,      // After the delay, send the error and close.
    kDisconnect,  // After the delay, close. Clients retry this failure but not a refusal.
  };

  bool closes() const { return kind == Kind::kRefuse || kind == Kind::kDisconnect; }

  Kind kind = Kind::kContinue;
  ErrorCode error = ErrorCode::kNone;
  std::string error_message;
  std::string token;
  int64_t lifetime_ms = 0;
  // For the log. Exactly one answer of a failed attempt has a reason.
  std::string reason;
};

class SaslSession {
 public:
  // No quota covers a re-authentication, so its rate has this bound.
  static constexpr int64_t kMinRenewalIntervalMs = 1000;

  enum class Admission : uint8_t {
    kServe,
    kGreeting,      // Serve this ApiVersions, and call OnGreeted if the request is valid.
    kHandshake,     // Call OnHandshake.
    kToken,         // Call OnToken with the content of this SaslAuthenticate.
    kRawToken,      // Call OnToken with the whole frame, as after SaslHandshake v0.
    kInterruption,  // Call OnInterruption.
    kNotLoggedIn,   // Close.
    kExpired,       // Close.
  };

  explicit SaslSession(absl::Span<const SaslOffer> offers) : offers_(offers) {}

  // Called for every frame, with the frame's first two bytes as `api`.
  Admission Admit(ApiKey api, int64_t now_ms);

  void OnGreeted() { state_ = State::kGreeted; }
  SaslAnswer OnHandshake(absl::string_view mechanism, int16_t version, int64_t now_ms);
  SaslAnswer OnToken(absl::string_view token, int64_t now_ms);
  // A request other than a token has come in the middle of an exchange.
  SaslAnswer OnInterruption();
  SaslAnswer OnMalformedRequest();

  // "" before the first login.
  const std::string& user() const { return user_; }
  // True if any login of the session has used a token.
  bool is_by_delegation_token() const { return is_by_delegation_token_; }
  std::optional<SaslMechanism> mechanism() const {
    return offer_ == nullptr ? std::nullopt : std::optional(offer_->mechanism);
  }

  // Ends the process if the state and the members disagree.
  void CheckInvariants() const;

 private:
  enum class State : uint8_t { kNew, kGreeted, kExchanging, kExchangingRaw, kLoggedIn, kFailed };
  static constexpr int64_t kNever = INT64_MAX;

  SaslAnswer Accept(SaslStep step, int64_t now_ms);
  SaslAnswer Refuse(ErrorCode error, std::string reason, absl::string_view message = "");
  SaslAnswer Disconnect(std::string reason);

  const absl::Span<const SaslOffer> offers_;
  const SaslOffer* offer_ = nullptr;
  std::unique_ptr<ServerExchange> exchange_;
  std::string user_;
  int64_t expires_ms_ = kNever;
  int64_t next_renewal_ms_ = INT64_MIN;
  State state_ = State::kNew;
  bool has_given_reason_ = false;
  bool is_by_delegation_token_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_SESSION_H_
