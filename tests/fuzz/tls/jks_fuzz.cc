// JKS stores from arbitrary bytes. Without the store's password the reader skips the digest, so the
// fuzzer reaches keys and certificates.
//
//   tools/dev/fuzz 60 //tests/fuzz/tls:jks_fuzz
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/tls/jks.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/store_formats.h"
#include "glog/logging.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (!bytes.empty() && bytes.substr(0, 4) != gyre::tls::kJksMagic) {
    CHECK(!gyre::tls::DecodeJks(bytes, {}).ok());
    return 0;
  }
  for (const bool wants_key : {true, false}) {
    const auto unchecked =
        gyre::DecodeStore(bytes, {.key_password = "secret", .wants_key = wants_key});
    const auto checked = gyre::DecodeStore(bytes, {.password = "secret", .wants_key = wants_key});
    CHECK(ERR_peek_error() == 0);
    CHECK(unchecked.ok() || !checked.ok());
    if (!unchecked.ok()) continue;
    CHECK(wants_key || unchecked->key == nullptr);
    for (const gyre::X509Ptr& certificate : unchecked->certificates) CHECK(certificate != nullptr);
  }
  // The password's conversion takes any bytes.
  gyre::DecodeStore(bytes, {.password = std::string(bytes.substr(size - size % 8))}).IgnoreError();
  return 0;
}
