#include "engine/tls/tls_options.h"

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "engine/base/status_macros.h"

namespace gyre {
namespace {

using Find = absl::FunctionRef<std::optional<std::string>(absl::string_view name)>;

// The index of the setting's value in `choices`. The first choice is the default, and stands in for
// a wrong value.
size_t Choose(Find find, absl::string_view name, absl::Span<const absl::string_view> choices,
              ProblemList& problems) {
  const std::string value = find(name).value_or(std::string(choices[0]));
  for (size_t i = 0; i < choices.size(); ++i) {
    if (absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(value), choices[i])) return i;
  }
  problems.Add(absl::InvalidArgumentError(absl::StrCat(
      name, ": '", value, "' is not supported; use '", absl::StrJoin(choices, "' or '"), "'")));
  return 0;
}

}  // namespace

TlsOptions TlsOptionsFromProperties(Find find, ProblemList& problems) {
  TlsOptions options;
  const std::pair<absl::string_view, std::string*> texts[] = {
      {"ssl.keystore.location", &options.key_store.path},
      {"ssl.key.location", &options.key_store.key_path},
      {"ssl.keystore.password", &options.key_store.password},
      {"ssl.key.password", &options.key_store.key_password},
      {"ssl.keystore.key", &options.key_store.key_pem},
      {"ssl.keystore.certificate.chain", &options.key_store.chain_pem},
      {"ssl.truststore.location", &options.trust_store.path},
      {"ssl.truststore.password", &options.trust_store.password},
      {"ssl.truststore.certificates", &options.trust_store.pem},
      {"ssl.enabled.protocols", &options.protocols},
      {"ssl.cipher.suites", &options.cipher_suites},
      {"ssl.principal.mapping.rules", &options.principal_mapping_rules},
  };
  for (const auto& [name, field] : texts) {
    if (std::string value = find(name).value_or(""); !value.empty()) *field = std::move(value);
  }
  for (const absl::string_view name : {"ssl.keystore.type", "ssl.truststore.type"}) {
    Choose(find, name, {"PEM", "PKCS12", "JKS"}, problems);
  }
  Choose(find, "ssl.protocol", {"TLSv1.3", "TLSv1.2", "TLS"}, problems);
  options.client_auth = static_cast<ClientAuth>(
      Choose(find, "ssl.client.auth", {"none", "requested", "required"}, problems));
  options.allow_dn_changes = Choose(find, "ssl.allow.dn.changes", {"false", "true"}, problems) == 1;
  options.allow_san_changes =
      Choose(find, "ssl.allow.san.changes", {"false", "true"}, problems) == 1;
  options.check_host_name =
      Choose(find, "ssl.endpoint.identification.algorithm", {"https", "", "none"}, problems) == 0;
  return options;
}

absl::StatusOr<TlsOptions> TlsOptionsFromProperties(Find find) {
  ProblemList problems;
  TlsOptions options = TlsOptionsFromProperties(find, problems);
  GYRE_RETURN_IF_ERROR(problems.status());
  return options;
}

}  // namespace gyre
