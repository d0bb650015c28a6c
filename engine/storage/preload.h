// Reads the bytes that one request needs from many logs into the page cache, several logs at once.
// The request itself goes through its logs one after the other, and would wait for the disk in each
// (decision 0087). A preload changes no log, and leaves the report of a failed read to the request.
//
// Threads: any that may block. Further threads start only after a log's bytes came from the disk.
#ifndef GYRE_ENGINE_STORAGE_PRELOAD_H_
#define GYRE_ENGINE_STORAGE_PRELOAD_H_

#include <cstddef>
#include <cstdint>

#include "absl/types/span.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

// The first log is read alone, so fewer logs than this have no reads to overlap.
inline constexpr size_t kMinPreloadCount = 3;

// For the next append to each log.
void PreloadAppends(absl::Span<PartitionLog* const> logs);

struct PlannedSearch {
  const PartitionLog* log = nullptr;
  int64_t timestamp = 0;
};
// For PartitionLog::OffsetForTimestamp.
void PreloadSearches(absl::Span<const PlannedSearch> searches);

enum class PreloadResult : uint8_t {
  kNone,
  kInMemory,
  kPutOff,  // Earlier reads needed the disk, and have reached a limit.
};
struct PlannedRead {
  const PartitionLog* log = nullptr;
  int64_t offset = 0;
  int64_t max_bytes = 0;
  PreloadResult* result = nullptr;  // is left alone for kNone
};
// For the reads that will reach the end of a segment; the kernel's read-ahead serves longer ones.
// Ends after reads of `max_bytes`, or after about `max_disk_bytes` from the disk. Returns the bytes
// from the disk.
int64_t PreloadReads(absl::Span<const PlannedRead> reads, int64_t max_bytes,
                     int64_t max_disk_bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRELOAD_H_
