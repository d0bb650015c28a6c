// Decodes the bytes of a key store or a trust store: PEM, PKCS#12, JKS, or one certificate or key
// in DER. The content decides the format.
#ifndef GYRE_ENGINE_TLS_STORE_FORMATS_H_
#define GYRE_ENGINE_TLS_STORE_FORMATS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/tls/openssl_ptr.h"

namespace gyre {

struct StoreContent {
  KeyPtr key;  // may be null
  std::vector<X509Ptr> certificates;
  bool is_pkcs12 = false;
};

struct StoreAccess {
  absl::string_view path;           // for the commands in messages
  absl::string_view password_name;  // the setting that holds `password`
  std::string password;             // of a PKCS#12 or JKS store
  std::string key_password;         // of a PEM or JKS key
  bool wants_key = true;            // false: the keys of a JKS store stay encrypted
};

// No error quotes the bytes or a password.
absl::StatusOr<StoreContent> DecodeStore(absl::string_view bytes, const StoreAccess& access);

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_STORE_FORMATS_H_
