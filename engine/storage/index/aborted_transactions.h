// The aborted transactions of a partition that Kafka wrote, from its `<base>.txnindex` files.
// Consumers of committed records get this list and skip the aborted records. Gyre has no
// transactional producers, so nothing is added after a log was opened.
//
// Threads: one thread loads; afterwards any, without a lock.
// Owns: its entries.
#ifndef GYRE_ENGINE_STORAGE_INDEX_ABORTED_TRANSACTIONS_H_
#define GYRE_ENGINE_STORAGE_INDEX_ABORTED_TRANSACTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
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

// The content of a `.txnindex` file.
std::string EncodeAbortedTransactions(absl::Span<const AbortedTransaction> transactions);

class AbortedTransactions {
 public:
  // Adds the entries of the file at `path`, whose segment covers [base_offset, end_offset).
  // Segments must be loaded in order. A damaged file gives DATA_LOSS with the position; the entries
  // before the damage are added.
  absl::Status Load(FileSystem& file_system, const std::string& path, int64_t base_offset,
                    int64_t end_offset);

  bool empty() const { return entries_.empty(); }
  // The transactions that overlap [from_offset, end_offset).
  std::vector<AbortedTransaction> Overlapping(int64_t from_offset, int64_t end_offset) const;

 private:
  std::vector<AbortedTransaction> entries_;  // last offsets rise
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_INDEX_ABORTED_TRANSACTIONS_H_
