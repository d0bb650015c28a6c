// The small runs that wait for room in the write-ahead log (decision 0081). Their bytes stay in the
// segments' page cache, and the runs of a log join into one range, so the backlog takes memory only
// for each log. A range that is *dropped* gets a sync of its segment instead of an entry.
//
// Threads: one at a time; ReadRange any.
// Owns: a reference to the log and the file of each range.
// Invariant: a log has at most one range, which is no larger than the limit.
#ifndef GYRE_ENGINE_STORAGE_WAL_BACKLOG_H_
#define GYRE_ENGINE_STORAGE_WAL_BACKLOG_H_

#include <algorithm>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/fs/file_slice.h"
#include "engine/storage/wal/wal_client.h"

namespace gyre::wal {

class Backlog {
 public:
  struct Range {
    std::shared_ptr<Client> log;
    FileSlice slice;
    uint32_t previous_crc = 0;
    Coverage coverage;
  };

  explicit Backlog(int64_t max_range_bytes) : max_range_bytes_(max_range_bytes) {}

  // The `coverage` of a new entry of `log`, without the records of dropped ranges.
  static Coverage WithoutDropped(const Client& log, Coverage coverage) {
    coverage.bypassed_offset = std::max(coverage.bypassed_offset, log.dropped_offset_);
    return coverage;
  }

  // Drops the log's range if `run` does not continue the range, or makes it too large.
  void Add(Range run);
  bool empty() const { return ranges_.empty(); }
  // The range that has waited longest.
  const Range& front() const { return ranges_.front(); }
  // Whether `copy`, an earlier front(), is still the beginning of front().
  bool BeginsWith(const Range& copy) const;
  // Takes whole batches off front(). The runs that have joined behind them wait for another turn.
  void Consume(int64_t size_bytes, uint32_t last_crc);
  void DropFront() { Drop(ranges_.begin()); }
  void DropAll();
  // The caller requests their syncs. A range may hold the last reference to its file.
  std::list<Range> TakeDropped() { return std::exchange(dropped_, {}); }
  // Gives up the ranges of `logs`, which are synced or deleted. The caller keeps the logs alive.
  void Forget(absl::Span<Client* const> logs);

  // The dropped ranges that needed a sync.
  int64_t sync_count() const { return sync_count_; }
  void CheckInvariants() const;

 private:
  using Place = std::list<Range>::iterator;

  void Drop(Place range);
  void Remove(Place range);

  const int64_t max_range_bytes_;
  std::list<Range> ranges_;
  absl::flat_hash_map<const Client*, Place> places_;
  std::list<Range> dropped_;
  int64_t sync_count_ = 0;
};

// Reads and checks the batches of `range`, and returns the last one's checksum. DATA_LOSS for
// damaged batches. May block.
absl::StatusOr<uint32_t> ReadRange(const Backlog::Range& range, std::string& batches);

}  // namespace gyre::wal

#endif  // GYRE_ENGINE_STORAGE_WAL_BACKLOG_H_
