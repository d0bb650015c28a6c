// Secures the connections of one client with TLS, SASL or both. Each connection gets a layer below
// its owner, so the owner sends requests as on a plain connection and sees no login or renewal.
//
// Threads: any.
// Owns: the TLS context and the credentials, which the layers borrow.
#ifndef GYRE_ENGINE_CLIENT_SECURITY_CLIENT_SECURITY_H_
#define GYRE_ENGINE_CLIENT_SECURITY_CLIENT_SECURITY_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/client/client_options.h"
#include "engine/client/security/sasl_exchange.h"
#include "engine/network/connector_layer.h"
#include "engine/tls/tls_options.h"

namespace gyre {

class TlsContext;

struct ClientSecurityOptions {
  std::optional<TlsOptions> tls;
  std::optional<SaslClientOptions> sasl;
};

class ClientSecurity final : public LayerFactory {
 public:
  // Reads the key store and the trust store.
  static absl::StatusOr<std::unique_ptr<ClientSecurity>> Make(const ClientSecurityOptions& options,
                                                              const Clock& clock);
  ~ClientSecurity() override;

  std::unique_ptr<ConnectorLayer> NewLayer(const std::string& host,
                                           const std::string& client_id) const override;
  bool logs_in() const override { return sasl_ != nullptr; }

  // For a reload of the stores. Null without TLS.
  TlsContext* tls() const { return tls_.get(); }

  // "SSL", "SASL_SSL with SCRAM-SHA-512". Names no user and no secret.
  std::string Describe() const;

 private:
  explicit ClientSecurity(const Clock& clock);

  const Clock& clock_;
  std::unique_ptr<TlsContext> tls_;
  std::unique_ptr<SaslCredentials> sasl_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_SECURITY_CLIENT_SECURITY_H_
