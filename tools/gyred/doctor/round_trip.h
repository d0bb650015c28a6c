// Takes a client's way to a Kafka broker, step by step: from the bootstrap name to one record that
// is written to a topic of its own and read back. Stops at the first step that fails, and removes
// the topic in any case.
//
// Threads: the caller's.
#ifndef GYRE_TOOLS_GYRED_DOCTOR_ROUND_TRIP_H_
#define GYRE_TOOLS_GYRED_DOCTOR_ROUND_TRIP_H_

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "engine/client/sync_client.h"
#include "tools/gyred/doctor/finding.h"

namespace gyre::doctor {

struct RoundTripOptions {
  std::string host;
  uint16_t port = 0;
};

// Calls `report` as each step ends.
void MakeRoundTrip(const RoundTripOptions& options, SyncClient& client,
                   const std::atomic<bool>& interrupted,
                   absl::FunctionRef<void(const Finding&)> report);

}  // namespace gyre::doctor

#endif  // GYRE_TOOLS_GYRED_DOCTOR_ROUND_TRIP_H_
