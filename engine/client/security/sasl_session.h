// Logs one connection in with SaslHandshake and SaslAuthenticate, and again before the session's
// lifetime ends (KIP-368). Answers and time go in, and requests come out. The versions are fixed,
// and need Kafka 2.2 or newer.
//
// Threads: one at a time.
// Borrows: the credentials.
#ifndef GYRE_ENGINE_CLIENT_SECURITY_SASL_SESSION_H_
#define GYRE_ENGINE_CLIENT_SECURITY_SASL_SESSION_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/client/security/sasl_exchange.h"
#include "engine/sasl/mechanism.h"

namespace gyre {

class SaslClientSession {
 public:
  // Tells the login's answers from the answers to requests that were sent before a renewal.
  static constexpr int32_t kCorrelationId = INT32_MAX;

  SaslClientSession(SaslCredentials& credentials, std::string client_id)
      : mechanism_(credentials.options().mechanism),
        client_id_(std::move(client_id)),
        exchange_(credentials) {}

  // Whether a login must precede the next request. A broker closes an expired session only at a
  // request, so an idle connection needs no timer.
  bool IsDue(int64_t now_ns) const { return step_ == Step::kNone && now_ns >= due_ns_; }
  // Returns the login's first request.
  std::string Begin(int64_t now_ns);
  // No other request may be sent while this is true.
  bool under_way() const { return step_ != Step::kNone; }
  bool has_logged_in() const { return has_logged_in_; }

  bool Awaits(absl::string_view payload) const;
  // Returns the next request, or an empty string if the login is complete.
  // Precondition: Awaits(payload).
  absl::StatusOr<std::string> OnAnswer(absl::string_view payload, int64_t now_ns);

  // See ConnectorLayer.
  absl::string_view ExplainLoss(int64_t now_ns) const;

 private:
  enum class Step : uint8_t { kNone, kHandshake, kAuthenticate };

  // Both return the mechanism's next message.
  absl::StatusOr<std::string> OnHandshake(absl::string_view payload);
  absl::StatusOr<std::string> OnAuthenticate(absl::string_view payload, int64_t now_ns);
  void Complete(int64_t lifetime_ms, int64_t now_ns);

  const SaslMechanism mechanism_;
  const std::string client_id_;
  SaslExchange exchange_;
  Step step_ = Step::kNone;
  bool has_logged_in_ = false;
  int64_t asked_ns_ = 0;  // of the last request; the lifetime cannot have begun earlier
  int64_t due_ns_ = INT64_MIN;
  int64_t expiry_ns_ = INT64_MAX;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_SECURITY_SASL_SESSION_H_
