// Brings the segments and leader epochs of one log from its directory into memory: from a summary,
// from files that were closed, or by recovering them after a crash. FORMAT.md has the rules.
//
// Threads: one at a time, before readers see the loaded segments.
// Borrows: the FileSystem, and the segments and epochs that it fills.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_LOG_LOADER_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_LOG_LOADER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/fs/file_system.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/index/leader_epoch_cache.h"
#include "engine/storage/recovery/log_recovery.h"
#include "engine/storage/recovery/log_summary.h"
#include "engine/storage/recovery/segment_tail.h"
#include "engine/storage/segment/log_segments.h"

namespace gyre {

// The findings of a load, whether or not the load succeeded.
struct LoadFindings {
  bool was_recovered = false;  // the tail was truncated, or an index was rebuilt
  bool has_set_aside = false;  // bytes that might be records went to an ".aside" file
  bool is_missing = false;     // there is no directory at all
  bool matches_summary = false;
  bool has_metadata_snapshot = false;
  // The first batch with a producer id among the recovered batches.
  int64_t first_producer_offset = INT64_MAX;
  // The first marker among the batches whose ".txnindex" may be as incomplete as their other
  // indexes were. Kafka does not sync that file before it writes the snapshot of a roll.
  int64_t first_doubted_marker_offset = INT64_MAX;
};

class LogLoader {
 public:
  LogLoader(FileSystem& file_system, std::string path, const TopicPartition& topic_partition,
            int32_t index_interval_bytes, LogSegments& segments, LeaderEpochCache& epochs);

  // Fails, and changes nothing, unless `summary` still matches the files.
  absl::Status Restore(const LogSummary& summary, int64_t recovery_point);
  // Every record below `recovery_point` was synced (-1: unknown). After a `clean` stop the tail is
  // trusted.
  absl::Status Load(bool clean, int64_t recovery_point, int64_t log_start_offset);
  // Loads a synced segment whose successor begins at `next_base`. Rebuilds indexes that are damaged
  // or do not cover the segment.
  absl::Status LoadSealed(LogSegment& segment, int64_t next_base, IndexCheck check);
  // Takes the epochs from the batches of the loaded segments, and writes their checkpoint.
  absl::Status RebuildEpochs();

  const LoadFindings& findings() const { return findings_; }
  // The entries of the directory, as Restore or Load found them.
  const std::vector<std::string>& names() const { return names_; }

 private:
  // Also removes the leftovers of interrupted work.
  absl::StatusOr<std::vector<int64_t>> ListSegments();
  // Cuts `segment` to `size_bytes`, and sets the cut bytes aside if they might be records.
  absl::Status CutTail(const LogSegment& segment, int64_t size_bytes, absl::string_view why);
  // Cuts `segment` at the damage that `scan` found. The caller syncs the file.
  absl::Status CutDamage(const LogSegment& segment, const SegmentScan& scan, bool is_last);
  // Finds the end of the last segment of a log that was closed; DATA_LOSS when that segment does
  // not end with a whole batch.
  absl::Status LoadActive(LogSegment& segment);
  absl::Status LoadClosed(const std::vector<int64_t>& bases);
  // With `may_end_early`, the last segment may have a torn end below the recovery point.
  absl::Status Recover(const std::vector<int64_t>& bases, int64_t recovery_point,
                       bool may_end_early);
  absl::Status SetAsideSegments();
  // Rebuilds the indexes from a batch below `recovery_point` on, or from the start.
  absl::StatusOr<SegmentScan> Rescan(LogSegment& segment, int64_t recovery_point = 0,
                                     bool is_last = false);
  // Puts an empty file in the place of a missing ".txnindex". A start that is interrupted would
  // otherwise leave whole indexes, and nothing that tells the next start to look for aborts.
  void MarkMissingTransactionIndex(int64_t base_offset);

  FileSystem& file_system_;
  const std::string path_;
  const std::string partition_name_;
  const int32_t index_interval_bytes_;
  LogSegments& segments_;
  LeaderEpochCache& epochs_;
  LoadFindings findings_;
  std::vector<std::string> names_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_LOG_LOADER_H_
