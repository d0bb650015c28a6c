// The rules by which writes add up to a share-partition's state. The sum does not depend on the
// order of the writes, and a repeated write changes nothing.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SHARE_STATE_STATE_MERGE_H_
#define GYRE_ENGINE_BROKER_SHARE_STATE_STATE_MERGE_H_

#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "engine/broker/share/state/share_state.h"

namespace gyre {

// The offsets of `ranges` from `start_offset` on, in the fewest ranges that ascend and do not
// overlap. Of two ranges with the same offset, the higher delivery count wins, then the higher
// state. Takes time in proportion to n log n for any input, and to n for ranges that ascend.
std::vector<StateRange> NormalizeRanges(absl::Span<const StateRange> ranges, int64_t start_offset);

// As NormalizeRanges of both lists together. Precondition: each list ascends without overlap.
std::vector<StateRange> MergeRanges(absl::Span<const StateRange> one,
                                    absl::Span<const StateRange> other, int64_t start_offset);

// Gives `state` the later of the two start offsets, and the delivery_complete_count that belongs to
// that offset. Leaves the ranges as they are.
void AdvanceStart(const ShareState& change, ShareState& state);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_STATE_STATE_MERGE_H_
