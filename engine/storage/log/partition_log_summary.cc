// Sparing the next start the reading of the log: after a clean stop and after a crash.
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/recovery/log_summary.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// True for the files that an ordinary start removes or renames.
bool IsLeftover(absl::string_view name) {
  return absl::EndsWith(name, ".deleted") || absl::EndsWith(name, ".tmp") ||
         absl::EndsWith(name, ".cleaned") || absl::EndsWith(name, ".swap");
}

// False when a write to an index failed, or when another program changed a file of the open log.
bool MatchesItsFiles(FileSystem& file_system, const std::string& directory,
                     const LogSegment& segment) {
  const auto has_size = [&](absl::string_view suffix, int64_t size_bytes) {
    const absl::StatusOr<FileStamp> stamp = file_system.Stamp(
        absl::StrCat(directory, "/", LogSegment::FileName(segment.base_offset(), suffix)));
    return stamp.ok() && stamp->size_bytes == size_bytes;
  };
  return segment.time_index().Last().timestamp == segment.extent().max_timestamp &&
         has_size(".log", segment.extent().size_bytes) &&
         has_size(".index",
                  segment.offset_index().entry_count() * int64_t{OffsetIndex::kEntryBytes}) &&
         has_size(".timeindex",
                  segment.time_index().entry_count() * int64_t{TimeIndex::kEntryBytes});
}

}  // namespace

absl::StatusOr<LogSummary> PartitionLog::Summarize() const {
  GYRE_RETURN_IF_ERROR(offline_reason());
  const std::string path = this->path();
  LogSummary summary;
  for (const LogSegmentRef& segment : Segments()) {
    if (!MatchesItsFiles(file_system(), path, *segment))
      return absl::AbortedError("a segment differs from its files");
    const LogSegment::Extent extent = segment->extent();
    summary.segments.push_back({segment->base_offset(), extent.size_bytes, extent.end_offset,
                                segment->offset_index().summary(),
                                segment->time_index().summary()});
  }
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system().List(path));
  const auto is_segment = [](const std::string& name) { return absl::EndsWith(name, ".log"); };
  if (absl::c_any_of(names, IsLeftover) || !absl::c_linear_search(names, "partition.metadata") ||
      absl::c_count_if(names, is_segment) != std::ssize(summary.segments)) {
    return absl::AbortedError("the next start has to tidy up");
  }
  GYRE_ASSIGN_OR_RETURN(summary.fingerprint, Fingerprint(file_system(), path, names));
  summary.topic_id = topic_id_;
  // A start takes these for the content of the file. Close has made that known, if there are
  // epochs.
  if (auto epochs = epochs_.persisted()) summary.epochs = *std::move(epochs);
  return summary;
}

void PartitionLog::MaybeSaveResumePoint(int64_t min_growth_bytes) {
  MutexLock lock(write_mutex_);
  if (closed_ || is_offline() || deleted_.load(std::memory_order_acquire) || unfinished_roll_ >= 0)
    return;
  const LogSegmentRef active = segments_.Active();
  absl::Status saved;
  const int64_t appended_bytes = appended_bytes_.load(std::memory_order_relaxed);
  if (appended_bytes - resume_point_bytes_ >= min_growth_bytes) {
    saved = active->FlushIndexes();
    if (saved.ok()) resume_point_bytes_ = appended_bytes;
  }
  saved.Update(producers_.index().Save());
  if (synced_offset() > active->base_offset()) saved.Update(producers_.MaybeSnapshotAfterGrowth());
  if (!saved.ok())
    GYRE_LOG_EVERY(WARNING, 10) << saved << "; a recovery would read more of the log";
}

}  // namespace gyre
