#include "engine/storage/wal/wal_space.h"

#include <algorithm>

#include "glog/logging.h"

namespace gyre::wal {
namespace {

// The file of a broker with little traffic stays small, and that of a busy broker is soon whole.
constexpr int64_t kGrowthPerWrittenByte = 4;
constexpr int64_t kStepsAhead = 2;

}  // namespace

int64_t Space::lap_bytes() const { return std::max(file_bytes_, max_file_bytes_) - kFirstPosition; }

int64_t Space::FindRoom(int64_t min_bytes) {
  // One block stays free before the tail, or a full file would look empty.
  const auto room_before_tail = [&](int64_t from) { return tail_.position - kBlockBytes - from; };
  if (head_.position < tail_.position) {
    return room_before_tail(head_.position) >= min_bytes ? room_before_tail(head_.position) : 0;
  }
  const int64_t rest_bytes = file_bytes_ - head_.position;
  if (rest_bytes >= min_bytes) return rest_bytes;
  // The syncs are timed for a whole lap, so a file that is still growing begins no new one.
  if (file_bytes_ < max_file_bytes_ || room_before_tail(kFirstPosition) < min_bytes) return 0;
  head_.progress_bytes += rest_bytes;
  head_.position = kFirstPosition;
  return room_before_tail(kFirstPosition);
}

void Space::MoveHead(int64_t frame_bytes, uint64_t entry_count) {
  const int64_t padded_bytes = RoundUpToBlock(frame_bytes);
  DCHECK(head_.position >= tail_.position || head_.position + padded_bytes < tail_.position);
  head_.entry += entry_count;
  head_.position += padded_bytes;
  head_.progress_bytes += padded_bytes;
  CheckInvariants();
}

void Space::MoveTail(const Mark& tail) {
  DCHECK_GE(tail.progress_bytes, tail_.progress_bytes);
  tail_ = tail;
  CheckInvariants();
}

int64_t Space::WantedGrowth(int64_t step_bytes) const {
  const int64_t goal_bytes =
      kGrowthPerWrittenByte * head_.progress_bytes + kStepsAhead * step_bytes;
  if (file_bytes_ >= goal_bytes) return 0;
  return std::clamp<int64_t>(max_file_bytes_ - file_bytes_, 0, step_bytes);
}

void Space::CheckInvariants() const {
  DCHECK_GE(std::min(head_.position, tail_.position), kFirstPosition);
  DCHECK_LE(std::max(head_.position, tail_.position), file_bytes_);
  DCHECK_LE(tail_.entry, head_.entry);
  DCHECK_LE(tail_.progress_bytes, head_.progress_bytes);
  DCHECK_LE(used_bytes(), file_bytes_ - kFirstPosition);
}

}  // namespace gyre::wal
