// The order of a broker's start and stop, without the work. The owner names a goal, makes the
// transition to next(), and reports its result.
//
//   new -> prepared -> recovered -> registered -> serving -> draining -> drained
//                                                                           |
//                 (any earlier state) -> halted <---------------------------+
//                                          |  \-> closed -> stopped
//                                          +--------------> stopped
//
// Threads: one.
// Invariant: state and goal only rise. Only a broker that registered, and that has neither failed
// nor been abandoned, is closed, since closing leaves the clean-stop marker.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_LIFECYCLE_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_LIFECYCLE_H_

#include <cstdint>

#include "absl/status/status.h"

namespace gyre {

enum class BrokerState : uint8_t {
  kNew,
  kPrepared,    // has its timer, log-io thread, memory and addresses, but no data directory yet
  kRecovered,   // has locked the data directory, and opened the metadata and every partition
  kRegistered,  // the metadata log names this process and its endpoints
  kServing,     // clients are served; the cleaner and the periodic work run
  kDraining,    // accepts no connection, and answers the requests that have come
  kDrained,     // every connection has ended, or the time for that has passed
  kHalted,      // only the log-io thread still runs
  kClosed,      // everything is synced, and the clean-stop marker is written
  kStopped,     // holds no thread, socket or file
};

// Whether the transition to `state` waits for the disk, and so for the log-io thread.
constexpr bool WaitsForDisk(BrokerState state) {
  return state == BrokerState::kRecovered || state == BrokerState::kRegistered ||
         state == BrokerState::kClosed;
}

class BrokerLifecycle {
 public:
  BrokerState state() const { return state_; }
  // The first failure.
  const absl::Status& status() const { return status_; }

  // A goal below an earlier goal changes nothing. A goal beyond kServing ends a start where it is,
  // so a broker never starts only to stop.
  void SetGoal(BrokerState goal);
  // Heads for kStopped without draining and without closing.
  void Abandon();

  // The state to enter now; state() if there is nothing to do.
  BrokerState next() const;
  bool done() const { return next() == state_; }
  // Ends the transition to next(). A failure leaves the state as it is and abandons the broker.
  // Precondition: !done(), and the transitions to kHalted and kStopped do not fail.
  void OnTransition(const absl::Status& result);

  void CheckInvariants() const;

 private:
  BrokerState state_ = BrokerState::kNew;
  BrokerState goal_ = BrokerState::kNew;
  bool has_registered_ = false;
  bool is_abandoned_ = false;
  absl::Status status_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_LIFECYCLE_H_
