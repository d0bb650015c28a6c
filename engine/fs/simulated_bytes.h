// The bytes of one file of the fault-injecting file system: those that a reader sees, those that
// a power loss leaves, and the changes in between.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_FS_SIMULATED_BYTES_H_
#define GYRE_ENGINE_FS_SIMULATED_BYTES_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "engine/base/random.h"

namespace gyre {

enum class PowerLossMode {
  // The process died, not the machine: what was written is still there, and
  // still unsynced.
  kKeepEverything,
  // Exactly what was synced is left.
  kDropUnsynced,
  // The device wrote unsynced changes in their order and stopped somewhere,
  // possibly in the middle of a write. The sectors of a direct write have no order.
  kKeepPrefix,
  // The device wrote some sectors of the unsynced writes, in any order; the
  // rest of an extended file reads as zeros. Directory changes keep their
  // order, as with a journal.
  kKeepSubset,
};

class SimulatedBytes {
 public:
  struct Change {
    enum class Kind : uint8_t { kWrite, kDirectWrite, kTruncate };
    Kind kind = Kind::kWrite;
    int64_t position = 0;  // the new size, for a truncation
    std::string bytes;
  };

  const std::string& content() const { return content_; }
  bool is_synced() const { return unsynced_.empty(); }

  // A direct write takes its pages out of the page cache. Returns the number of such pages that a
  // buffered write had to fetch, because the write covers only a part of them.
  uint64_t Make(Change change);
  // Brings the pages of a range into the page cache, and returns the number that were missing.
  uint64_t Cache(int64_t position, size_t size_bytes);

  void Sync() { SyncPrefix(INT64_MAX); }
  // Leaves the written bytes from `size_bytes` on unsynced.
  void SyncPrefix(int64_t size_bytes);
  // The unsynced changes stay readable and never reach the disk.
  void FailSync() { unsynced_.clear(); }
  // Readers see the disk's bytes from `position` on.
  void DropCached(size_t position);
  void LosePower(PowerLossMode mode, Random& random);

 private:
  std::string content_;
  std::string durable_;
  std::vector<Change> unsynced_;
  std::set<int64_t> uncached_pages_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_FS_SIMULATED_BYTES_H_
