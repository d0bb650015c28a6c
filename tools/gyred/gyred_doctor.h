// gyred --doctor: examines this machine or, with --bootstrap, a client's way to a broker, and
// prints the findings. engine/docs/doctor.md lists them.
//
// Threads: the main thread.
#ifndef GYRE_TOOLS_GYRED_GYRED_DOCTOR_H_
#define GYRE_TOOLS_GYRED_GYRED_DOCTOR_H_

#include "absl/status/statusor.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre::doctor {

// True also if only --bootstrap or --client_config is given, which must not start a broker.
bool Wanted();

// Returns the exit code: 2 if a problem was found, else 0. An error means that nothing was
// examined.
absl::StatusOr<int> Run(const FlagRegistry& flags);

}  // namespace gyre::doctor

#endif  // GYRE_TOOLS_GYRED_GYRED_DOCTOR_H_
