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

// The index of the setting's value in `choices`. The first choice is the default.
absl::StatusOr<size_t> Choose(Find find, absl::string_view name,
                              absl::Span<const absl::string_view> choices) {
  const std::string value = find(name).value_or(std::string(choices[0]));
  for (size_t i = 0; i < choices.size(); ++i) {
    if (absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(value), choices[i])) return i;
  }
  return absl::InvalidArgumentError(absl::StrCat(name, ": '", value, "' is not supported; use '",
                                                 absl::StrJoin(choices, "' or '"), "'"));
}

}  // namespace

absl::StatusOr<TlsOptions> TlsOptionsFromProperties(Find find) {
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
  // The type JKS passes because it is Kafka's default, under which Java also opens PKCS#12 files.
  for (const absl::string_view name : {"ssl.keystore.type", "ssl.truststore.type"}) {
    GYRE_RETURN_IF_ERROR(Choose(find, name, {"PEM", "PKCS12", "JKS"}).status());
  }
  GYRE_RETURN_IF_ERROR(Choose(find, "ssl.protocol", {"TLSv1.3", "TLSv1.2", "TLS"}).status());
  GYRE_ASSIGN_OR_RETURN(size_t choice,
                        Choose(find, "ssl.client.auth", {"none", "requested", "required"}));
  options.client_auth = static_cast<ClientAuth>(choice);
  GYRE_ASSIGN_OR_RETURN(choice, Choose(find, "ssl.allow.dn.changes", {"false", "true"}));
  options.allow_dn_changes = choice == 1;
  GYRE_ASSIGN_OR_RETURN(choice, Choose(find, "ssl.allow.san.changes", {"false", "true"}));
  options.allow_san_changes = choice == 1;
  GYRE_ASSIGN_OR_RETURN(
      choice, Choose(find, "ssl.endpoint.identification.algorithm", {"https", "", "none"}));
  options.check_host_name = choice == 0;
  return options;
}

}  // namespace gyre
