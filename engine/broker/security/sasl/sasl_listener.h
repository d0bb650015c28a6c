// The parts of SASL that a listener's connections share: mechanisms, keys, counts and the log.
//
// Threads: any.
// Owns: the source of keys.  Borrows: the SCRAM users, the delegation tokens and the clock.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_LISTENER_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_LISTENER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/security/sasl/delegation_tokens.h"
#include "engine/broker/security/sasl/sasl_session.h"
#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/broker/security/sasl/scram_users.h"
#include "engine/metrics/exposition.h"
#include "engine/network/endpoint.h"
#include "engine/sasl/mechanism.h"

namespace gyre {

class SaslListener {
 public:
  SaslListener(SaslListenerSettings settings, const ScramUsers& scram_users,
               const DelegationTokens& tokens, const Clock& clock);
  SaslListener(const SaslListener&) = delete;
  SaslListener& operator=(const SaslListener&) = delete;

  // Loads the keys for tokens, if the listener has any; blocks.
  absl::Status Start();

  const std::string& name() const { return settings_.name; }
  absl::Span<const SaslOffer> offers() const { return offers_; }
  int64_t failure_delay_ms() const { return settings_.failure_delay_ms; }

  // Counts and logs an answer that decides an attempt, and ignores other answers.
  void Record(const SaslSession& session, const SaslAnswer& answer, bool is_renewal,
              const PeerAddress& peer);
  void CountExpiry() { expiry_count_.fetch_add(1, std::memory_order_relaxed); }
  void Collect(MetricSink& sink) const;

 private:
  struct Results {
    std::atomic<int64_t> successes{0};
    std::atomic<int64_t> failures{0};
  };
  struct Counts {
    Results logins;
    Results renewals;
  };

  std::unique_ptr<ServerExchange> Begin(SaslMechanism mechanism) const;
  absl::StatusOr<TokenOwner> OwnerOf(absl::string_view token) const;

  const SaslListenerSettings settings_;
  const ScramUsers& scram_users_;
  const DelegationTokens& tokens_;
  const Clock& clock_;
  std::vector<SaslOffer> offers_;
  std::unique_ptr<KeySource> key_source_;
  // The constructor makes all entries. Nullopt counts failures before a mechanism is agreed.
  std::map<std::optional<SaslMechanism>, Counts> counts_;
  std::atomic<int64_t> expiry_count_{0};
  LogEvery failure_log_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_SASL_LISTENER_H_
