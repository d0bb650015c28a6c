#include "engine/broker/security/sasl/sasl_listener.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/security/sasl/oauth_exchange.h"
#include "engine/broker/security/sasl/plain_exchange.h"
#include "engine/broker/security/sasl/scram_exchange.h"
#include "engine/sasl/scram.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Strangers choose parts of the text, and must neither forge lines nor fill the log.
std::string ForLog(absl::string_view text) { return absl::CHexEscape(text.substr(0, 400)); }

absl::string_view NameOf(std::optional<SaslMechanism> mechanism) {
  return mechanism ? SaslMechanismName(*mechanism) : "none";
}

double ValueOf(const std::atomic<int64_t>& count) {
  return static_cast<double>(count.load(std::memory_order_relaxed));
}

}  // namespace

SaslListener::SaslListener(SaslListenerSettings settings, const ScramUsers& scram_users,
                           const DelegationTokens& tokens, const Clock& clock)
    : settings_(std::move(settings)), scram_users_(scram_users), tokens_(tokens), clock_(clock) {
  counts_.try_emplace(std::nullopt);
  for (const SaslListenerSettings::Mechanism enabled : settings_.mechanisms) {
    offers_.push_back({enabled.mechanism, enabled.max_lifetime_ms,
                       [this, enabled] { return Begin(enabled.mechanism); }});
    counts_.try_emplace(enabled.mechanism);
  }
}

absl::Status SaslListener::Start() {
  if (settings_.keys.url.empty()) return absl::OkStatus();
  key_source_ = std::make_unique<KeySource>(settings_.keys, clock_);
  return key_source_->Start();
}

std::unique_ptr<ServerExchange> SaslListener::Begin(SaslMechanism mechanism) const {
  if (IsScram(mechanism)) {
    return std::make_unique<ScramExchange>(ScramHashOf(mechanism), scram_users_, tokens_,
                                           MakeScramNonce());
  }
  if (mechanism == SaslMechanism::kPlain)
    return std::make_unique<PlainExchange>(settings_.passwords);
  return std::make_unique<OAuthExchange>(
      [this](absl::string_view token) { return OwnerOf(token); });
}

absl::StatusOr<TokenOwner> SaslListener::OwnerOf(absl::string_view token) const {
  const int64_t now_ms = clock_.WallTimeMs();
  if (key_source_ == nullptr) return CheckToken(token, settings_.token_rules, KeySet(), now_ms);
  const std::shared_ptr<const KeySet> keys = key_source_->keys();
  if (keys == nullptr)
    return absl::UnavailableError("no keys have come from " + settings_.keys.url);
  absl::StatusOr<TokenOwner> owner = CheckToken(token, settings_.token_rules, *keys, now_ms);
  if (absl::IsNotFound(owner.status())) key_source_->RequestRefresh();
  return owner;
}

void SaslListener::Record(const SaslSession& session, const SaslAnswer& answer, bool is_renewal,
                          const PeerAddress& peer) {
  Counts& counts = counts_.at(session.mechanism());
  Results& results = is_renewal ? counts.renewals : counts.logins;
  const auto attempt = [&] {
    return absl::StrCat(is_renewal ? "re-authentication" : "login", " from ", peer.ToString(),
                        " (listener ", name(), ", mechanism ", NameOf(session.mechanism()), ")");
  };
  if (answer.kind == SaslAnswer::Kind::kLoggedIn) {
    results.successes.fetch_add(1, std::memory_order_relaxed);
    VLOG(1) << attempt() << " as User:" << ForLog(session.user());
  }
  if (answer.reason.empty()) return;
  results.failures.fetch_add(1, std::memory_order_relaxed);
  if (uint64_t held = 0; failure_log_.TryTake(clock_.NowNs(), &held)) {
    LOG(INFO) << "failed " << attempt() << ": " << ForLog(answer.reason) << HeldBackSuffix(held);
  }
}

void SaslListener::Collect(MetricSink& sink) const {
  const std::string listener = MetricLabel("listener", name());
  for (const auto& [mechanism, counts] : counts_) {
    const std::string labels = MetricLabels(listener, MetricLabel("mechanism", NameOf(mechanism)));
    const auto add = [&](absl::string_view metric, absl::string_view help, const Results& results) {
      sink.Counter(metric, help, MetricLabels(labels, R"(result="success")"),
                   ValueOf(results.successes));
      sink.Counter(metric, help, MetricLabels(labels, R"(result="failure")"),
                   ValueOf(results.failures));
    };
    add("gyre_sasl_logins_total", "First SASL logins of connections.", counts.logins);
    if (!mechanism) continue;
    add("gyre_sasl_reauthentications_total", "Repeated SASL logins on open connections.",
        counts.renewals);
  }
  sink.Counter("gyre_sasl_expired_sessions_total",
               "Connections that were closed for a request after their session's lifetime.",
               listener, ValueOf(expiry_count_));
  if (key_source_ == nullptr) return;
  sink.Counter("gyre_sasl_jwks_load_failures_total", "Failed attempts to load the keys for tokens.",
               listener, static_cast<double>(key_source_->failure_count()));
}

}  // namespace gyre
