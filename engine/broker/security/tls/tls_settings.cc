#include "engine/broker/security/tls/tls_settings.h"

#include <memory>
#include <optional>
#include <string>

#include "engine/base/status_macros.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/network/endpoint.h"
#include "engine/tls/tls_context.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Nothing slows a guesser down, so the token's length must.
constexpr size_t kMinTokenBytes = 16;

absl::Status CheckListener(const SecuritySettings& settings, const std::string& name,
                           const std::string& host) {
  const std::string noun = "listener " + name;
  GYRE_ASSIGN_OR_RETURN(const TlsOptions options, TlsOptionsOf(settings, name), noun);
  GYRE_ASSIGN_OR_RETURN(const std::unique_ptr<TlsContext> context, TlsContext::ForServer(options),
                        noun);
  for (const std::string& warning : context->Warnings(host))
    LOG(WARNING) << noun << ": " << warning;
  return absl::OkStatus();
}

absl::Status CheckAdminPages(const SecuritySettings& settings) {
  const SecuritySettings::Entry* token = settings.Find("admin.token");
  if (token != nullptr && token->second.size() < kMinTokenBytes) {
    return absl::InvalidArgumentError(
        "admin.token has fewer than 16 characters and could be guessed; make a token with "
        "`openssl rand -hex 32`");
  }
  if (settings.Text("admin.ssl") == "true") return CheckListener(settings, kAdminPagesName, "");
  const SecuritySettings::Entry* auth = settings.Find("ssl.client.auth", kAdminPagesName);
  if (auth == settings.Find("ssl.client.auth") || auth->second == "none") return absl::OkStatus();
  return absl::InvalidArgumentError(auth->first +
                                    " protects nothing without TLS; set admin.ssl=true");
}

}  // namespace

absl::StatusOr<TlsOptions> TlsOptionsOf(const SecuritySettings& settings,
                                        absl::string_view listener) {
  const bool uses_sasl = UsesSasl(ProtocolOf(settings, listener));
  return TlsOptionsFromProperties([&](absl::string_view name) -> std::optional<std::string> {
    const SecuritySettings::Entry* entry = settings.Find(name, listener);
    if (entry == nullptr || (uses_sasl && entry->first == "ssl.client.auth")) return std::nullopt;
    return entry->second;
  });
}

absl::Status CheckTls(const SecuritySettings& settings,
                      const std::vector<ListenerOptions>& listeners) {
  for (const ListenerOptions& listener : listeners) {
    const std::string& name = listener.endpoint.listener_name;
    if (!UsesTls(ProtocolOf(settings, name))) continue;
    const std::string host = listener.advertised_host.empty()
                                 ? DefaultAdvertisedHost(listener.endpoint)
                                 : listener.advertised_host;
    GYRE_RETURN_IF_ERROR(CheckListener(settings, name, host));
  }
  return CheckAdminPages(settings);
}

}  // namespace gyre
