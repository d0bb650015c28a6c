#include "engine/storage/preload.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/concurrent/blocking.h"
#include "engine/fs/disk_bytes.h"
#include "engine/storage/parallel_for.h"

namespace gyre {
namespace {

// Durable writes queue behind these reads on a disk with a limit on its operations.
constexpr int kPreloadThreadCount = 8;
// Bounds the bytes by which the running reads exceed a limit.
constexpr int64_t kMaxPreloadedRestBytes = 1 << 20;

struct Preloaded {
  size_t count = 0;  // of the logs, from the first on
  int64_t disk_bytes = 0;
};

// Calls `load` with the indexes below `count`, until a call returns false or the calls have taken
// `max_disk_bytes` from the disk.
Preloaded PreloadEach(size_t count, int64_t max_disk_bytes, absl::FunctionRef<bool(size_t)> load) {
  AssertMayBlock("preloads logs");
  if (count < kMinPreloadCount) return {};
  // Relaxed: a late view costs one more call, and the joins order the results.
  std::atomic<size_t> next = 0;
  std::atomic<int64_t> disk_bytes = 0;
  std::atomic<bool> has_ended = false;
  const auto run_below = [&](int64_t limit_bytes) {
    for (int64_t own_bytes = DiskBytesOfThisThread();
         !has_ended.load(std::memory_order_relaxed) &&
         disk_bytes.load(std::memory_order_relaxed) < limit_bytes;) {
      const size_t index = next.fetch_add(1, std::memory_order_relaxed);
      if (index >= count || !load(index)) has_ended.store(true, std::memory_order_relaxed);
      const int64_t bytes_before = std::exchange(own_bytes, DiskBytesOfThisThread());
      disk_bytes.fetch_add(own_bytes - bytes_before, std::memory_order_relaxed);
    }
  };
  const auto call_count = [&] { return std::min(next.load(std::memory_order_relaxed), count); };
  run_below(1);
  if (!has_ended.load(std::memory_order_relaxed)) {
    ParallelFor(std::min<size_t>(count - call_count(), kPreloadThreadCount), kPreloadThreadCount,
                [&](size_t) { run_below(max_disk_bytes); });
  }
  return {call_count(), disk_bytes.load(std::memory_order_relaxed)};
}

// Returns about the size that the read will have.
int64_t PreloadRest(const PlannedRead& read) {
  const LogSegmentRef segment = read.log->SegmentAt(read.offset);
  if (!segment || read.log->is_offline() || read.offset < read.log->log_start_offset()) return 0;
  std::optional<int64_t> position = segment->FindRemembered(read.offset);
  if (!position.has_value()) position = segment->offset_index().Lookup(read.offset).position;
  const int64_t end_position = segment->extent().size_bytes;
  const int64_t size_bytes = std::max<int64_t>(end_position - *position, 0);
  if (size_bytes > read.max_bytes) return read.max_bytes;
  if (size_bytes > kMaxPreloadedRestBytes) return size_bytes;
  if (!segment->recent_bytes().Contains(*position)) segment->Preload(*position, end_position);
  *read.result = PreloadResult::kInMemory;
  return size_bytes;
}

void PreloadSearch(const PlannedSearch& search) {
  if (search.log->is_offline()) return;
  const int64_t start_offset = search.log->log_start_offset();
  for (const LogSegmentRef& segment : search.log->Segments()) {
    const LogSegment::Extent extent = segment->extent();
    if (extent.max_timestamp < search.timestamp || extent.end_offset <= start_offset) continue;
    const absl::StatusOr<LogSegment::Batch> found =
        segment->FindBatchByTimestamp(search.timestamp, start_offset, extent.size_bytes);
    if (found.ok()) segment->Preload(found->position, found->end_position);
    return;
  }
}

}  // namespace

void PreloadAppends(absl::Span<PartitionLog* const> logs) {
  PreloadEach(logs.size(), INT64_MAX, [&](size_t i) {
    logs[i]->PreloadTail();
    return true;
  });
}

void PreloadSearches(absl::Span<const PlannedSearch> searches) {
  PreloadEach(searches.size(), INT64_MAX, [&](size_t i) {
    PreloadSearch(searches[i]);
    return true;
  });
}

int64_t PreloadReads(absl::Span<const PlannedRead> reads, int64_t max_bytes,
                     int64_t max_disk_bytes) {
  std::atomic<int64_t> planned_bytes = 0;  // relaxed, as in PreloadEach
  const Preloaded done = PreloadEach(reads.size(), max_disk_bytes, [&](size_t i) {
    const int64_t size_bytes = PreloadRest(reads[i]);
    return planned_bytes.fetch_add(size_bytes, std::memory_order_relaxed) + size_bytes < max_bytes;
  });
  if (done.disk_bytes == 0) return 0;
  for (const PlannedRead& read : reads.subspan(done.count)) *read.result = PreloadResult::kPutOff;
  return done.disk_bytes;
}

}  // namespace gyre
