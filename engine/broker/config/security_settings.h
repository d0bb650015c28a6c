// The settings of TLS, SASL and ACLs under Kafka's names, with secrets already read from their
// files or the environment. A key may carry the prefix of a listener and of a SASL mechanism.
// Values may be secret, so a message may quote a key but not a password, a key or a JAAS line.
//
// Threads: a value type.
#ifndef GYRE_ENGINE_BROKER_CONFIG_SECURITY_SETTINGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_SECURITY_SETTINGS_H_

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"

namespace gyre {

class SecuritySettings {
 public:
  using Entries = std::map<std::string, std::string, std::less<>>;
  // The whole key as the operator wrote it, and the value.
  using Entry = Entries::value_type;

  SecuritySettings() = default;
  explicit SecuritySettings(Entries entries) : entries_(std::move(entries)) {}

  void Set(const std::string& key, std::string value) { entries_[key] = std::move(value); }
  const Entries& entries() const { return entries_; }

  // The first of "listener.name.<listener>.<mechanism>.<name>", "listener.name.<listener>.<name>"
  // and "<name>" that is set, or null. Listener and mechanism are in lower case in the keys.
  const Entry* Find(absl::string_view name, absl::string_view listener = "",
                    absl::string_view mechanism = "") const;
  // The value that Find finds, or "".
  std::string Text(absl::string_view name, absl::string_view listener = "",
                   absl::string_view mechanism = "") const;

 private:
  Entries entries_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_SECURITY_SETTINGS_H_
