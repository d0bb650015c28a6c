// The transactions that keep a partition's readers of committed records back: the open ones, and
// the ended ones whose markers are not yet committed. The writer adds a transaction before it
// publishes the transaction's first batch. A reader that loads the high watermark and then
// first_unstable_offset() therefore never passes an undecided record.
//
// Threads: any; Begin, End and Reset one at a time. A log without transactions never takes the
// lock, which covers no I/O and no other lock.
// Owns: about 100 bytes for each transaction.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_OPEN_TRANSACTIONS_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_OPEN_TRANSACTIONS_H_

#include <atomic>
#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

struct OpenTransaction {
  int64_t first_offset = -1;
  int64_t producer_id = -1;

  auto operator<=>(const OpenTransaction&) const = default;
};

class OpenTransactions {
 public:
  // The lowest first offset of all these transactions; INT64_MAX when there is none.
  int64_t first_unstable_offset() const {
    return first_unstable_offset_.load(std::memory_order_acquire);
  }
  // The oldest transaction without a marker, other than `ignored`.
  std::optional<OpenTransaction> Oldest(const OpenTransaction& ignored = {}) const;

  void Begin(const OpenTransaction& transaction);
  // Precondition: the transaction is open, and `marker_offset` is above that of earlier calls.
  void End(const OpenTransaction& transaction, int64_t marker_offset);
  // Lets go of the transactions whose markers lie below `committed_offset`.
  void OnCommitted(int64_t committed_offset) {
    if (first_marker_offset_.load(std::memory_order_acquire) < committed_offset) {
      DropEndedBelow(committed_offset);
    }
  }
  // Replaces the open transactions. An ended one stays if its marker lies below `end_offset`.
  void Reset(std::set<OpenTransaction> open, int64_t end_offset = 0);

  // Ends the process, in every build, unless exactly the transactions `open` have no marker.
  void CheckInvariants(const std::set<OpenTransaction>& open) const;

 private:
  struct Ended {
    OpenTransaction transaction;
    int64_t marker_offset;
  };

  void DropEndedBelow(int64_t committed_offset);
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::set<OpenTransaction> open_ ABSL_GUARDED_BY(mutex_);
  std::set<OpenTransaction> unstable_ ABSL_GUARDED_BY(mutex_);  // open_ and ended_ together
  std::vector<Ended> ended_ ABSL_GUARDED_BY(mutex_);            // marker offsets rise
  // Copies of the first elements of unstable_ and ended_, stored with release under mutex_.
  std::atomic<int64_t> first_unstable_offset_{INT64_MAX};
  std::atomic<int64_t> first_marker_offset_{INT64_MAX};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_OPEN_TRANSACTIONS_H_
