// The idempotent producers of one partition. The log's writer checks and stages each batch of a
// run, so that the next batch is judged by the batches before it. After the write, the writer
// commits the run or rolls it back. Once warm, only a new producer or a refusal allocates.
//
// Threads: one at a time.
// Owns: its producers, and a share of the budget.
#ifndef GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_H_
#define GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_H_

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "engine/record/record_batch.h"
#include "engine/storage/producers/producer.h"
#include "engine/storage/producers/producer_budget.h"

namespace gyre {

// By producer id. Nodes, because the empty slots of a flat map would double the memory.
using ProducerMap = absl::node_hash_map<int64_t, Producer>;

class ProducerState {
 public:
  // A producer outlasts this much silence even when its records carry old timestamps.
  static constexpr int64_t kRetryWindowMs = 600'000;

  // Without a budget the number of producers is unbounded.
  explicit ProducerState(std::shared_ptr<ProducerBudget> budget = nullptr)
      : budget_(std::move(budget)) {}
  ~ProducerState();
  ProducerState(const ProducerState&) = delete;
  ProducerState& operator=(const ProducerState&) = delete;

  // An unknown producer may begin with any sequence, because its state may have expired.
  ProducerVerdict Check(const RecordBatchView& header) const;
  // Applies a batch that has its offsets. Does nothing for a batch without a producer id.
  void Stage(const RecordBatchView& header, int64_t now_ms);
  // Keeps the staged batches. Beyond the budget, forgets the producers that wrote longest ago.
  void Commit();
  void RollBack();

  // --- Precondition of the calls below: no batch is staged.

  // Forgets the producers whose last timestamp is `expiration_ms` old, unless they have an open
  // transaction or were seen within the retry window (or `expiration_ms`, if that is shorter).
  void Expire(int64_t now_ms, int64_t expiration_ms);
  void Reset(ProducerMap producers, int64_t now_ms);
  const ProducerMap& producers() const { return producers_; }
  // Ends the process, in every build, if the state cannot be that of a log with this end.
  void CheckInvariants(int64_t log_end_offset) const;

 private:
  struct Undo {
    int64_t producer_id;
    bool was_unknown;
    Producer before;
  };

  void FitBudget();
  void ReportCount();
  void ForgetOldest(int64_t count);

  const std::shared_ptr<ProducerBudget> budget_;
  int64_t reported_count_ = 0;
  ProducerMap producers_;
  std::vector<Undo> undo_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PRODUCERS_PRODUCER_STATE_H_
