// Copies a ShareState to and from Kafka's records and messages, each of which has a type of its
// own with some of the same fields.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SHARE_STATE_STATE_FIELDS_H_
#define GYRE_ENGINE_BROKER_SHARE_STATE_STATE_FIELDS_H_

#include <cstdint>

#include "engine/broker/share/state/share_state.h"

namespace gyre {

// A field that `fields` lacks keeps its initial value.
template <typename Fields>
ShareState ShareStateOfFields(const Fields& fields) {
  ShareState state;
  if constexpr (requires { fields.state_epoch; }) state.state_epoch = fields.state_epoch;
  if constexpr (requires { fields.leader_epoch; }) state.leader_epoch = fields.leader_epoch;
  if constexpr (requires { fields.start_offset; }) state.start_offset = fields.start_offset;
  if constexpr (requires { fields.delivery_complete_count; }) {
    state.delivery_complete_count = fields.delivery_complete_count;
  }
  if constexpr (requires { fields.state_batches; }) {
    state.ranges.reserve(fields.state_batches.size());
    for (const auto& each : fields.state_batches) {
      state.ranges.push_back({each.first_offset, each.last_offset,
                              static_cast<DeliveryState>(each.delivery_state),
                              each.delivery_count});
    }
  }
  return state;
}

template <typename Fields>
Fields FieldsOfShareState(const ShareState& state) {
  Fields fields;
  if constexpr (requires { fields.state_epoch; }) fields.state_epoch = state.state_epoch;
  if constexpr (requires { fields.leader_epoch; }) fields.leader_epoch = state.leader_epoch;
  if constexpr (requires { fields.start_offset; }) fields.start_offset = state.start_offset;
  if constexpr (requires { fields.delivery_complete_count; }) {
    fields.delivery_complete_count = state.delivery_complete_count;
  }
  if constexpr (requires { fields.state_batches; }) {
    fields.state_batches.reserve(state.ranges.size());
    for (const StateRange& each : state.ranges) {
      fields.state_batches.push_back({each.first_offset, each.last_offset,
                                      static_cast<int8_t>(each.state), each.delivery_count});
    }
  }
  return fields;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_STATE_STATE_FIELDS_H_
