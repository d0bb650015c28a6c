#include "engine/broker/share/state/state_merge.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace gyre {
namespace {

std::pair<int16_t, DeliveryState> RankOfRange(const StateRange& range) {
  return {range.delivery_count, range.state};
}

// Precondition: `range` lies behind all of `ranges`.
void AppendRange(const StateRange& range, std::vector<StateRange>& ranges) {
  if (!ranges.empty() && ranges.back().last_offset + 1 == range.first_offset &&
      RankOfRange(ranges.back()) == RankOfRange(range)) {
    ranges.back().last_offset = range.last_offset;
  } else {
    ranges.push_back(range);
  }
}

bool AscendWithoutOverlap(absl::Span<const StateRange> ranges) {
  for (size_t i = 0; i < ranges.size(); ++i) {
    if (ranges[i].first_offset > ranges[i].last_offset) return false;
    if (i > 0 && ranges[i - 1].last_offset >= ranges[i].first_offset) return false;
  }
  return true;
}

void DropRangesBefore(int64_t offset, absl::Span<const StateRange>& ranges) {
  while (!ranges.empty() && ranges.front().last_offset < offset) ranges.remove_prefix(1);
}

// The part of the two ranges that begins at their lowest offset from `offset` on, and ends where
// the winner may change. Precondition: both ranges reach `offset`.
StateRange FirstPieceOf(StateRange one, StateRange other, int64_t offset) {
  one.first_offset = std::max(one.first_offset, offset);
  other.first_offset = std::max(other.first_offset, offset);
  if (RankOfRange(one) < RankOfRange(other)) std::swap(one, other);
  if (one.first_offset <= other.first_offset) {
    one.last_offset = std::min(one.last_offset, other.last_offset);
    return one;
  }
  other.last_offset = std::min(other.last_offset, one.first_offset - 1);
  return other;
}

}  // namespace

std::vector<StateRange> MergeRanges(absl::Span<const StateRange> one,
                                    absl::Span<const StateRange> other, int64_t start_offset) {
  std::vector<StateRange> merged;
  for (int64_t offset = start_offset;; offset = merged.back().last_offset + 1) {
    DropRangesBefore(offset, one);
    DropRangesBefore(offset, other);
    if (one.empty() && other.empty()) break;
    // The last list with ranges competes with itself.
    AppendRange(FirstPieceOf((one.empty() ? other : one).front(),
                             (other.empty() ? one : other).front(), offset),
                merged);
    if (merged.back().last_offset == INT64_MAX) break;
  }
  return merged;
}

std::vector<StateRange> NormalizeRanges(absl::Span<const StateRange> ranges, int64_t start_offset) {
  if (AscendWithoutOverlap(ranges)) return MergeRanges(ranges, {}, start_offset);
  if (ranges.size() == 1) return {};  // The range ends before it begins.
  const size_t half = ranges.size() / 2;
  return MergeRanges(NormalizeRanges(ranges.subspan(0, half), start_offset),
                     NormalizeRanges(ranges.subspan(half), start_offset), start_offset);
}

void AdvanceStart(const ShareState& change, ShareState& state) {
  if (std::pair(change.start_offset, change.delivery_complete_count) <
      std::pair(state.start_offset, state.delivery_complete_count)) {
    return;
  }
  state.start_offset = change.start_offset;
  state.delivery_complete_count = change.delivery_complete_count;
}

}  // namespace gyre
