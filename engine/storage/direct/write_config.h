// The broker's settings for writing and syncing its logs.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_WRITE_CONFIG_H_
#define GYRE_ENGINE_STORAGE_DIRECT_WRITE_CONFIG_H_

#include <cstdint>

#include "engine/storage/direct/padding.h"

namespace gyre {

// --log_io.
enum class LogIo : uint8_t {
  kDirect,    // large runs pass the page cache by
  kBuffered,  // every run goes through the page cache, without padding
  kAuto,      // as kDirect where producers wait for the disk anyway and no consumer is near
};

struct WriteConfig {
  LogIo io = LogIo::kDirect;
  int32_t direct_min_bytes = 128 << 10;
  // A direct write stalls when it takes longer than this time for each MiB that it begins.
  int32_t direct_stall_ms = 20;
  int64_t window_bytes = 16 << 20;
  int32_t window_block_bytes = 256 << 10;  // whole pages
  // The bounds for appends whose sync nobody waits for. 0: appends do not gather.
  int32_t gather_ms = 10;
  int32_t gather_bytes = 8 << 20;
  // Smaller segments fill too soon for their successors to be made ahead.
  int64_t prepared_segment_min_bytes = 16 << 20;
  // A busy segment is padded to a multiple of this size: whole pages, at most the default.
  int32_t folio_bytes = kPaddedFolioBytes;
  int32_t growth_sample_bytes = 128 << 10;  // see GrowthMeter
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_WRITE_CONFIG_H_
