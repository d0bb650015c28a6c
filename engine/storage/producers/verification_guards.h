// Keeps a late write from opening a transaction that no coordinator would ever end (KIP-890). A
// writer takes a guard, asks the coordinator whether the transaction has the partition, and shows
// the guard with its batch. The transaction's marker withdraws the guard, so an answer from before
// the marker opens nothing. Forgetting a transaction's guard is safe: its batch is refused.
//
// A guard also holds the lowest sequence that waits, so that no batch of an unknown producer
// overtakes an earlier batch. A batch that the disk has refused gets a guard for that purpose
// alone, and can be overtaken once that guard is forgotten, or where the sequences wrap around.
//
// Threads: one at a time.
// Owns: about 80 bytes for each guard.  Borrows: the budget, which may be null.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_VERIFICATION_GUARDS_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_VERIFICATION_GUARDS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "engine/record/transaction_marker.h"
#include "engine/storage/producers/producer_budget.h"

namespace gyre {

enum class VerificationGuard : uint64_t { kNone = 0 };

class VerificationGuards {
 public:
  // Far longer than a coordinator takes to answer.
  static constexpr int64_t kLifetimeMs = 60'000;

  explicit VerificationGuards(ProducerBudget* budget = nullptr) : budget_(budget) {}
  ~VerificationGuards() { Clear(); }
  VerificationGuards(const VerificationGuards&) = delete;
  VerificationGuards& operator=(const VerificationGuards&) = delete;

  // The batches of one producer and epoch share a guard. Beyond the budget the older half of the
  // guards is forgotten, because the guard of a real transaction is used within milliseconds.
  VerificationGuard Issue(ProducerIdAndEpoch producer, int32_t sequence, int64_t now_ms);
  // The lowest sequence for which `guard` was issued; none when the guard is not valid.
  std::optional<int32_t> LowestSequence(ProducerIdAndEpoch producer, VerificationGuard guard) const;
  // The same for any guard of the producer.
  std::optional<int32_t> LowestSequence(ProducerIdAndEpoch producer) const;

  // Withdraws the guards of the marker's transaction and of the producer's earlier transactions.
  void OnMarker(const TransactionMarker& marker);
  // Withdraws the producer's guards of this epoch and of lower epochs.
  void Withdraw(ProducerIdAndEpoch producer);
  // Forgets the guards that nobody has asked for in kLifetimeMs.
  void Expire(int64_t now_ms);
  void Clear();

  int64_t count() const { return static_cast<int64_t>(guards_.size()); }

 private:
  struct Entry {
    uint64_t number = 0;
    int64_t asked_at_ms = 0;
    int32_t lowest_sequence = 0;
  };

  void ForgetOlderHalf();
  void ReportCount();

  ProducerBudget* const budget_;
  int64_t reported_count_ = 0;
  uint64_t last_number_ = 0;
  std::map<std::pair<int64_t, int32_t>, Entry> guards_;  // by producer id and epoch
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_VERIFICATION_GUARDS_H_
