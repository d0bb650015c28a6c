// The settings of a data directory's write-ahead log.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_STORAGE_WAL_WAL_CONFIG_H_
#define GYRE_ENGINE_STORAGE_WAL_WAL_CONFIG_H_

#include <cstdint>

#include "engine/storage/wal/wal_format.h"

namespace gyre {

struct WalConfig {
  // One frame is being written, one is being filled, and two absorb a burst.
  static constexpr int kBufferCount = 4;

  // A start replays an existing file either way.
  bool is_enabled = false;
  // The file also takes at most a twentieth of its volume.
  int64_t max_bytes = 256 << 20;
  int32_t buffer_bytes = wal::kMaxFrameBytes;  // whole blocks; bounds a frame
  // From this size on, a sync of the segment costs less than writing the bytes twice.
  int32_t bypass_bytes = 128 << 10;
  // A segment is synced within this many bytes, so that no sync holds the disk for long,
  int64_t sync_bytes = 2 << 20;
  // and within this time, so that the file of an idle broker has no pending entries.
  int64_t sync_ms = 30'000;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_WAL_WAL_CONFIG_H_
