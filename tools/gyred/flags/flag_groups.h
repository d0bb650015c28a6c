// Makes gyred's flags from the table of settings (engine/broker/config/flag_settings.h).
// Linking this unit defines every row as a flag of gflags before main runs.
//
// Threads: any.
#ifndef GYRE_TOOLS_GYRED_FLAGS_FLAG_GROUPS_H_
#define GYRE_TOOLS_GYRED_FLAGS_FLAG_GROUPS_H_

#include <vector>

#include "tools/gyred/flags/flag_registry.h"

namespace gyre {

// Joins the rows with their bindings, in the order of --help. CHECKs that no binding is missing.
std::vector<FlagGroup> AllFlagGroups();

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_FLAGS_FLAG_GROUPS_H_
