// Arbitrary answers to a SCRAM client: the client ends in an error or answers, and completes no
// login at the first challenge.
//
//   tools/dev/fuzz 60 //tests/fuzz/client:sasl_client_fuzz
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/client/security/sasl_exchange.h"
#include "glog/logging.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  gyre::SaslCredentials credentials({gyre::SaslMechanism::kScramSha256, "user", "pencil", nullptr});
  gyre::SaslExchange exchange(credentials);
  CHECK(exchange.Begin("n").ok());
  const absl::string_view challenge(reinterpret_cast<const char*>(data), size);
  const auto proof = exchange.Answer(challenge);
  if (!proof.ok()) return 0;
  CHECK(!proof->empty());
  // A repeated challenge is no verifier.
  CHECK(!exchange.Answer(challenge).ok());
  return 0;
}
