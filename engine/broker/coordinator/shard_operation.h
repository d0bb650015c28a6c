// The work that a request hands to the shard of a coordinator.
//
// Threads: handoff.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_SHARD_OPERATION_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_SHARD_OPERATION_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/record/transaction_marker.h"

namespace gyre {

class InlineLane;
class TransactionChannel;

struct ShardOperation {
  // Calls `operation(Machine&)`. Precondition: the shard's state machine is a Machine.
  template <typename Machine, typename Operation>
  static ShardOperation Of(Operation operation, StateMachineHost::Done done) {
    auto run = [operation = std::move(operation)](StateMachine& machine) mutable {
      std::invoke(operation, static_cast<Machine&>(machine));
    };
    return {std::move(run), std::move(done)};
  }

  // Skipped unless the shard is active, and while its writer is backed up.
  absl::AnyInvocable<void(StateMachine& machine)> run;
  // Gets kNone when all that `run` wrote or saw is committed. Else COORDINATOR_LOAD_IN_PROGRESS,
  // COORDINATOR_NOT_AVAILABLE or NOT_COORDINATOR, after all of which clients try again. `done`
  // lives until `run` has returned or is skipped, so `run` may borrow what `done` owns.
  StateMachineHost::Done done;
  // The broker's own work, which nobody repeats. A shard that is backed up still runs it.
  bool is_upkeep = false;
  // The lane of the request's processor, if `run` and `done` are brief and never block. Any
  // processor may then call them.
  InlineLane* inline_lane = nullptr;
};

// The transaction in which an operation writes, as the request names it.
struct ShardTransaction {
  TransactionChannel* channel = nullptr;  // leads to the transaction's coordinator
  std::string transactional_id;
  ProducerIdAndEpoch producer;
  TransactionVersion version = TransactionVersion::k1;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_SHARD_OPERATION_H_
