// The facts that opening a log would read from its files, saved for all logs of a data directory at
// a clean stop (FORMAT.md). A summary counts only while the log's files have the same fingerprint,
// so any other program may work on the directory between two starts.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_LOG_SUMMARY_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_LOG_SUMMARY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/fs/file_system.h"
#include "engine/storage/index/index_file.h"
#include "engine/storage/index/leader_epoch_cache.h"

namespace gyre {

struct LogSummary {
  struct Segment {
    int64_t base_offset = 0;
    int64_t size_bytes = 0;
    int64_t end_offset = 0;
    IndexFile::Summary offset_index;
    IndexFile::Summary time_index;
  };

  uint64_t fingerprint = 0;
  Uuid topic_id;
  std::vector<LeaderEpochCache::Entry> epochs;
  std::vector<Segment> segments;  // never empty; base offsets rise
};

// By the name of the partition's directory.
using LogSummaries = std::map<std::string, LogSummary>;

// A hash of the names and stamps of the files `names` in `directory`.
absl::StatusOr<uint64_t> Fingerprint(FileSystem& file_system, const std::string& directory,
                                     const std::vector<std::string>& names);

std::string EncodeLogSummaries(const LogSummaries& summaries);
// Bytes that are damaged, or of another version, hold no summaries.
LogSummaries DecodeLogSummaries(absl::string_view bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_LOG_SUMMARY_H_
