#include "engine/storage/recovery/resume_point.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"
#include "engine/storage/index/offset_index.h"
#include "engine/storage/index/time_index.h"
#include "engine/storage/segment/batch_cursor.h"

namespace gyre {
namespace {

// Fewer bytes are read faster than the indexes are checked.
constexpr int64_t kMinSkippedBytes = 64 << 10;

// True when the log has a batch with the last offset and the timestamp of `entry`.
bool LogConfirms(const File& log, int64_t size_bytes, const OffsetIndex& offsets,
                 const TimestampOffset& entry) {
  for (BatchCursor cursor(log, offsets.Lookup(entry.offset).position, size_bytes); cursor.Next();) {
    if (cursor.header().last_offset() < entry.offset) continue;
    return entry == TimestampOffset{cursor.header().max_timestamp(), cursor.header().last_offset()};
  }
  return false;
}

}  // namespace

absl::StatusOr<int64_t> CutIndexesAtResumePoint(FileSystem& file_system,
                                                const std::string& directory,
                                                const LogSegment& segment, int64_t recovery_point) {
  const File& log = *segment.file();
  const int64_t base = segment.base_offset();
  GYRE_ASSIGN_OR_RETURN(const int64_t size_bytes, log.SizeBytes());
  if (recovery_point <= base || size_bytes < kMinSkippedBytes) return 0;
  const auto open = [&](absl::string_view suffix) {
    return file_system.Open(absl::StrCat(directory, "/", LogSegment::FileName(base, suffix)),
                            OpenMode::kReadWrite);
  };
  OffsetIndex offsets(base);
  GYRE_ASSIGN_OR_RETURN(const FileRef offset_file, open(".index"));
  GYRE_RETURN_IF_ERROR(offsets.LoadOrderedPrefix(offset_file));
  TimeIndex times(base);
  GYRE_ASSIGN_OR_RETURN(const FileRef time_file, open(".timeindex"));
  GYRE_RETURN_IF_ERROR(times.LoadOrderedPrefix(time_file));
  // The order of a time index allows equal entries, and so a hole at the start of the file.
  if (times.LookupBelow(1).timestamp == 0) return 0;

  // Batches behind the last entry of the time index may have timestamps whose entries were lost.
  const OffsetPosition resume = offsets.Lookup(std::min(recovery_point - 1, times.Last().offset));
  if (resume.position < kMinSkippedBytes) return 0;
  BatchCursor cursor(log, resume.position, size_bytes);
  if (!cursor.Next() || cursor.header().last_offset() != resume.offset) return 0;
  GYRE_RETURN_IF_ERROR(offsets.KeepUpTo(resume.offset));
  GYRE_RETURN_IF_ERROR(times.KeepUpTo(resume.offset));
  const bool is_confirmed =
      offsets.Last() == resume && LogConfirms(log, size_bytes, offsets, times.Last());
  return is_confirmed ? resume.position : 0;
}

}  // namespace gyre
