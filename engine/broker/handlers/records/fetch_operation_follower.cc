// Reading for a follower.
//
// A rising high watermark does not wake a follower's fetch. The partition instead stays awake in
// the session until an answer has told the follower that all its records are committed.
#include <algorithm>
#include <cstdint>
#include <optional>

#include "engine/broker/config/broker_config.h"
#include "engine/broker/handlers/records/fetch_operation.h"
#include "engine/broker/leader/replication_throttle.h"

namespace gyre {

std::optional<bool> FetchOperation::AdmitFollower(const FollowerFetch& follower,
                                                  PartitionState& state, int32_t leader_epoch) {
  Partition& partition = *state.partition;
  const Offset fetch_offset(state.fetch_offset);
  if (!follower.CheckBrokerEpoch(partition)) {
    state.error = ErrorCode::kNotLeaderOrFollower;
    return std::nullopt;
  }
  const bool is_below_start = state.fetch_offset < partition.log().log_start_offset();
  if (is_below_start) state.error = ErrorCode::kOffsetOutOfRange;
  if (is_below_start || !CheckLastFetchedEpoch(state)) {
    // An earlier leader may have given the follower other records, but this leader cannot have.
    if (state.fetch_offset < 0 || (!is_below_start && state.last_fetched_epoch >= leader_epoch)) {
      follower.NoteImpossibleOffset(partition, fetch_offset, state.last_fetched_epoch);
    }
    return std::nullopt;
  }
  // Only a new request proves that the follower is alive.
  if (state.is_reported) return follower.IsInSyncAt(partition, fetch_offset);
  const FollowerStanding standing =
      follower.Report(partition, leader_epoch, fetch_offset, Offset(state.follower_log_start));
  switch (standing) {
    case FollowerStanding::kInSync:
    case FollowerStanding::kOutOfSync:
      state.is_reported = true;
      return standing == FollowerStanding::kInSync;
    case FollowerStanding::kNoReplica:
      // A follower that knows the leader's epoch may have newer metadata than this broker.
      state.error = state.current_leader_epoch >= 0 ? ErrorCode::kUnknownLeaderEpoch
                                                    : ErrorCode::kNotLeaderOrFollower;
      break;
    case FollowerStanding::kOtherLeaderEpoch:
    case FollowerStanding::kOldBrokerEpoch:
      state.error = ErrorCode::kNotLeaderOrFollower;
      break;
    case FollowerStanding::kBeyondLogEnd:
      state.error = ErrorCode::kOffsetOutOfRange;
      break;
  }
  return std::nullopt;
}

void FetchOperation::ReadForFollower(const FollowerFetch& follower, PartitionState& state,
                                     int64_t max_bytes, bool min_one_batch) {
  const Partition& partition = *state.partition;
  const PartitionLog& log = partition.log();
  if (state.watch != nullptr) state.watch->Arm(partition.follower_watches());
  const int32_t leader_epoch = partition.leader_epoch();
  state.error = CheckRole(state);
  if (state.error != ErrorCode::kNone) return;
  const std::optional<bool> is_in_sync = AdmitFollower(follower, state, leader_epoch);
  LoadOffsets(state);
  state.visible_end = Offset(log.log_end_offset());
  state.next_offset = state.fetch_offset;
  if (is_in_sync.has_value()) {
    const bool is_held = !*is_in_sync && follower.IsThrottled(partition);
    if (is_held) {
      if (throttle_left_bytes_ < 0)
        throttle_left_bytes_ = services_.leader_throttle->AllowanceBytes();
      max_bytes = std::min(max_bytes, throttle_left_bytes_);
    }
    if (!is_held || throttle_left_bytes_ > 0) {
      TakeRead(state,
               log.TryRead(state.fetch_offset, max_bytes, state.visible_end.value(), min_one_batch,
                           ReadEnd::kByIndexIfCold),
               max_bytes);
    }
    if (is_held) throttle_left_bytes_ -= std::min(state.slice.size_bytes, throttle_left_bytes_);
    state.may_rest = *is_in_sync && Offset(state.fetch_offset) == state.visible_end;
  }
  // The log may have been truncated and continued for another leader since the role was checked.
  if (!partition.LeadsIn(leader_epoch)) {
    state.error = ErrorCode::kNotLeaderOrFollower;
    state.has_diverged = false;
    state.slice = FileSlice();
  }
  if (state.error != ErrorCode::kNone) return;
  if (state.known.log_start_offset < 0) {
    state.known = {session_ != nullptr ? -1 : state.high_watermark.value(), state.log_start_offset};
  }
  // DeleteRecords waits for the follower's log start, and its consumers for its high watermark.
  state.must_tell |= state.log_start_offset != state.known.log_start_offset ||
                     (services_.config.cluster.replication.fetch_from_rack &&
                      state.high_watermark.value() != state.known.high_watermark);
}

}  // namespace gyre
