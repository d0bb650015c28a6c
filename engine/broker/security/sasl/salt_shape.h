// The look of a SCRAM salt. Each client library makes salts in its own way, and the broker shows a
// user's salt before any proof. An invented salt must therefore look like the real salts.
//
// Threads: a value type.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_SALT_SHAPE_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_SALT_SHAPE_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace gyre {

struct SaltShape {
  enum class Alphabet : uint8_t {
    kJava,  // a number of 130 bits in base 36, so the length varies
    kHexadecimal,
    kAlphanumeric,
    kBytes,
  };

  static SaltShape Of(absl::string_view salt);
  // The salt depends only on the shape and the seed, and does not reveal the seed.
  std::string MakeSalt(absl::string_view seed) const;

  friend auto operator<=>(const SaltShape&, const SaltShape&) = default;

  Alphabet alphabet = Alphabet::kJava;
  size_t size_bytes = 0;  // 0 with kJava
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_SALT_SHAPE_H_
