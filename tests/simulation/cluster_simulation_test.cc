// Three or four of gyred's assemblies and a scripted quorum, under cuts, pauses, slow disks, kills,
// power losses, restarts, controller fail-overs and reassignments.
//
// Checked: no record that was acknowledged or read is lost, doubled or reordered; the latest offset
// never falls; commits and transactions survive the moves of their coordinators; no broker sends
// what a controller must reject; the cluster heals; replicas end equal byte for byte. And the check
// of the checks: followers that report records before the disk has them lose some.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "absl/strings/match.h"
#include "gtest/gtest-spi.h"
#include "gtest/gtest.h"
#include "tests/sanitized.h"
#include "tests/simulation/cluster/cluster_run.h"
#include "tests/simulation/sim_repeat.h"
#include "tests/simulation/sim_seeds.h"

namespace gyre::sim {
namespace {

// A seed takes forty times as long under a sanitizer.
constexpr uint64_t kClusterSeedCount = testing::kSanitized ? 2 : 40;

bool RunsTheWholeSample() {
  return !testing::kSanitized && std::getenv("SIMULATION_SEED") == nullptr &&
         std::getenv("SIMULATION_SEEDS") == nullptr;
}

TEST(ClusterSimulationTest, CommittedRecordsSurviveEveryFault) {
  Outcome total = RunSeeds(RunCluster, 0, kClusterSeedCount, {});
  if (!RunsTheWholeSample()) return;
  for (const ClusterFault fault : AllClusterFaults()) {
    EXPECT_GT(total[std::string(ClusterFaultName(fault))], 0) << ClusterFaultName(fault);
  }
  for (const char* name :
       {"acknowledged batches", "read batches", "fetched commits", "visible transactions",
        "ISR shrinks", "ISR expansions", "refused ISR changes", "elections from the ISR",
        "elections from the ELR", "elections of the last known leader", "removed replicas",
        "controlled shutdowns", "clean registrations", "unclean registrations", "offered snapshots",
        "diverged observers"}) {
    EXPECT_GT(total[name], 0) << name;
  }
}

// groups_simulation_test.cc lists the checks.
TEST(ClusterSimulationTest, ShareAndStreamsGroupsSurviveEveryFault) {
  Outcome total =
      RunSeeds(RunCluster, 0, testing::kSanitized ? 1 : 6, {.has_share_and_streams_groups = true});
  if (!RunsTheWholeSample()) return;
  for (const char* name : {"answered acknowledgements", "later deliveries", "dead letters",
                           "assigned active tasks", "elections from the ISR"}) {
    EXPECT_GT(total[name], 0) << name;
  }
}

TEST(ClusterSimulationTest, TheSameSeedIsTheSameRun) {
  if (!RunsTheWholeSample()) GTEST_SKIP() << "only the whole sample checks the simulation itself";
  ExpectTheSameInAnotherProcess(RunSeeds(RunCluster, 0, 4, {.has_share_and_streams_groups = true}));
}

TEST(ClusterSimulationTest, FollowersThatReportFromMemoryLoseRecordsWhenAllPowerFails) {
  if (!RunsTheWholeSample()) GTEST_SKIP() << "only the whole sample checks the simulation itself";
  // A run ends at its first failure, which may be another sign of the loss, such as a fallen
  // offset.
  std::string messages;
  for (uint64_t seed = 0; seed < 30; ++seed) {
    ::testing::TestPartResultArray failures;
    const ::testing::ScopedFakeTestPartResultReporter reporter(&failures);
    Outcome total;
    RunCluster(seed,
               {.faults = {ClusterFault::kPowerLossEverywhere},
                .fault_count = 2,
                .ack = ReplicaAck::kMemory,
                .has_failed = [&failures] { return failures.size() > 0; }},
               total);
    for (int i = 0; i < failures.size(); ++i) messages += failures.GetTestPartResult(i).message();
    if (absl::StrContains(messages, "a committed batch is lost")) return;
  }
  FAIL() << "no run has lost a batch\n" << messages;
}

}  // namespace
}  // namespace gyre::sim
