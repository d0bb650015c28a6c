// The public keys of an identity provider (a JWKS, RFC 7517). cjose checks the signatures, and this
// class decides which keys and algorithms may be used.
//
// Threads: immutable.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_KEY_SET_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_KEY_SET_H_

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

class KeySet {
 public:
  static constexpr size_t kMaxJsonBytes = 1 << 20;

  // Skips keys for encryption, shared secrets, unknown types and RSA keys below 2048 bits. Fails
  // if no key remains.
  static absl::StatusOr<KeySet> Parse(absl::string_view json);

  // `algorithm` and `key_id` come from the token's header; an empty id matches every key.
  // NOT_FOUND if no key fits them.
  absl::Status Verify(absl::string_view token, const std::string& algorithm,
                      const std::string& key_id) const;

  size_t size() const { return keys_.size(); }

 private:
  struct Key {
    std::string id;
    std::string family;     // "RSA" or a curve
    std::string algorithm;  // "": any of the family
    std::function<bool(absl::string_view token, const std::string& algorithm)> has_signed;
  };

  std::vector<Key> keys_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_KEY_SET_H_
