// Compares the threads of two sets of options. One change takes a pool only so far
// (resize_rule.h), but a stored count may be many changes away from the count at the start.
//
// Threads: any; no state. Both sets of options have the same listeners.
#ifndef GYRE_TOOLS_GYRED_THREAD_COUNTS_H_
#define GYRE_TOOLS_GYRED_THREAD_COUNTS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/network/server_options.h"

namespace gyre {

// OUT_OF_RANGE if a pool cannot get there in one change.
absl::Status CheckOneStep(const SocketServerOptions& from, const SocketServerOptions& to);

// A value of `flag` that one change reaches on the way. Precondition: the options differ only by
// `flag`, and CheckOneStep fails.
std::string NextStep(absl::string_view flag, const SocketServerOptions& from,
                     const SocketServerOptions& to);

bool EndsNetworkThreads(const SocketServerOptions& from, const SocketServerOptions& to);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_THREAD_COUNTS_H_
