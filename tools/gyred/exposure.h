// Tells the operator which clients can do what through the listeners.
//
// Threads: any; no state.
#ifndef GYRE_TOOLS_GYRED_EXPOSURE_H_
#define GYRE_TOOLS_GYRED_EXPOSURE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tools/gyred/broker_server.h"

namespace gyre {

// A line for each listener beyond loopback that admits clients without an identity.
std::vector<std::string> ExposureWarnings(const BrokerServerOptions& options);

// Enforces --require_authentication.
absl::Status CheckAuthenticationRequired(const BrokerServerOptions& options);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_EXPOSURE_H_
