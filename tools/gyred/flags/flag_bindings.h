// Connects each flag of the table of settings to the option that the flag sets.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_GYRED_FLAGS_FLAG_BINDINGS_H_
#define GYRE_TOOLS_GYRED_FLAGS_FLAG_BINDINGS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace gyre {

class BrokerServer;
struct BrokerServerOptions;

// Both functions receive the flag's value, which has passed the checks of the flag's row.
struct FlagBinding {
  const char* name;
  // Stores the value in the options for a start. Flags earlier in the subject are stored already.
  std::function<absl::Status(const std::string& value, BrokerServerOptions& options)> apply;
  // Passes the value to a running server. Required if the row is live, unused otherwise.
  std::function<absl::Status(const std::string& value, BrokerServer& server)> change;
};

std::vector<FlagBinding> FlagBindings();

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_FLAGS_FLAG_BINDINGS_H_
