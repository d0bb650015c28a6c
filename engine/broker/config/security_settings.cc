#include "engine/broker/config/security_settings.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace gyre {

const SecuritySettings::Entry* SecuritySettings::Find(absl::string_view name,
                                                      absl::string_view listener,
                                                      absl::string_view mechanism) const {
  const std::string prefix = absl::StrCat("listener.name.", absl::AsciiStrToLower(listener), ".");
  auto found = entries_.end();
  if (!mechanism.empty()) {
    found = entries_.find(absl::StrCat(prefix, absl::AsciiStrToLower(mechanism), ".", name));
  }
  if (found == entries_.end() && !listener.empty()) {
    found = entries_.find(absl::StrCat(prefix, name));
  }
  if (found == entries_.end()) found = entries_.find(name);
  return found == entries_.end() ? nullptr : &*found;
}

std::string SecuritySettings::Text(absl::string_view name, absl::string_view listener,
                                   absl::string_view mechanism) const {
  const Entry* entry = Find(name, listener, mechanism);
  return entry == nullptr ? "" : entry->second;
}

}  // namespace gyre
