#include "engine/broker/share/partition/record_window.h"

#include <algorithm>
#include <cstddef>

#include "glog/logging.h"

namespace gyre {
namespace {

// A window keeps memory for this many runs however few it has.
constexpr size_t kKeptRunCount = 32;

bool DifferOnlyInOffsets(RecordRun a, const RecordRun& b) {
  a.first_offset = b.first_offset;
  a.last_offset = b.last_offset;
  return a == b;
}

}  // namespace

absl::Span<RecordRun> RecordWindow::Overlapping(int64_t first_offset, int64_t last_offset) {
  const auto begin = std::partition_point(runs_.begin(), runs_.end(), [&](const RecordRun& run) {
    return run.last_offset < first_offset;
  });
  const auto end = std::partition_point(
      begin, runs_.end(), [&](const RecordRun& run) { return run.first_offset <= last_offset; });
  return runs().subspan(static_cast<size_t>(begin - runs_.begin()),
                        static_cast<size_t>(end - begin));
}

void RecordWindow::ExtendTo(int64_t new_end_offset) {
  if (new_end_offset <= end_offset()) return;
  runs_.push_back({.first_offset = end_offset(), .last_offset = new_end_offset - 1});
}

void RecordWindow::Append(const RecordRun& run) {
  DCHECK_GE(run.first_offset, end_offset());
  ExtendTo(run.first_offset);
  runs_.push_back(run);
}

void RecordWindow::SplitAt(absl::Span<const int64_t> offsets) {
  DCHECK(std::is_sorted(offsets.begin(), offsets.end()));
  // The runs move to the vector's back part, from the last to the first, and leave their pieces.
  size_t unread_count = runs_.size();
  runs_.resize(runs_.size() + offsets.size());
  auto written = runs_.end();
  while (unread_count > 0) {
    RecordRun run = runs_[--unread_count];
    for (; !offsets.empty() && offsets.back() > run.first_offset; offsets.remove_suffix(1)) {
      if (offsets.back() > run.last_offset) continue;
      *--written = run;
      written->first_offset = offsets.back();
      run.last_offset = offsets.back() - 1;
    }
    *--written = run;
  }
  runs_.erase(runs_.begin(), written);
}

void RecordWindow::DropBelow(int64_t offset) {
  if (offset <= start_offset_) return;
  std::erase_if(runs_, [&](const RecordRun& run) { return run.last_offset < offset; });
  if (!runs_.empty()) runs_.front().first_offset = offset;
  start_offset_ = offset;
}

void RecordWindow::Compact() {
  size_t kept_count = 0;
  for (const RecordRun& run : runs_) {
    if (kept_count == 0 && run.is_finished() && !run.is_tentative) {
      start_offset_ = run.last_offset + 1;
    } else if (kept_count > 0 && DifferOnlyInOffsets(runs_[kept_count - 1], run)) {
      runs_[kept_count - 1].last_offset = run.last_offset;
    } else {
      runs_[kept_count++] = run;
    }
  }
  runs_.resize(kept_count);
  // shrink_to_fit does nothing in a build without exceptions.
  if (runs_.capacity() > std::max(kKeptRunCount, 4 * kept_count)) runs_ = std::vector(runs_);
}

void RecordWindow::CheckInvariants() const {
  int64_t next_offset = start_offset_;
  for (const RecordRun& run : runs_) {
    CHECK_EQ(run.first_offset, next_offset);
    CHECK_LE(run.first_offset, run.last_offset);
    next_offset = run.last_offset + 1;
  }
}

}  // namespace gyre
