// Which transactions were aborted in a partition that Kafka wrote: what the `<base>.txnindex` files
// beside its segments say. Consumers that read committed records are told, and leave theirs out.
// Gyre has no transactional producers, so nothing is added after a log was opened.
//
// Threads: Load by one; afterwards any, without a lock.
// Owns: its entries.
#ifndef GYRE_ENGINE_STORAGE_INDEX_ABORTED_TRANSACTIONS_H_
#define GYRE_ENGINE_STORAGE_INDEX_ABORTED_TRANSACTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/fs/file_system.h"

namespace gyre {

struct AbortedTransaction {
  int64_t producer_id = -1;
  int64_t first_offset = -1;
  int64_t last_offset = -1;  // of the marker that ended it
  // Every transaction that was aborted later begins here or above.
  int64_t last_stable_offset = -1;

  bool operator==(const AbortedTransaction&) const = default;
};

class AbortedTransactions {
 public:
  // Adds those of the file at `path`, whose segment has the offsets from `base_offset` up to below
  // `end_offset`. Call it for one segment after the other. DATA_LOSS, with the place, when the file
  // is damaged: what comes before the damage is added.
  absl::Status Load(FileSystem& file_system, const std::string& path, int64_t base_offset,
                    int64_t end_offset);

  bool empty() const { return entries_.empty(); }
  // Those that have an offset from `from_offset` up to below `end_offset`.
  std::vector<AbortedTransaction> Overlapping(int64_t from_offset, int64_t end_offset) const;

 private:
  std::vector<AbortedTransaction> entries_;  // last offsets rise
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_INDEX_ABORTED_TRANSACTIONS_H_
