// A group's state at the end of the last call, and the wall time at which that state began.
//
// Threads: the shard's turn.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_NOTED_STATE_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_NOTED_STATE_H_

#include <cstdint>
#include <utility>

#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/group_messages.h"

namespace gyre {

class NotedState {
 public:
  GroupState state() const { return state_; }
  // A load restores the time only for an empty group, and else leaves -1.
  int64_t time_ms() const { return time_ms_; }

  // Ends each call that may have changed the state.
  void Note(GroupState state, int64_t wall_time_ms) {
    if (std::exchange(state_, state) != state) time_ms_ = wall_time_ms;
  }
  void OnLoaded(GroupState state, const GroupEpochs& epochs) {
    state_ = state;
    const int64_t assigned_ms = epochs.assignment_time_ms;
    if (state == GroupState::kEmpty && assigned_ms > 0) time_ms_ = assigned_ms;
  }

 private:
  GroupState state_ = GroupState::kEmpty;
  int64_t time_ms_ = -1;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_NOTED_STATE_H_
