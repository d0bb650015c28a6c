// The broker configs that name a listener's stores, such as
// "listener.name.ssl.ssl.keystore.location". Setting such a config asks for a reload (KIP-226).
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SECURITY_TLS_STORE_KEYS_H_
#define GYRE_ENGINE_BROKER_SECURITY_TLS_STORE_KEYS_H_

#include <cstddef>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace gyre {

struct ListenerKey {
  // `name` points into `key`.
  static ListenerKey Split(absl::string_view key) {
    if (!absl::ConsumePrefix(&key, "listener.name.")) return {"", key};
    const size_t dot = key.find('.');
    if (dot == key.npos) return {};
    return {absl::AsciiStrToUpper(key.substr(0, dot)), key.substr(dot + 1)};
  }

  bool is_store_location() const {
    return name == "ssl.keystore.location" || name == "ssl.truststore.location";
  }

  std::string listener;  // in upper case; empty for a key without the prefix
  absl::string_view name;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_TLS_STORE_KEYS_H_
