#include "tools/gyred/exposure.h"

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/broker/config/security_settings.h"
#include "engine/network/endpoint.h"
#include "engine/network/server_options.h"

namespace gyre {
namespace {

constexpr char kEveryRight[] =
    "read, write and delete every topic and group, and change configs and users";

bool IsBeyondLoopback(const Endpoint& endpoint) {
  const absl::StatusOr<SocketAddress> address = ToSocketAddress(endpoint);
  return !address.ok() || !address->is_loopback();
}

bool HasAuthorizer(const SecuritySettings& security) {
  return !security.Text("authorizer.class.name").empty();
}

bool RequiresCertificate(const SecuritySettings& security, absl::string_view listener) {
  return absl::EqualsIgnoreCase(security.Text("ssl.client.auth", listener), "required");
}

bool AcceptsUnsignedTokens(const SecuritySettings& security, absl::string_view listener) {
  return absl::StrContains(
             absl::AsciiStrToUpper(security.Text("sasl.enabled.mechanisms", listener)),
             "OAUTHBEARER") &&
         security.Text("sasl.oauthbearer.insecure.accept.unsigned.tokens", listener,
                       "oauthbearer") == "true";
}

const char* AnonymousRights(const SecuritySettings& security) {
  if (!HasAuthorizer(security) || absl::StrContains(security.Text("super.users"), "User:ANONYMOUS"))
    return kEveryRight;
  if (security.Text("allow.everyone.if.no.acl.found") == "true") {
    return "use every resource that has no ACL, and has the rights of User:ANONYMOUS and User:*";
  }
  return "use the rights that ACLs give to User:ANONYMOUS and User:*";
}

// The rights of a client that proves no identity, and the fix. "" if no such client is admitted.
std::string OpeningOf(const SecuritySettings& security, const Endpoint& endpoint) {
  const std::string& name = endpoint.listener_name;
  const SecurityProtocol protocol = ProtocolOf(security, name);
  const std::string anybody = absl::StrCat("anybody who reaches ", endpoint.ToString(), " can ");
  if (UsesSasl(protocol)) {
    if (!AcceptsUnsignedTokens(security, name)) return "";
    return absl::StrCat(
        anybody, "log in as any user; remove sasl.oauthbearer.insecure.accept.unsigned.tokens");
  }
  if (UsesTls(protocol) && RequiresCertificate(security, name)) return "";
  const std::string by_certificate = absl::StrCat(
      "set --listener.name.", absl::AsciiStrToLower(name), ".ssl.client.auth=required");
  return absl::StrCat(anybody, AnonymousRights(security), "; use the protocol SASL_SSL, or ",
                      UsesTls(protocol) ? by_certificate : "listen on 127.0.0.1");
}

bool AreAdminPagesOpen(const BrokerServerOptions& options) {
  const SecuritySettings& security = options.broker.config.security;
  if (!options.admin.enabled || !IsBeyondLoopback(options.admin.endpoint)) return false;
  if (security.Text("admin.ssl") == "true" && RequiresCertificate(security, "admin_pages"))
    return false;
  return security.Text("admin.token").empty();
}

}  // namespace

std::vector<std::string> ExposureWarnings(const BrokerServerOptions& options) {
  const SecuritySettings& security = options.broker.config.security;
  std::vector<std::string> warnings;
  for (const ListenerOptions& listener : options.network.listeners) {
    const Endpoint& endpoint = listener.endpoint;
    const std::string opening = OpeningOf(security, endpoint);
    if (!opening.empty() && IsBeyondLoopback(endpoint)) {
      warnings.push_back(absl::StrCat(opening, " (--require_authentication refuses such a start)"));
    }
  }
  return warnings;
}

absl::Status CheckAuthenticationRequired(const BrokerServerOptions& options) {
  const SecuritySettings& security = options.broker.config.security;
  if (security.Text("require.authentication") != "true") return absl::OkStatus();
  for (const ListenerOptions& listener : options.network.listeners) {
    const std::string opening = OpeningOf(security, listener.endpoint);
    if (opening.empty() || !IsBeyondLoopback(listener.endpoint)) continue;
    return absl::InvalidArgumentError(absl::StrCat("--require_authentication: ", opening));
  }
  if (!AreAdminPagesOpen(options)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "--require_authentication: anybody who reaches --admin_listener can read the admin pages; "
      "set --admin_token_file, or listen on 127.0.0.1");
}

}  // namespace gyre
