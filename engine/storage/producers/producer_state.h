// The producers of one partition. The log's writer checks and stages each batch of a
// run, so that the next batch is judged by the batches before it. After the write, the writer
// commits the run or rolls it back. Once warm, only a new producer, a new transaction or a
// refusal allocates.
//
// Threads: one at a time.
// Owns: its producers, their guards, and a share of the budget.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_H_

#include <cstdint>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "absl/types/span.h"
#include "engine/base/working_set.h"
#include "engine/record/record_batch.h"
#include "engine/record/transaction_marker.h"
#include "engine/storage/producers/open_transactions.h"
#include "engine/storage/producers/producer.h"
#include "engine/storage/producers/producer_budget.h"
#include "engine/storage/producers/verification_guards.h"

namespace gyre {

// By producer id. Nodes, because the empty slots of a flat map would double the memory.
using ProducerMap = absl::node_hash_map<int64_t, Producer>;

// A transaction's first batch in the partition, or its marker.
struct TransactionStep {
  enum class Kind : uint8_t { kBegin, kCommit, kAbort };

  Kind kind;
  OpenTransaction transaction;
  int64_t offset;  // of the batch or marker
};

class ProducerState {
 public:
  // A producer outlasts this much silence even when its records carry old timestamps.
  static constexpr int64_t kRetryWindowMs = 600'000;

  // Without a budget the number of producers is unbounded.
  explicit ProducerState(std::shared_ptr<ProducerBudget> budget = nullptr)
      : budget_(std::move(budget)), guards_(budget_.get()) {}
  ~ProducerState();
  ProducerState(const ProducerState&) = delete;
  ProducerState& operator=(const ProducerState&) = delete;

  // Judges a client's batch. An unknown producer may begin with any sequence, because its state may
  // have expired, except in a transaction of version 2 and behind its own refused batch. Only a
  // batch with a valid `guard` opens a transaction.
  ProducerVerdict Check(const RecordBatchView& header,
                        TransactionVersion version = TransactionVersion::k1,
                        VerificationGuard guard = VerificationGuard::kNone) const;
  ProducerVerdict CheckMarker(const TransactionMarker& marker) const;
  // For a batch whose verdict needs verification.
  VerificationGuard IssueGuard(const RecordBatchView& header, int64_t now_ms);
  // For a client's batch that the disk has refused, and that the client will send again.
  void AwaitRetry(const RecordBatchView& header, int64_t now_ms);

  // Applies a batch that has its offsets. Does nothing for a batch without a producer id. Of the
  // control batches, only a marker that compaction has emptied has an effect here.
  void Stage(const RecordBatchView& header, int64_t now_ms);
  // RollBack does not bring back the guards that the marker withdraws.
  void StageMarker(const RecordBatchView& header, const TransactionMarker& marker, int64_t now_ms);
  // In the order of their offsets. A marker of a producer without an open transaction is no step.
  absl::Span<const TransactionStep> staged_steps() const { return steps_; }
  // Keeps the staged batches. Beyond the budget, forgets the producers that wrote longest ago.
  void Commit();
  void RollBack();

  // --- Precondition of the calls below: no batch is staged.

  // Forgets the producers whose last timestamp is `expiration_ms` old, unless they have an open
  // transaction or were seen within the retry window (or `expiration_ms`, if that is shorter).
  // Forgets old guards too.
  void Expire(int64_t now_ms, int64_t expiration_ms);
  void Reset(ProducerMap producers, int64_t now_ms);
  const ProducerMap& producers() const { return producers_; }
  std::set<OpenTransaction> OpenTransactionSet() const;
  // Adds the memory that the next batch of the last producer touches.
  void AddToWorkingSet(WorkingSet::Recorder& set) const;
  // Ends the process, in every build, if the state cannot be that of a log with this end.
  void CheckInvariants(int64_t log_end_offset) const;

 private:
  struct Undo {
    int64_t producer_id;
    bool was_unknown;
    Producer before;
  };

  bool WasStagedLast(int64_t producer_id) const {
    return last_staged_ != nullptr && last_staged_id_ == producer_id;
  }
  const Producer* Find(int64_t producer_id) const;
  // The producer of `header`, which RollBack will restore.
  Producer& StageProducer(const RecordBatchView& header, int64_t now_ms);
  ProducerVerdict CheckUnknown(const RecordBatchView& header) const;
  // The rules for a batch that would be the first of its transaction here. `known` may be null.
  ProducerVerdict CheckOpening(const RecordBatchView& header, const Producer* known,
                               TransactionVersion version, VerificationGuard guard) const;
  void SetOpenCount(int64_t count);
  void FitBudget();
  void ReportCount();
  void ForgetOldest(int64_t count);

  const std::shared_ptr<ProducerBudget> budget_;
  int64_t reported_count_ = 0;
  int64_t open_count_ = 0;  // of transactions, without the staged steps
  ProducerMap producers_;
  // Saves the table's cache misses, which no working set can list. Null after any removal.
  Producer* last_staged_ = nullptr;
  int64_t last_staged_id_ = 0;
  VerificationGuards guards_;
  std::vector<Undo> undo_;
  std::vector<TransactionStep> steps_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_H_
