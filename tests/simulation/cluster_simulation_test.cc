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
#include "tests/simulation/sim_seeds.h"

namespace gyre::sim {
namespace {

bool RunsTheWholeSample() {
  return testing::kSampleDivisor == 1 && std::getenv("SIMULATION_SEED") == nullptr &&
         std::getenv("SIMULATION_SEEDS") == nullptr;
}

TEST(ClusterSimulationTest, CommittedRecordsSurviveEveryFault) {
  Outcome total = RunSeeds(RunCluster, 0, 40, {});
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

TEST(ClusterSimulationTest, TheSameSeedIsTheSameRun) {
  Outcome first;
  Outcome second;
  RunCluster(3, {.fault_count = 3}, first);
  RunCluster(3, {.fault_count = 3}, second);
  EXPECT_EQ(first, second);
}

TEST(ClusterSimulationTest, FollowersThatReportFromMemoryLoseRecordsWhenAllPowerFails) {
  ::testing::TestPartResultArray failures;
  const ClusterPlan plan = {.faults = {ClusterFault::kPowerLossEverywhere},
                            .fault_count = 2,
                            .ack = ReplicaAck::kMemory,
                            .has_failed = [&failures] { return failures.size() > 0; }};
  for (uint64_t seed = 0; seed < 30 && !plan.has_failed(); ++seed) {
    const ::testing::ScopedFakeTestPartResultReporter reporter(&failures);
    Outcome total;
    RunCluster(seed, plan, total);
  }
  std::string messages;
  for (int i = 0; i < failures.size(); ++i) messages += failures.GetTestPartResult(i).message();
  EXPECT_TRUE(absl::StrContains(messages, "a committed batch is lost")) << messages;
}

}  // namespace
}  // namespace gyre::sim
