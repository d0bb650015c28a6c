// The segments of one log, ordered by base offset. The last segment is the active one.
//
// Threads: any; the lock covers a few loads and no I/O. ActiveForWriter, and every call that makes
// another segment the active one, also need the log's write lock.
// Owns: one reference to each segment.
// Invariant: base offsets rise. Only a log that failed to open has no segment.
#ifndef GYRE_ENGINE_STORAGE_SEGMENT_LOG_SEGMENTS_H_
#define GYRE_ENGINE_STORAGE_SEGMENT_LOG_SEGMENTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "engine/base/working_set.h"
#include "engine/concurrent/mutex.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

class LogSegments {
 public:
  std::vector<LogSegmentRef> All() const;
  LogSegmentRef Oldest() const;
  LogSegmentRef Active() const;
  // As Active, without the lock and the reference. The result is valid until the caller replaces
  // the active segment or releases the log's write lock.
  LogSegment& ActiveForWriter() const { return *active_.load(std::memory_order_relaxed); }
  // The segment that would hold `offset`, and the segment after it. Either may be null.
  LogSegmentRef SegmentFor(int64_t offset, LogSegmentRef* next) const;
  // The oldest segment with records at or after `offset`; null when there is none.
  LogSegmentRef FirstEndingAfter(int64_t offset) const;
  // The first batch that ends at or after `offset`, in whatever segment, and that segment;
  // OUT_OF_RANGE when there is none up to the end of the log.
  absl::StatusOr<LogSegment::Batch> FindBatch(int64_t offset, LogSegmentRef* segment,
                                              LogSegment::Extent* extent) const;
  // Adds the memory that Active touches.
  void AddToWorkingSet(WorkingSet::Recorder& set) const;
  int count() const;
  int64_t size_bytes() const;
  // Negative when no record has a timestamp.
  int64_t max_timestamp() const;

  void Reset(std::vector<LogSegmentRef> segments);
  void Append(LogSegmentRef segment);
  void RemoveOldest(size_t count);
  // Removes the segments that begin at or after `offset`, except the oldest segment. Returns their
  // base offsets, newest first.
  std::vector<int64_t> RemoveFrom(int64_t offset);
  // Puts `segment` in the place of the `count` segments that begin with its base offset.
  void Replace(size_t count, LogSegmentRef segment);

 private:
  // The index of the first segment that begins above `offset`.
  size_t IndexAbove(int64_t offset) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Checks the invariant, and sets active_.
  void AfterChange() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::vector<LogSegmentRef> segments_ ABSL_GUARDED_BY(mutex_);
  // The log's write lock orders the changes. The cleaner stores the same value without that lock.
  std::atomic<LogSegment*> active_{nullptr};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_SEGMENT_LOG_SEGMENTS_H_
