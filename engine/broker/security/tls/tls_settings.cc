#include "engine/broker/security/tls/tls_settings.h"

#include <memory>
#include <optional>
#include <string>

#include "engine/base/problem_list.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/network/endpoint.h"
#include "engine/tls/tls_context.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Nothing slows a guesser down, so the token's length must.
constexpr size_t kMinTokenBytes = 16;

TlsOptions ReadOptions(const SecuritySettings& settings, absl::string_view listener,
                       ProblemList& problems) {
  const bool uses_sasl = UsesSasl(ProtocolOf(settings, listener));
  const auto find = [&](absl::string_view name) -> std::optional<std::string> {
    const SecuritySettings::Entry* entry = settings.Find(name, listener);
    if (entry == nullptr || (uses_sasl && entry->first == "ssl.client.auth")) return std::nullopt;
    return entry->second;
  };
  return TlsOptionsFromProperties(find, problems);
}

absl::Status CheckListener(const SecuritySettings& settings, const std::string& name,
                           const std::string& host) {
  ProblemList problems;
  const absl::StatusOr<std::unique_ptr<TlsContext>> context =
      TlsContext::ForServer(ReadOptions(settings, name, problems));
  problems.Add(context.status());
  GYRE_RETURN_IF_ERROR(problems.status());
  for (const std::string& warning : (*context)->Warnings(host)) {
    LOG(WARNING) << "listener " << name << ": " << warning;
  }
  return absl::OkStatus();
}

void CheckAdminPages(const SecuritySettings& settings, ProblemList& problems) {
  const SecuritySettings::Entry* token = settings.Find("admin.token");
  if (token != nullptr && token->second.size() < kMinTokenBytes) {
    problems.Add(absl::InvalidArgumentError(
        "admin.token has fewer than 16 characters and could be guessed; make a token with "
        "`openssl rand -hex 32`"));
  }
  if (settings.Text("admin.ssl") == "true") {
    return problems.Add(CheckListener(settings, kAdminPagesName, ""),
                        std::string("listener ") + kAdminPagesName);
  }
  const SecuritySettings::Entry* auth = settings.Find("ssl.client.auth", kAdminPagesName);
  if (auth == settings.Find("ssl.client.auth") || auth->second == "none") return;
  problems.Add(absl::InvalidArgumentError(auth->first +
                                          " protects nothing without TLS; set admin.ssl=true"));
}

}  // namespace

absl::StatusOr<TlsOptions> TlsOptionsOf(const SecuritySettings& settings,
                                        absl::string_view listener) {
  ProblemList problems;
  TlsOptions options = ReadOptions(settings, listener, problems);
  GYRE_RETURN_IF_ERROR(problems.status());
  return options;
}

absl::Status CheckTls(const SecuritySettings& settings,
                      const std::vector<ListenerOptions>& listeners) {
  ProblemList problems;
  for (const ListenerOptions& listener : listeners) {
    const std::string& name = listener.endpoint.listener_name;
    if (!UsesTls(ProtocolOf(settings, name))) continue;
    const std::string host = listener.advertised_host.empty()
                                 ? DefaultAdvertisedHost(listener.endpoint)
                                 : listener.advertised_host;
    problems.Add(CheckListener(settings, name, host), "listener " + name);
  }
  CheckAdminPages(settings, problems);
  return problems.status();
}

}  // namespace gyre
