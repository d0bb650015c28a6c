#include "engine/storage/recovery/unsynced_tail.h"

#include <algorithm>
#include <memory>

#include "engine/base/status_macros.h"
#include "engine/fs/file.h"
#include "engine/storage/segment/batch_cursor.h"
#include "engine/storage/segment/log_segment.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A position at or before the first byte that may be unsynced. Most of a large segment lies before
// that byte and can stay cached.
int64_t FindUnsynced(FileSystem& file_system, const std::string& directory, LogSegment& segment,
                     int64_t recovery_point, int64_t size_bytes) {
  if (recovery_point <= segment.base_offset() ||
      !segment.LoadIndexes(file_system, directory, size_bytes).ok()) {
    return 0;
  }
  const OffsetPosition entry = segment.offset_index().Lookup(recovery_point);
  // The index may be unsynced too, so its entry is checked against the log.
  BatchCursor cursor(*segment.file(), entry.position, size_bytes);
  return cursor.Next() && cursor.header().last_offset() == entry.offset ? entry.position : 0;
}

// Makes the cached bytes dirty again, so that a sync writes them.
absl::Status Rewrite(File& file, int64_t from, int64_t end) {
  constexpr int64_t kStepBytes = 256 << 10;  // on each thread of a start
  const std::unique_ptr<char[]> step(new char[kStepBytes]);
  for (int64_t at = from; at < end; at += kStepBytes) {
    const auto size_bytes = static_cast<size_t>(std::min(kStepBytes, end - at));
    GYRE_RETURN_IF_ERROR(file.ReadExactly(at, step.get(), size_bytes));
    GYRE_RETURN_IF_ERROR(file.WriteAll(at, step.get(), size_bytes));
  }
  return file.Sync();
}

}  // namespace

absl::Status MakeTailReadFromDisk(FileSystem& file_system, const std::string& directory,
                                  int64_t base_offset, int64_t recovery_point) {
  int64_t unsynced = 0;
  int64_t size_bytes = 0;
  {
    GYRE_ASSIGN_OR_RETURN(const LogSegmentRef segment,
                          LogSegment::Open(file_system, directory, base_offset));
    // A killed process leaves dirty pages, which cannot be dropped before they are written.
    const absl::Status synced = segment->file()->Sync();
    if (!synced.ok()) {
      LOG(WARNING) << synced << ": a write before the last stop failed; what the disk has counts";
    }
    GYRE_ASSIGN_OR_RETURN(size_bytes, segment->file()->SizeBytes());
    unsynced = FindUnsynced(file_system, directory, *segment, recovery_point, size_bytes);
    if (segment->file()->DropCached(unsynced)) return absl::OkStatus();
  }
  // The file is opened again, because an open file remembers a failed sync.
  GYRE_ASSIGN_OR_RETURN(const LogSegmentRef segment,
                        LogSegment::Open(file_system, directory, base_offset));
  return Rewrite(*segment->file(), unsynced, size_bytes);
}

}  // namespace gyre
