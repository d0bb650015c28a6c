// Clients that read what transactions have committed, and tell the history.
//
// Threads: one.  Borrows: network, clock and history.
#ifndef GYRE_TESTS_SIMULATION_TRANSACTIONS_READERS_H_
#define GYRE_TESTS_SIMULATION_TRANSACTIONS_READERS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/clock.h"
#include "proto/fetch.h"
#include "tests/simulation/transactions/history.h"
#include "tests/simulation/transactions/workload.h"

namespace gyre::sim {

// Reads again and again, until a read that began after Finish has found everything.
class Reader : public RestingWorker {
 public:
  Reader(SimClient client, const Clock& clock, History& history, View view)
      : RestingWorker(std::move(client), clock), history_(history), view_(view) {}

  bool done() const override { return is_done_; }
  // Precondition: every transaction has ended, so an unstable answer shows a hanging transaction.
  void Finish() { is_finishing_ = true; }

 protected:
  History& history_;
  const View view_;
  bool is_finishing_ = false;
  bool is_last_read_ = false;  // The present request began after Finish.
  bool is_done_ = false;
};

// Fetches one partition with read_committed, and leaves out aborted records as Kafka's consumer
// does.
class RecordsReader final : public Reader {
 public:
  // A reader that does not skip aborted records is a planted fault.
  RecordsReader(SimClient client, const Clock& clock, History& history, View view,
                int32_t partition, bool skips_aborted)
      : Reader(std::move(client), clock, history, view),
        partition_(partition),
        skips_aborted_(skips_aborted) {}

  // A new leader may show a lower stable offset until its followers have fetched.
  void ExpectLeaderChanges() { expects_leader_changes_ = true; }

 private:
  void Ask() override;
  void OnAnswer() override;
  void ReadBatches(absl::string_view bytes,
                   std::vector<proto::FetchResponse::AbortedTransaction> aborted);

  const int32_t partition_;
  const bool skips_aborted_;
  bool expects_leader_changes_ = false;
  int64_t next_offset_ = 0;
  int64_t stable_offset_ = 0;
};

// Fetches the stable offsets of the transactions' groups.
class OffsetsReader final : public Reader {
 public:
  using Reader::Reader;

 private:
  struct Asked {
    size_t number;
    std::string group;
    bool must_have_offset;
  };

  void Ask() override;
  void OnAnswer() override;

  std::vector<Asked> asked_;
};

// Done once the coordinator lists no transaction that is open or ending.
class EndWaiter final : public RestingWorker {
 public:
  using RestingWorker::RestingWorker;

  bool done() const override { return is_done_; }

 private:
  void Ask() override;
  void OnAnswer() override;

  bool is_done_ = false;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_TRANSACTIONS_READERS_H_
