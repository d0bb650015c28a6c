// Feeds arbitrary bytes to a parser of SASL, and aborts if an invariant breaks. The first byte
// chooses the parser, and '|' separates messages or parts.
#ifndef GYRE_TESTS_UNIT_BROKER_SASL_SASL_CHECK_H_
#define GYRE_TESTS_UNIT_BROKER_SASL_SASL_CHECK_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace gyre {

void CheckSaslInput(absl::string_view input);

// Well-formed inputs for each parser.
std::vector<std::string> SaslSeeds();

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_SASL_SASL_CHECK_H_
