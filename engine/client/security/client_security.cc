#include "engine/client/security/client_security.h"

#include <utility>

#include "absl/memory/memory.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/client/security/sasl_session.h"
#include "engine/client/security/tls_client.h"
#include "engine/tls/tls_context.h"

namespace gyre {
namespace {

// Holds the owner's requests back during the TLS handshake and during each login.
class SecurityLayer final : public ConnectorLayer {
 public:
  SecurityLayer(const Clock& clock, const TlsContext* tls, const std::string& host,
                SaslCredentials* sasl, const std::string& client_id)
      : clock_(clock) {
    if (tls != nullptr) tls_ = std::make_unique<TlsClient>(*tls, host, output_);
    if (sasl != nullptr) sasl_ = std::make_unique<SaslClientSession>(*sasl, client_id);
  }

  void Start() override {
    started_ = true;
    if (tls_ != nullptr) tls_->Start();
    Advance();
  }

  void Finish() override {
    if (tls_ != nullptr) tls_->Finish();
  }

  bool established() const override {
    return can_write() && (sasl_ == nullptr || sasl_->has_logged_in());
  }

  void Send(std::string bytes) override {
    Append(std::move(bytes), held_);
    Advance();
  }

  size_t held_bytes() const override { return held_.size(); }
  std::string TakeOutput() override { return std::exchange(output_, {}); }

  absl::string_view Receive(absl::string_view* wire, absl::Span<char> scratch) override {
    if (tls_ == nullptr) return std::exchange(*wire, {});
    const bool in_handshake = !tls_->established();
    const absl::string_view plain = tls_->Decrypt(wire, scratch);
    if (in_handshake) Advance();
    return plain;
  }

  bool TakeFrame(absl::string_view payload) override {
    if (sasl_ == nullptr || !sasl_->Awaits(payload)) return false;
    absl::StatusOr<std::string> request = sasl_->OnAnswer(payload, clock_.NowNs());
    login_failure_.Update(request.status());
    if (request.ok()) Write(*std::move(request));
    Advance();
    return true;
  }

  absl::Status failure() const override {
    return tls_ != nullptr && !tls_->failure().ok() ? tls_->failure() : login_failure_;
  }

  absl::string_view ExplainLoss() const override {
    if (!started_) return "";
    if (!can_write())
      return "in the TLS handshake; if the port does not speak TLS, change security.protocol";
    return sasl_ == nullptr ? "" : sasl_->ExplainLoss(clock_.NowNs());
  }

 private:
  // In the usual case `to` is empty, and nothing is copied.
  static void Append(std::string bytes, std::string& to) {
    if (to.empty()) {
      to = std::move(bytes);
    } else {
      to += bytes;
    }
  }

  bool can_write() const { return started_ && (tls_ == nullptr || tls_->established()); }

  void Write(std::string plain) {
    if (tls_ != nullptr) return tls_->Encrypt(plain);
    Append(std::move(plain), output_);
  }

  // Begins a login that is due, or else releases the held requests.
  void Advance() {
    if (!can_write()) return;
    if (sasl_ != nullptr) {
      const int64_t now_ns = clock_.NowNs();
      if (sasl_->IsDue(now_ns)) Write(sasl_->Begin(now_ns));
      if (sasl_->under_way()) return;
    }
    Write(std::exchange(held_, {}));
  }

  const Clock& clock_;
  std::string held_;
  std::string output_;
  std::unique_ptr<TlsClient> tls_;
  std::unique_ptr<SaslClientSession> sasl_;
  bool started_ = false;
  absl::Status login_failure_;
};

}  // namespace

ClientSecurity::ClientSecurity(const Clock& clock) : clock_(clock) {}
ClientSecurity::~ClientSecurity() = default;

absl::StatusOr<std::unique_ptr<ClientSecurity>> ClientSecurity::Make(
    const ClientSecurityOptions& options, const Clock& clock) {
  auto security = absl::WrapUnique(new ClientSecurity(clock));
  if (options.tls.has_value()) {
    GYRE_ASSIGN_OR_RETURN(security->tls_, TlsContext::ForClient(*options.tls));
  }
  if (options.sasl.has_value()) security->sasl_ = std::make_unique<SaslCredentials>(*options.sasl);
  return security;
}

std::unique_ptr<ConnectorLayer> ClientSecurity::NewLayer(const std::string& host,
                                                         const std::string& client_id) const {
  if (tls_ == nullptr && sasl_ == nullptr) return nullptr;
  return std::make_unique<SecurityLayer>(clock_, tls_.get(), host, sasl_.get(), client_id);
}

std::string ClientSecurity::Describe() const {
  const char* const transport = tls_ != nullptr ? "SSL" : "PLAINTEXT";
  if (sasl_ == nullptr) return transport;
  return absl::StrCat("SASL_", transport, " with ", SaslMechanismName(sasl_->options().mechanism));
}

}  // namespace gyre
