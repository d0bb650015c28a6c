// Judges a line of server.properties for which gyred has no flag.
//
// Threads: one, before others start.
#ifndef GYRE_TOOLS_GYRED_KAFKA_CONFIG_OTHER_SETTINGS_H_
#define GYRE_TOOLS_GYRED_KAFKA_CONFIG_OTHER_SETTINGS_H_

#include "absl/strings/string_view.h"
#include "engine/config/properties.h"
#include "tools/gyred/kafka_config/server_properties.h"

namespace gyre {

// `key` without the prefix of a listener and of a mechanism.
absl::string_view BareKey(absl::string_view key);

// A line that is no setting may be the rest of a password or of a private key. Not even its key
// may be quoted.
bool LooksLikeSetting(const Property& line);

// Ignores the setting with advice, or refuses the setting if its loss would be unsafe. The value
// may be secret and is never quoted.
void JudgeOtherSetting(const Property& setting, ServerProperties& file);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_KAFKA_CONFIG_OTHER_SETTINGS_H_
