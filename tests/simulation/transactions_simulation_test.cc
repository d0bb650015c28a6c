// Transactions on gyred's assembly, with the faults of the network and of the machine, and with a
// crash at each write of a commit and of an abort.
//
// Checked: no reader sees a write whose commit nobody asked for; no committed write is lost or
// doubled; records and offsets of a transaction show together or not at all; every transaction
// ends. And the check of the checks: planted aborted reads, lost writes, duplicates and torn
// transactions are found.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "engine/broker/transactions/transaction_table.h"
#include "gtest/gtest.h"
#include "tests/sanitized.h"
#include "tests/simulation/sim_cluster.h"
#include "tests/simulation/sim_repeat.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/transactions/run.h"

namespace gyre::sim {
namespace {

using Flaw = ProducerPlan::Flaw;

constexpr int32_t kTimeoutMs = 250;
// By then the record of a completed transaction is on the disk.
constexpr int64_t kCompletionDelayMs = 2 * TransactionTable::kMaxCompletionDelayMs;

// No periodic work writes to the disk or keeps the clock from jumping.
void Quiet(BrokerAssemblyOptions& options) {
  options.broker.config.cleaner = {.initial_delay_ms = 300'000, .compacts = false};
}

// --- Drawn faults.

struct Troubles {
  int machine_fault_count = 4;
  uint64_t mishap_one_in = 6;
};

void RunTransactions(uint64_t seed, const Troubles& troubles, Outcome& total) {
  TransactionsRun run(seed, Hurry, total);
  Random& random = run.cluster.random;
  const auto add = [&](const char* id, TransactionVersion version, int count, int64_t after_ms) {
    run.AddProducer({id, version, count, kTimeoutMs, after_ms, troubles.mishap_one_in});
  };
  const auto draw_version = [&] {
    return random.OneIn(2) ? TransactionVersion::k1 : TransactionVersion::k2;
  };
  add("one", TransactionVersion::k1, 6, 0);
  add("two", TransactionVersion::k2, 8, 0);
  // Two producers with one id fence each other.
  add("shared", draw_version(), 4, 0);
  add("shared", draw_version(), 2, random.Between(0, 200));
  run.AddLiveReaders();
  for (int i = 0; i < troubles.machine_fault_count; ++i)
    InjectFault(run.cluster, run.machine, total);
  ASSERT_TRUE(run.AwaitProducers());
  run.machine.broker.Crash(DrawPowerLoss(random));
  ASSERT_EQ(run.machine.broker.Start(), absl::OkStatus());
  run.Audit();
  EXPECT_EQ(run.history.AnomaliesText(), "");
  total["visible transactions"] += run.history.visible_count();
}

TEST(TransactionsSimulationTest, TransactionsStayAtomicAndDurableThroughEveryFault) {
  Outcome total = RunSeeds(RunTransactions, 0, 12, {});
  if (std::getenv("SIMULATION_SEED") != nullptr) return;
  for (const char* name :
       {"commits in version 1", "commits in version 2", "aborts in version 1",
        "aborts in version 2", "lost requests", "late Produces", "late EndTxns", "abandoned writes",
        "stalls", "fenced requests", "crashes", "visible transactions"}) {
    EXPECT_GT(total[name], 0) << name;
  }
}

TEST(TransactionsSimulationTest, TheSameSeedIsTheSameRun) {
  ExpectTheSameInAnotherProcess(RunSeeds(RunTransactions, 3, testing::kSanitized ? 1 : 8, {}));
}

// --- Planted faults.

class PlantedFaultTest : public ::testing::Test {
 protected:
  static ProducerPlan Plan(bool commits, Flaw flaw = Flaw::kNone) {
    return {.transactional_id = "id", .timeout_ms = kTimeoutMs, .commits = commits, .flaw = flaw};
  }

  Outcome total_;
};

TEST_F(PlantedFaultTest, ReaderThatIgnoresTheAbortedTransactionsMakesAnAbortedRead) {
  TransactionsRun run(1, Quiet, total_);
  run.AddLiveReaders(/*skip_aborted=*/false);
  run.AddProducer(Plan(/*commits=*/false));
  run.Audit();
  EXPECT_TRUE(run.history.anomalies().contains(Anomaly::kAbortedRead));
}

TEST_F(PlantedFaultTest, SyncThatLiesMakesALostWrite) {
  const auto configure = [](BrokerAssemblyOptions& options) {
    Quiet(options);
    options.broker.wal.is_enabled = false;
  };
  TransactionsRun run(1, configure, total_);
  TransactionalProducer& producer = run.AddProducer(Plan(/*commits=*/true));
  ASSERT_TRUE(run.AwaitProducers() && run.AwaitEndOfTransactions());
  run.machine.disk.SetSyncDisabled(true);
  producer.AddTransaction();
  ASSERT_TRUE(run.AwaitProducers());
  run.machine.broker.Crash(PowerLossMode::kDropUnsynced);
  ASSERT_EQ(run.machine.broker.Start(), absl::OkStatus());
  run.AddLiveReaders();
  run.Audit();
  EXPECT_TRUE(run.history.anomalies().contains(Anomaly::kLostWrite));
}

TEST_F(PlantedFaultTest, RecordAtASecondOffsetMakesADuplicate) {
  History history;
  const size_t number = history.Begin("id");
  const std::string key = history.AddWrite(number, 0);
  history.OnCommitAsked(number);
  history.OnRecordRead(View::kLive, 0, 7, key);
  history.OnRecordRead(View::kLive, 0, 7, key);
  EXPECT_EQ(history.AnomaliesText(), "");
  history.OnRecordRead(View::kLive, 0, 8, key);
  EXPECT_TRUE(history.anomalies().contains(Anomaly::kDuplicate));
}

TEST_F(PlantedFaultTest, ProducerThatForgetsItsOffsetsMakesATornTransaction) {
  TransactionsRun run(1, Quiet, total_);
  run.AddLiveReaders();
  run.AddProducer(Plan(/*commits=*/true, Flaw::kForgetsItsOffsets));
  run.Audit();
  EXPECT_TRUE(run.history.anomalies().contains(Anomaly::kTornTransaction));
}

// KIP-890 describes this fault of version 1. Version 2 ends it with an epoch for each transaction.
TEST_F(PlantedFaultTest, LateEndTxnInAnUnchangedEpochMakesATornTransaction) {
  bool is_torn = false;
  for (uint64_t seed = 0; seed < 50 && !is_torn && !HasFailure(); ++seed) {
    TransactionsRun run(seed, Quiet, total_);
    run.AddLiveReaders();
    run.AddProducer({.transactional_id = "id",
                     .version = TransactionVersion::k1,
                     .transaction_count = 12,
                     .timeout_ms = kTimeoutMs,
                     .mishap_one_in = 4,
                     .flaw = Flaw::kKeepsItsEpoch});
    run.Audit();
    is_torn = run.history.anomalies().contains(Anomaly::kTornTransaction);
  }
  EXPECT_TRUE(is_torn);
}

// --- A crash at each write.

class TransactionCrashTest
    : public ::testing::TestWithParam<std::tuple<TransactionVersion, bool, PowerLossMode>> {
 protected:
  // Crashes the broker at the `nth` change of its disk in a producer's second transaction. Runs
  // differ in nothing else before the crash. False: the transaction has ended with fewer changes.
  bool CrashAt(uint64_t seed, uint64_t nth) {
    const auto [version, commits, mode] = GetParam();
    TransactionsRun run(seed, Quiet, total_);
    TransactionalProducer& producer = run.AddProducer({.transactional_id = "id",
                                                       .version = version,
                                                       .timeout_ms = kTimeoutMs,
                                                       .commits = commits});
    if (!run.AwaitProducers() || !run.AwaitEndOfTransactions()) return false;

    Machine& machine = run.machine;
    machine.disk.PowerOffAt(nth);
    run.AddLiveReaders();
    producer.AddTransaction();
    const EndWaiter* waiter = nullptr;
    EXPECT_TRUE(run.cluster.Await([&] {
      if (producer.done() && waiter == nullptr) waiter = &machine.Add<EndWaiter>(run.cluster.clock);
      return machine.disk.powered_off() || (waiter != nullptr && waiter->done());
    }));
    const int64_t end_ms = run.cluster.clock.NowMs() + kCompletionDelayMs;
    EXPECT_TRUE(run.cluster.Await(
        [&] { return machine.disk.powered_off() || run.cluster.clock.NowMs() >= end_ms; }));
    const bool was_cut_short = machine.disk.powered_off();
    machine.broker.Crash(mode);
    // The producer repeats its request, or has died too and leaves everything to the coordinator.
    const bool has_died = (nth + static_cast<uint64_t>(mode)) % 2 == 0;
    if (has_died) producer.Vanish();
    EXPECT_EQ(machine.broker.Start(), absl::OkStatus());
    run.Audit();
    EXPECT_EQ(run.history.AnomaliesText(), "");
    if (has_died) ++total_[run.history.visible_count() == 2 ? "completed" : "aborted"];
    return was_cut_short;
  }

  Outcome total_;
};

TEST_P(TransactionCrashTest, TransactionEndsWholeOrNotAtAll) {
  const auto [version, commits, mode] = GetParam();
  // The seed decides whether the broker has a write-ahead log, and how it writes.
  const int first_seed = static_cast<int>(mode) * 4 + static_cast<int>(version) * 2 + commits;
  ForEachSeed(static_cast<uint64_t>(first_seed), 1, [this](uint64_t seed) {
    uint64_t nth = 1;
    for (; !HasFailure(); nth += testing::kSampleDivisor) {
      SCOPED_TRACE(absl::StrCat("crash at change ", nth));
      if (!CrashAt(seed, nth)) break;
    }
    // Two records and an offset, three markers, and Ongoing, Prepare and Complete.
    EXPECT_GT(nth, 9u);
  });
  if (testing::kSampleDivisor > 1) return;
  EXPECT_GT(total_["aborted"], 0);
  EXPECT_EQ(total_["completed"] > 0, commits);
}

INSTANTIATE_TEST_SUITE_P(CommitsAndAborts, TransactionCrashTest,
                         ::testing::Combine(::testing::Values(TransactionVersion::k1,
                                                              TransactionVersion::k2),
                                            ::testing::Bool(),
                                            ::testing::Values(PowerLossMode::kKeepEverything,
                                                              PowerLossMode::kDropUnsynced)));

}  // namespace
}  // namespace gyre::sim
