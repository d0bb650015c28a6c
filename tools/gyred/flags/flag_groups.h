// Makes gyred's flags from the table of settings (engine/broker/config/flag_settings.h).
// Linking this unit defines every row as a flag of gflags before main runs.
//
// Threads: any.
#ifndef GYRE_TOOLS_GYRED_FLAGS_FLAG_GROUPS_H_
#define GYRE_TOOLS_GYRED_FLAGS_FLAG_GROUPS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre {

// Joins the rows with their bindings, in the order of --help. CHECKs that no binding is missing.
std::vector<FlagGroup> AllFlagGroups();

std::string CurrentFlagValue(const char* name);

// Fills `options` as if `instead` had been set on top of the current flags, and changes no flag.
// INVALID_ARGUMENT names the first bad flag.
absl::Status ApplyFlagsWith(const FlagValues& instead, BrokerServerOptions& options);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_FLAGS_FLAG_GROUPS_H_
