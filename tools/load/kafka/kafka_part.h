// A part of a run that speaks Kafka's protocol: its set-up, its threads' loads, and the checks at
// the end.
//
// Threads: the conductor's; MakeLoad's results belong to their workers.
#ifndef GYRE_TOOLS_LOAD_KAFKA_KAFKA_PART_H_
#define GYRE_TOOLS_LOAD_KAFKA_KAFKA_PART_H_

#include <atomic>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/load/kafka/client.h"
#include "tools/load/workload.h"

namespace gyre::load {

class KafkaLoad;
class TransactionLoad;

class KafkaPart {
 public:
  // Finds the brokers, agrees on versions, finds or creates the topic, and gets the offsets and
  // producer ids that the workload needs. An error's message is one line.
  static absl::StatusOr<std::unique_ptr<KafkaPart>> Prepare(Part& part,
                                                            const std::atomic<bool>& interrupted);

  std::unique_ptr<ThreadLoad> MakeLoad(int32_t thread);

  // Reads the produced records back, unless the run was interrupted, and settles the checks.
  // Precondition: every worker has ended and was collected.
  void Settle(const std::atomic<bool>& interrupted, PartResult* result);

 private:
  explicit KafkaPart(Part& part) : part_(part) {}

  void ReadBack(const std::atomic<bool>& interrupted, PartResult* result);
  // Adds the counts that need no knowledge of the producers.
  void SettleReaders(PartResult* result);
  // Compares the records that were read with the records that were sent.
  void SettleStreams(PartResult* result);
  // Compares the results that were read with the inputs whose offsets were committed.
  void SettleResults(PartResult* result);
  void SettleGroup(const std::atomic<bool>& interrupted, PartResult* result);
  // Adds the notes that may explain a bad result.
  void NoteCauses(PartResult* result) const;

  Part& part_;
  KafkaShared shared_;
  // Owned by the workers, which outlive Settle.
  std::vector<KafkaLoad*> loads_;
  std::vector<TransactionLoad*> transaction_loads_;
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_KAFKA_PART_H_
