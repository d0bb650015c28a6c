// One round of compaction of one log. Groups of segments are rewritten and swapped in, oldest
// first, so a tombstone never leaves before the records that it deletes. A round that fails or is
// interrupted leaves a valid log.
//
// Threads: one round at a time, beside appends, reads and retention. Reading and writing happen on
// a thread of low priority; only the calling thread takes the log's locks.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_COMPACTION_H_
#define GYRE_ENGINE_STORAGE_CLEANING_COMPACTION_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/storage/cleaning/cleaner_config.h"
#include "engine/storage/cleaning/compaction_filter.h"
#include "engine/storage/cleaning/key_hash.h"
#include "engine/storage/cleaning/segment_reader.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

struct CompactionOptions {
  int64_t dirty_offset = 0;
  int64_t end_offset = 0;  // the base of the first segment that is left alone; synced and stable
  // From earlier rounds, whose keys from this offset on are incomplete.
  int64_t first_opaque_offset = INT64_MAX;
  int64_t now_ms = 0;
  int64_t map_bytes = 0;
  KeyHashSeed seed = {};
  PaceFunction pace;
  // Receives the paths of the replaced segments' ".deleted" files.
  std::function<void(const std::vector<std::string>&)> on_retired;
  CleanerCpu cpu = CleanerCpu::kShare;
};

struct CompactionResult {
  int64_t cleaned_offset = 0;  // below end_offset when the map was too small
  int64_t bytes_before = 0;
  int64_t bytes_after = 0;
  double map_utilization = 0;
  CompactionFindings findings;
};

// ABORTED when the log has changed so that the round cannot go on, or when a transaction's marker
// is not replicated (UnreplicatedMarkerError).
absl::StatusOr<CompactionResult> Compact(PartitionLog& log, const CompactionOptions& options);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_COMPACTION_H_
