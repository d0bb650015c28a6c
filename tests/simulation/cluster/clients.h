// Producers and consumers of one partition, which report to the partition's ledger. Each works
// until Finish, and needs a RoutedClient.
//
// Threads: one.  Borrows: network, clock, ledger and counts.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_CLIENTS_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_CLIENTS_H_

#include <cstdint>
#include <string>
#include <utility>

#include "engine/base/clock.h"
#include "engine/base/random.h"
#include "engine/record/record_batch.h"
#include "tests/simulation/cluster/ledger.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_workload.h"

namespace gyre::sim {

class PartitionClient : public SimWorker {
 public:
  PartitionClient(SimClient client, uint64_t seed, const Clock& clock, Ledger& ledger,
                  Outcome& total)
      : SimWorker(std::move(client)),
        random_(seed),
        clock_(clock),
        ledger_(ledger),
        total_(total) {}

  bool done() const override { return is_done_; }
  void Finish() { is_finishing_ = true; }

 protected:
  void AskToProduce(const std::string& batch, int16_t acks);
  std::string DrawBatch(int64_t producer_id, int32_t base_sequence);

  Random random_;
  const Clock& clock_;
  Ledger& ledger_;
  Outcome& total_;
  bool is_finishing_ = false;
  bool is_done_ = false;
};

// Writes with acks=all and a producer id, and repeats each batch until it is acknowledged. Done
// when a batch that was made after Finish is acknowledged.
class IdempotentProducer final : public PartitionClient {
 public:
  using PartitionClient::PartitionClient;

 private:
  void Ask() override;
  void OnAnswer() override;

  int64_t producer_id_ = kNoProducerId;
  int32_t sequence_ = 0;
  std::string batch_;  // empty: none is under way
  bool is_last_batch_ = false;
};

// Writes with acks=1, which promises nothing. Its records give a deposed leader a tail to truncate.
class CarelessProducer final : public PartitionClient {
 public:
  using PartitionClient::PartitionClient;

 private:
  void Ask() override;
  void OnAnswer() override {}
};

// Reads the partition, and now and then asks for the latest offset, which must never fall. Done
// when it has read up to the ledger's end after Finish.
class PartitionConsumer final : public PartitionClient {
 public:
  using PartitionClient::PartitionClient;

 private:
  enum class Request : uint8_t { kFetch, kEarliestOffset, kLatestOffset };

  void Ask() override;
  void OnAnswer() override;
  void OnFetched();
  void OnOffsetListed();

  Request request_ = Request::kFetch;
  int64_t next_offset_ = 0;
  int64_t high_watermark_ = 0;  // the highest that any broker has shown this consumer
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_CLIENTS_H_
