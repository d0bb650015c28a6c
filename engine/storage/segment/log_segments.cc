#include "engine/storage/segment/log_segments.h"

#include <algorithm>
#include <utility>

#include "glog/logging.h"

namespace gyre {
namespace {

int64_t BaseOf(const LogSegmentRef& segment) { return segment->base_offset(); }

}  // namespace

std::vector<LogSegmentRef> LogSegments::All() const {
  MutexLock lock(mutex_);
  return segments_;
}

LogSegmentRef LogSegments::Oldest() const {
  MutexLock lock(mutex_);
  DCHECK(!segments_.empty());
  return segments_.front();
}

LogSegmentRef LogSegments::Active() const {
  MutexLock lock(mutex_);
  DCHECK(!segments_.empty());
  return segments_.back();
}

void LogSegments::AddToWorkingSet(WorkingSet::Recorder& set) const {
  MutexLock lock(mutex_);
  set.Add(&segments_.back());
  set.Add(segments_.back().get());
}

size_t LogSegments::IndexAbove(int64_t offset) const {
  return static_cast<size_t>(std::ranges::upper_bound(segments_, offset, {}, BaseOf) -
                             segments_.begin());
}

LogSegmentRef LogSegments::SegmentFor(int64_t offset, LogSegmentRef* next) const {
  MutexLock lock(mutex_);
  const size_t above = IndexAbove(offset);
  *next = above == segments_.size() ? LogSegmentRef() : segments_[above];
  return above == 0 ? LogSegmentRef() : segments_[above - 1];
}

LogSegmentRef LogSegments::FirstEndingAfter(int64_t offset) const {
  MutexLock lock(mutex_);
  for (size_t i = std::max<size_t>(IndexAbove(offset), 1) - 1; i < segments_.size(); ++i) {
    if (segments_[i]->extent().end_offset > offset) return segments_[i];
  }
  return {};
}

absl::StatusOr<LogSegment::Batch> LogSegments::FindBatch(int64_t offset, LogSegmentRef* segment,
                                                         LogSegment::Extent* extent) const {
  LogSegmentRef next;
  *segment = SegmentFor(offset, &next);
  while (*segment) {
    *extent = (*segment)->extent();
    absl::StatusOr<LogSegment::Batch> found = (*segment)->FindBatch(offset, extent->size_bytes);
    // Compaction may have removed the rest of this segment; then the search goes on in the next.
    if (!absl::IsOutOfRange(found.status()) || !next) return found;
    *segment = SegmentFor(next->base_offset(), &next);
  }
  return absl::NotFoundError("the segment was removed");
}

int LogSegments::count() const {
  MutexLock lock(mutex_);
  return static_cast<int>(segments_.size());
}

int64_t LogSegments::size_bytes() const {
  MutexLock lock(mutex_);
  int64_t size_bytes = 0;
  for (const LogSegmentRef& segment : segments_) size_bytes += segment->extent().size_bytes;
  return size_bytes;
}

int64_t LogSegments::max_timestamp() const {
  MutexLock lock(mutex_);
  int64_t largest = -1;
  for (const LogSegmentRef& segment : segments_) {
    largest = std::max(largest, segment->extent().max_timestamp);
  }
  return largest;
}

void LogSegments::Reset(std::vector<LogSegmentRef> segments) {
  MutexLock lock(mutex_);
  segments_ = std::move(segments);
  AfterChange();
}

void LogSegments::Append(LogSegmentRef segment) {
  MutexLock lock(mutex_);
  segments_.push_back(std::move(segment));
  AfterChange();
}

void LogSegments::RemoveOldest(size_t count) {
  MutexLock lock(mutex_);
  DCHECK_LT(count, segments_.size());
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<ptrdiff_t>(count));
}

std::vector<int64_t> LogSegments::RemoveFrom(int64_t offset) {
  std::vector<int64_t> bases;
  MutexLock lock(mutex_);
  while (segments_.size() > 1 && segments_.back()->base_offset() >= offset) {
    bases.push_back(segments_.back()->base_offset());
    segments_.pop_back();
  }
  AfterChange();
  return bases;
}

void LogSegments::Replace(size_t count, LogSegmentRef segment) {
  MutexLock lock(mutex_);
  const auto first = std::ranges::lower_bound(segments_, segment->base_offset(), {}, BaseOf);
  DCHECK_LE(count, static_cast<size_t>(segments_.end() - first));
  DCHECK_EQ(BaseOf(*first), segment->base_offset());
  *first = std::move(segment);
  segments_.erase(first + 1, first + static_cast<ptrdiff_t>(count));
  AfterChange();
}

void LogSegments::AfterChange() {
  DCHECK(!segments_.empty());
  DCHECK(std::ranges::is_sorted(segments_, {}, BaseOf));
  active_.store(segments_.back().get(), std::memory_order_relaxed);
}

}  // namespace gyre
