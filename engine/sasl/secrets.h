// Making, comparing and erasing secret bytes.
//
// Threads: any.
#ifndef GYRE_ENGINE_SASL_SECRETS_H_
#define GYRE_ENGINE_SASL_SECRETS_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace gyre {

// Bytes that nobody can predict, unlike those of base/random.h.
std::string SecureRandomBytes(size_t count);

// The duration does not depend on where the secrets differ, or on whether their lengths do.
bool SecretsAreEqual(absl::string_view a, absl::string_view b);

// Overwrites the bytes, so that a core dump does not hold them, and empties the string.
void Wipe(std::string& secret);

}  // namespace gyre

#endif  // GYRE_ENGINE_SASL_SECRETS_H_
