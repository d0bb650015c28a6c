// Keeps the aborted transactions of one log in memory and in the `<base>.txnindex` files of its
// segments. An abort changes only the memory, so no append waits for these files. The owner calls
// Save before each roll and each producer snapshot. The files therefore have every abort below the
// newest snapshot, and the replay behind that snapshot finds the others (decision 0049).
//
// Threads: one at a time; entries() any.
// Owns: its entries, and their share of the budget.
// Borrows: the location and the log's segments.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_TRANSACTION_INDEX_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_TRANSACTION_INDEX_H_

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/producers/log_location.h"
#include "engine/storage/producers/producer_budget.h"
#include "engine/storage/segment/log_segments.h"

namespace gyre {

class TransactionIndex {
 public:
  // Without a budget the number of entries is unbounded.
  TransactionIndex(const LogLocation& location, const LogSegments& segments,
                   std::shared_ptr<ProducerBudget> budget)
      : location_(location), segments_(segments), budget_(std::move(budget)) {}
  ~TransactionIndex() { SetCount(0); }

  const AbortedTransactions& entries() const { return entries_; }
  // RESOURCE_EXHAUSTED when no transaction should begin, because the budget has no room for its
  // abort. Add and Load never refuse an entry.
  absl::Status CheckRoom() const;

  // Reads the files among the directory's entries `names`. Returns the base offset of the first
  // segment whose file is empty, damaged or unreadable; INT64_MAX when there is none.
  int64_t Load(const std::vector<std::string>& names);
  // Drops the entries at and beyond the log's end, durably, and also on a full disk. They would
  // otherwise pass for aborts of the next records at those offsets.
  absl::Status CutAtLogEnd();
  // Takes `found` for the entries that end in [from_offset, end_offset). Save rewrites their files.
  void Correct(int64_t from_offset, int64_t end_offset, absl::Span<const AbortedTransaction> found);

  // Precondition: the marker is in the active segment, and after those of all entries.
  void Add(const AbortedTransaction& transaction);
  // Makes the files equal the entries, durably. Does no I/O when they do already. A failed call may
  // be repeated.
  absl::Status Save();

  // Frees the entries of segments that have left the log's start.
  void ForgetRemovedSegments();
  // Takes the entries of a segment that compaction has written from its file.
  absl::Status Reload(int64_t base_offset, int64_t end_offset);
  // Precondition: the files at the new location equal the entries.
  void OnRelocated();

 private:
  std::string PathOf(int64_t base_offset) const;
  // The base offset of the segment after the one at `base_offset`; INT64_MAX for the last segment.
  int64_t NextBase(int64_t base_offset) const;
  bool HasSegment(int64_t base_offset) const;
  absl::Status Rewrite(int64_t base_offset);
  absl::Status AppendUnsaved();
  void SetCount(int64_t count);
  void Recount() { SetCount(entries_.CountEndingIn(0, INT64_MAX)); }

  const LogLocation& location_;
  const LogSegments& segments_;
  const std::shared_ptr<ProducerBudget> budget_;
  AbortedTransactions entries_;
  int64_t count_ = 0;  // of the entries, as the budget knows it
  // The entries from this offset on are missing at the end of the active segment's file.
  int64_t first_unsaved_offset_ = INT64_MAX;
  std::set<int64_t> outdated_;  // the base offsets of files that are to be written anew
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_TRANSACTION_INDEX_H_
