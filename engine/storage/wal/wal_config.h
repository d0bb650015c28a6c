// The settings of a data directory's write-ahead log.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_STORAGE_WAL_WAL_CONFIG_H_
#define GYRE_ENGINE_STORAGE_WAL_WAL_CONFIG_H_

#include <cstdint>

#include "engine/storage/wal/wal_format.h"

namespace gyre {

// The WAL's writes wait behind all dirty pages that a sync or the kernel writes at once, so the
// segments are written back in small steps (decision 0072).
struct WritebackLimits {
  // The new bytes between two steps, and the dirty bytes that always make a segment due. A step
  // takes the goals of lazy syncs and then due segments, dirtiest first, until it has twice this
  // size. Between small frames this size shrinks to as little as a quarter (step_choice.h).
  int64_t step_bytes = 1 << 20;
  // While all segments have more dirty bytes than this, each with the minimum is due too, unless
  // the write-back of its goal is near.
  int64_t max_total_bytes = 16 << 20;
  // Smaller writes would use up the disk's operations.
  int64_t min_bytes = 64 << 10;
};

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
  // A segment is synced within this time, so that the file of an idle broker has no pending
  // entries.
  int64_t sync_ms = 30'000;
  WritebackLimits writeback;
  // Overrides SyncChoice, for simulations, whose writes take no time.
  bool always_prefers_separate_sync = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_WAL_WAL_CONFIG_H_
