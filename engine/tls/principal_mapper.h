// Turns a certificate's subject into a user's name by Kafka's ssl.principal.mapping.rules
// (KIP-371): `DEFAULT` or `RULE:pattern/replacement/[LU]`, separated by commas. The first rule
// whose pattern matches the whole subject wins. RE2 matches without backtracking, because the
// peer chooses the subject.
//
// Threads: immutable.
#ifndef GYRE_ENGINE_TLS_PRINCIPAL_MAPPER_H_
#define GYRE_ENGINE_TLS_PRINCIPAL_MAPPER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

class PrincipalMapper {
 public:
  // The limit for subjects and for mapped names.
  static constexpr size_t kMaxNameBytes = 4096;

  static absl::StatusOr<std::unique_ptr<const PrincipalMapper>> Parse(absl::string_view rules);
  ~PrincipalMapper();

  // If no rule fits, the error quotes the subject as the rules saw it.
  absl::StatusOr<std::string> Map(absl::string_view subject) const;

 private:
  struct Rule;
  PrincipalMapper();

  std::vector<Rule> rules_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_PRINCIPAL_MAPPER_H_
