// The `<offset>.snapshot` files of one partition. Each holds the producers' state after all records
// below its offset.
//
// Threads: one at a time.
// Borrows: the location.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_SNAPSHOT_FILES_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_SNAPSHOT_FILES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/storage/producers/log_location.h"
#include "engine/storage/producers/producer_state.h"

namespace gyre {

class SnapshotFiles {
 public:
  struct Loaded {
    int64_t offset = 0;  // 0, with no producers, when no snapshot is readable
    ProducerMap producers;
    bool was_found = false;
    bool has_skipped_damage = false;
  };

  explicit SnapshotFiles(const LogLocation& location) : location_(location) {}

  // Notes the snapshots among the directory's entries `names`.
  void Discover(const std::vector<std::string>& names);
  // Reads the newest readable snapshot, and logs the unreadable snapshots above it.
  Loaded LoadNewest();
  // The same among the snapshots at or below `max_offset`.
  Loaded ReadUpTo(int64_t max_offset) const;

  // False when the newest snapshot is at `offset` already, and when neither that snapshot nor
  // `producers` has a producer: a log without idempotent producers needs no snapshots.
  bool IsDue(int64_t offset, const ProducerMap& producers) const;
  // Atomic and durable. Precondition: no snapshot lies above `offset`.
  absl::Status Write(int64_t offset, const ProducerMap& producers);
  // Returns whether any snapshot was removed. The caller syncs the directory where that matters.
  absl::StatusOr<bool> RemoveIf(absl::FunctionRef<bool(int64_t offset)> is_obsolete);

  // -1 when there is no intact snapshot.
  int64_t newest_offset() const { return newest_intact_offset_; }
  // The size of the snapshot that was written last, and the number of all snapshots.
  int64_t written_bytes() const { return written_bytes_; }
  int64_t count() const { return static_cast<int64_t>(offsets_.size()); }

 private:
  std::string PathOf(int64_t offset) const;

  const LogLocation& location_;
  std::set<int64_t> offsets_;
  int64_t newest_intact_offset_ = -1;
  int64_t written_bytes_ = 0;
  bool may_hold_producers_ = false;  // about the newest file
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_SNAPSHOT_FILES_H_
