// Turns the security flags into SecuritySettings. Secrets enter the process here, once, and never
// return to a flag.
//
// Threads: one, before others start.
#ifndef GYRE_TOOLS_GYRED_FLAGS_SECURITY_VALUES_H_
#define GYRE_TOOLS_GYRED_FLAGS_SECURITY_VALUES_H_

#include <vector>

#include "absl/status/statusor.h"
#include "engine/broker/config/security_settings.h"
#include "engine/network/server_options.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre {

// The result holds only the flags that were given. Refuses settings that would leave one of
// `listeners` in plain text by mistake.
absl::StatusOr<SecuritySettings> SecurityFromFlags(const FlagRegistry& flags,
                                                   const std::vector<ListenerOptions>& listeners);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_FLAGS_SECURITY_VALUES_H_
