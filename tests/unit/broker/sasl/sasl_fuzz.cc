// Messages of PLAIN, SCRAM and OAUTHBEARER, tokens, key sets, JAAS and initial users from arbitrary
// bytes. Seeds: sasl_seeds.
//
//   tools/dev/fuzz 60 //tests/unit/broker/sasl:sasl_fuzz
#include <cstddef>
#include <cstdint>

#include "tests/unit/broker/sasl/sasl_check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  gyre::CheckSaslInput({reinterpret_cast<const char*>(data), size});
  return 0;
}
