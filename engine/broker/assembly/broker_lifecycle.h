// The order of a broker's start and stop, without the work. The owner names a goal, makes the
// transition to next(), and reports its result. A single node skips the states in brackets.
//
//   new -> prepared -> [identified] -> recovered -> registered -> [caught up -> published -> ready]
//       -> serving -> [leaving -> left] -> draining -> drained -> halted -> closed -> stopped
//
// A stop skips the states that have nothing to undo.
//
// Threads: one.
// Invariant: state and goal only rise. An abandoned broker is never closed, since closing leaves
// the clean-stop marker.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_LIFECYCLE_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_LIFECYCLE_H_

#include <cstdint>

#include "absl/status/status.h"

namespace gyre {

enum class BrokerState : uint8_t {
  kNew,
  kPrepared,    // has its timer, log-io thread, memory and addresses, but no data directory yet
  kIdentified,  // knows the id of its cluster
  kRecovered,   // has locked the data directory, and opened the metadata and every log
  kRegistered,  // a single node's metadata names this process; a member has begun to register
  kCaughtUp,    // has the controller's metadata up to its own registration
  kPublished,   // every part follows that metadata
  kReady,       // has asked the controller to be unfenced
  kServing,     // clients are served; the cleaner and the periodic work run
  kLeaving,     // still serves, and has asked the controller to move its leaderships
  kLeft,        // the controller allows the stop, or the time for that has passed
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
  explicit BrokerLifecycle(bool is_member = false) : is_member_(is_member) {}

  BrokerState state() const { return state_; }
  // The first failure.
  const absl::Status& status() const { return status_; }
  bool has_served() const { return furthest_start_ == BrokerState::kServing; }

  // A goal below an earlier goal changes nothing. A goal beyond kServing ends a start where it is,
  // so a broker never starts only to stop.
  void SetGoal(BrokerState goal);
  // Heads for kStopped by a clean stop, for a failure that has not harmed the data.
  void Fail(const absl::Status& failure);
  // Heads for kStopped without leaving, draining and closing.
  void Abandon();

  // The state to enter now; state() if there is nothing to do.
  BrokerState next() const;
  bool done() const { return next() == state_; }
  // Ends the transition to next(). A failure leaves the state as it is and abandons the broker.
  // Precondition: !done(), and the transitions to kHalted and kStopped do not fail.
  void OnTransition(const absl::Status& result);

  void CheckInvariants() const;

 private:
  bool PassesThrough(BrokerState state) const;

  const bool is_member_;
  BrokerState state_ = BrokerState::kNew;
  BrokerState goal_ = BrokerState::kNew;
  BrokerState furthest_start_ = BrokerState::kNew;  // at most kServing
  bool is_abandoned_ = false;
  absl::Status status_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_BROKER_LIFECYCLE_H_
