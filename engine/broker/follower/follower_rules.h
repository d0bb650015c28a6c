// The decisions of a follower that need no state: about a leader's bytes, divergence and pauses.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_RULES_H_
#define GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_RULES_H_

#include <algorithm>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/record/record_batch.h"
#include "engine/storage/index/leader_epoch_cache.h"
#include "engine/storage/log/offset.h"

namespace gyre {

// The start of a leader's bytes, as far as one append can take it. Checksums are left to the log.
struct FetchedBatches {
  absl::string_view bytes;  // may be empty
  Offset base_offset{-1};
  Offset end_offset{-1};
  // The shape of the next batch. A Java leader ends its bytes with a kIncomplete batch.
  BatchShape rest = BatchShape::kOk;
};

// Stops before a batch of an epoch above `leader_epoch`: the leader was deposed, and has replaced
// the bytes while it sent them (KAFKA-18723).
FetchedBatches TakeBatches(absl::string_view records, int32_t leader_epoch);

// The offset to which a follower truncates after an answer with a diverging epoch (KIP-279).
// `leaders` is that epoch, and `own` the follower's EndOffsetForEpoch of the epoch. The next fetch
// may show a further divergence.
constexpr int64_t TruncationOffset(EpochEndOffset leaders, EpochEndOffset own) {
  if (own.end_offset < 0) return leaders.end_offset;
  // The leader's end says nothing about an earlier epoch.
  if (own.leader_epoch != leaders.leader_epoch) return own.end_offset;
  return std::min(own.end_offset, leaders.end_offset);
}
static_assert(TruncationOffset({3, 10}, {3, 12}) == 10);
static_assert(TruncationOffset({3, 10}, {3, 8}) == 8);
static_assert(TruncationOffset({3, 10}, {1, 12}) == 12);

// The pause before the next try, when the tries have failed for `failing_for_ms`. Most failures end
// within milliseconds, when metadata arrives, and a pause delays the recovery by at most a quarter.
constexpr int64_t FetchPauseMs(int64_t failing_for_ms, int64_t max_pause_ms) {
  return std::max<int64_t>(std::min(std::max<int64_t>(failing_for_ms / 4, 5), max_pause_ms), 1);
}
static_assert(FetchPauseMs(0, 1000) == 5);
static_assert(FetchPauseMs(400, 1000) == 100);
static_assert(FetchPauseMs(60'000, 1000) == 1000);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_RULES_H_
