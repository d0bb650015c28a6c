// How far a log is on the disk. A record is *synced* when its segment has it there, and *durable*
// when it is synced or the write-ahead log has it there, along with all records before it.
//
// Threads: the two getters any; the rest one at a time.
// Invariant: synced() <= durable(). Both only rise between two truncations.
#ifndef GYRE_ENGINE_STORAGE_LOG_DURABLE_OFFSETS_H_
#define GYRE_ENGINE_STORAGE_LOG_DURABLE_OFFSETS_H_

#include <atomic>
#include <cstdint>

#include "engine/storage/wal/wal_client.h"

namespace gyre {

class DurableOffsets {
 public:
  int64_t synced() const { return synced_.load(std::memory_order_acquire); }
  int64_t durable() const { return durable_.load(std::memory_order_acquire); }
  // A write or sync that began in another generation concerns records that are gone.
  uint64_t generation() const { return generation_; }

  // Both calls return whether durable() has risen.
  bool OnSynced(int64_t end_offset, uint64_t generation) {
    if (generation != generation_ || end_offset <= synced()) return false;
    const bool has_risen = Raise(end_offset);
    synced_.store(end_offset, std::memory_order_release);
    return RaiseToCovered() || has_risen;
  }
  bool OnEntryWritten(const wal::Coverage& coverage) {
    if (coverage.generation != generation_) return false;
    // An earlier entry that still waits lies below the newer bypassed records.
    covered_ = coverage;
    return RaiseToCovered();
  }

  // Precondition: the log is synced up to `offset`.
  void TruncateTo(int64_t offset) {
    ++generation_;
    covered_ = {};
    synced_.store(offset, std::memory_order_release);
    durable_.store(offset, std::memory_order_release);
  }

 private:
  bool Raise(int64_t offset) {
    if (offset <= durable()) return false;
    durable_.store(offset, std::memory_order_release);
    return true;
  }
  bool RaiseToCovered() {
    return synced() >= covered_.bypassed_offset && Raise(covered_.end_offset);
  }

  std::atomic<int64_t> synced_{0};
  std::atomic<int64_t> durable_{0};
  uint64_t generation_ = 0;
  wal::Coverage covered_;  // by the newest written entry
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_DURABLE_OFFSETS_H_
