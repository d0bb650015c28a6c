// The five calls of a share coordinator, each for one share-partition.
//
// Threads: plain values.
#ifndef GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_MESSAGES_H_
#define GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_MESSAGES_H_

#include <cstdint>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "engine/broker/share/state/share_state.h"
#include "proto/wire/error_code.h"

namespace gyre {

class InlineLane;

struct ShareStateRequest {
  enum class Kind : uint8_t { kInitialize, kRead, kWrite, kDelete, kSummarize };

  // Replaces the state by one without ranges. FENCED_STATE_EPOCH if the stored epoch is higher;
  // COORDINATOR_NOT_AVAILABLE if a new share-partition finds no room in the memory limit.
  static ShareStateRequest Initialize(SharePartitionKey key, int32_t state_epoch,
                                      int64_t start_offset) {
    return {Kind::kInitialize,
            std::move(key),
            {.state_epoch = state_epoch, .start_offset = start_offset}};
  }
  // Yields state_epoch, start_offset and the ranges, and fences leaders with lower epochs.
  // INVALID_REQUEST without state; FENCED_LEADER_EPOCH.
  static ShareStateRequest Read(SharePartitionKey key, int32_t leader_epoch) {
    return {Kind::kRead, std::move(key), {.leader_epoch = leader_epoch}};
  }
  // Merges `change` into the state. The start offset never falls. Where ranges overlap, the higher
  // delivery count wins, then the higher state, so writes may be repeated and reordered.
  // INVALID_REQUEST without state; FENCED_LEADER_EPOCH; FENCED_STATE_EPOCH.
  static ShareStateRequest Write(SharePartitionKey key, ShareState change,
                                 InlineLane* inline_lane = nullptr) {
    return {Kind::kWrite, std::move(key), std::move(change), inline_lane};
  }
  // Succeeds also without state.
  static ShareStateRequest Delete(SharePartitionKey key) { return {Kind::kDelete, std::move(key)}; }
  // Yields the state without its ranges. Without state the start offset is undecided.
  static ShareStateRequest Summarize(SharePartitionKey key) {
    return {Kind::kSummarize, std::move(key)};
  }

  Kind kind = Kind::kSummarize;
  SharePartitionKey key;
  ShareState state = {};
  // Of the calling processor, which then does the work of a coordinator on this broker itself.
  InlineLane* inline_lane = nullptr;
};

struct ShareStateResult {
  // Besides the errors of each kind: UNKNOWN_TOPIC_OR_PARTITION, and the three errors with which a
  // coordinator asks for another attempt. After those three, a change may yet have been stored.
  ErrorCode error = ErrorCode::kNone;
  absl::string_view message;  // says why; static storage; may be empty
  ShareState state = {};      // of Read and Summarize
};

// Runs exactly once and must not block. Without an error, all that the call changed or saw is
// committed.
using ShareStateDone = absl::AnyInvocable<void(ShareStateResult result)>;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_MESSAGES_H_
