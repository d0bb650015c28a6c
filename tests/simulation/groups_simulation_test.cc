// A share group and a streams group on gyred's assembly, under the faults of the network and of the
// machine, with consumers that oversleep and vanish. cluster_simulation_test runs the same clients.
//
// Checked: each record is accepted or gets its dead letter; no record is delivered after an
// answered acknowledgement; no two members hold a record or run a task at once; each task runs in
// the end. And the check of the checks: a disk that answers before a write is durable brings
// records back.
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "engine/broker/config/config_resource.h"
#include "gtest/gtest.h"
#include "proto/incremental_alter_configs.h"
#include "tests/sanitized.h"
#include "tests/simulation/groups/groups_workload.h"
#include "tests/simulation/groups/share_clients.h"
#include "tests/simulation/sim_cluster.h"
#include "tests/simulation/sim_repeat.h"
#include "tests/simulation/sim_seeds.h"

namespace gyre::sim {
namespace {

class ShareGroupConfigurer final : public SimWorker {
 public:
  using SimWorker::SimWorker;

  bool done() const override { return is_done_; }

 private:
  void Ask() override {
    const GroupsWorkload::Configs configs = GroupsWorkload::ShareGroupConfigs();
    proto::IncrementalAlterConfigsRequest request;
    request.resources.push_back({static_cast<int8_t>(ConfigResourceType::kGroup), kShareGroup});
    for (const auto& [name, value] : configs)
      request.resources[0].configs.push_back({name, 0, value});
    client().Ask(request, 1);
  }
  void OnAnswer() override {
    const auto answer = AnswerOf<proto::IncrementalAlterConfigsResponse>(client(), 1);
    EXPECT_EQ(answer.responses.at(0).error_code, ErrorCode::kNone);
    is_done_ = true;
  }

  bool is_done_ = false;
};

class GroupsRun {
 public:
  GroupsRun(uint64_t seed, bool has_honest_disk, Outcome& total)
      : cluster(seed),
        machine(cluster, 1,
                [has_honest_disk](BrokerAssemblyOptions& options) {
                  Hurry(options);
                  GroupsWorkload::Configure(options.broker.config);
                  options.checkpoint_interval_ms = options.upkeep_interval_ms = 300;
                  options.broker.config.cleaner.backoff_ms = 200;
                  // On a disk that lies, these two would also lose data from before the lies.
                  options.broker.wal.is_enabled &= has_honest_disk;
                  options.broker.config.cleaner.compacts = has_honest_disk;
                }),
        workload(Prepare(total), machine.address, [this](std::unique_ptr<SimWorker> worker) {
          machine.Schedule(std::move(worker));
        }) {}

  void Settle() {
    workload.Calm();
    for (int i = 0; i < 300 && !workload.Unfinished().empty(); ++i) cluster.PassMs(30);
    EXPECT_EQ(workload.Unfinished(), "");
  }
  // A crash at a drawn time hardly ever falls between an early answer and its sync. Here the disk
  // stands still for a while, and then the power fails.
  void LosePowerWithStalledDisk() {
    workload.Produce(12);
    ASSERT_TRUE(cluster.Await([this] { return workload.HasProduced(); }));
    cluster.scheduler.SetPaused(machine.address.host, "log-io", true);
    cluster.PassMs(30);
    CrashAndSettle(PowerLossMode::kDropUnsynced);
  }
  // The new records are delivered after any that the crash has brought back.
  void CrashAndSettle(PowerLossMode mode) {
    machine.broker.Crash(mode);
    ASSERT_EQ(machine.broker.Start(), absl::OkStatus());
    workload.Produce(2);
    Settle();
  }

  Cluster cluster;
  Machine machine;
  GroupsWorkload workload;

 private:
  GroupsWorld Prepare(Outcome& total) {
    cluster.scheduler.CheckOnlyAfterWork();
    EXPECT_EQ(machine.broker.Start(), absl::OkStatus());
    for (const GroupsWorkload::Topic& topic : GroupsWorkload::Topics()) {
      machine.Add<TopicCreator>(topic.name, topic.partition_count, topic.configs);
    }
    machine.Add<ShareGroupConfigurer>();
    EXPECT_TRUE(cluster.Await([this] { return machine.done(); }));
    // A single node is never deposed.
    return {cluster, total, [host = machine.address.host](absl::string_view /*topic*/) {
              return std::map<Host, int32_t>{{host, 0}};
            }};
  }
};

void RunGroups(uint64_t seed, const int& fault_count, Outcome& total) {
  GroupsRun run(seed, /*has_honest_disk=*/true, total);
  for (int i = 0; i < fault_count; ++i) {
    run.workload.Produce(12);
    run.cluster.PassMs(run.cluster.random.Between(0, 300));
    InjectFault(run.cluster, run.machine, total);
  }
  run.Settle();
  run.LosePowerWithStalledDisk();
  run.CrashAndSettle(DrawPowerLoss(run.cluster.random));
  EXPECT_EQ(run.workload.anomalies(), "");
  total["steps"] += static_cast<int64_t>(run.cluster.scheduler.steps());
}

TEST(GroupsSimulationTest, RecordsAndTasksHaveOneHolderAndAreNeverLost) {
  Outcome total = RunSeeds(RunGroups, 0, 8, 3);
  if (testing::kSanitized || std::getenv("SIMULATION_SEED") != nullptr) return;
  for (const char* name :
       {"answered acknowledgements", "refused acknowledgements", "later deliveries", "dead letters",
        "closed share sessions", "sleeping consumers", "vanished consumers", "crashes",
        "leaving streams members", "vanished streams members"}) {
    EXPECT_GT(total[name], 0) << name;
  }
}

TEST(GroupsSimulationTest, TheSameSeedIsTheSameRun) {
  ExpectTheSameInAnotherProcess(RunSeeds(RunGroups, 7, testing::kSanitized ? 1 : 4, 3));
}

TEST(GroupsSimulationTest, SyncThatLiesDeliversAcknowledgedRecordsAgain) {
  Outcome total;
  GroupsRun run(1, /*has_honest_disk=*/false, total);
  run.workload.Produce(2);
  run.Settle();
  run.workload.Produce(30);
  ASSERT_TRUE(run.cluster.Await([&] { return run.workload.HasProduced(); }));
  run.machine.disk.SetSyncDisabled(true);
  run.Settle();
  EXPECT_EQ(run.workload.anomalies(), "");
  run.machine.broker.Crash(PowerLossMode::kDropUnsynced);
  ASSERT_EQ(run.machine.broker.Start(), absl::OkStatus());
  run.cluster.PassMs(2 * kShareLockMs);
  EXPECT_TRUE(absl::StrContains(run.workload.anomalies(), ShareHistory::kRedelivered));
}

TEST(GroupsSimulationTest, SecondHolderIsAnAnomalyOnlyIfTheFirstSessionHasLasted) {
  ShareHistory history;
  history.OnDelivered("a", 7, {.asked_step = 1, .answered_step = 2}, kShareLockMs);
  history.OnDelivered("b", 7, {.asked_step = 3, .answered_step = 4}, kShareLockMs);
  EXPECT_EQ(history.anomalies(), "");
  history.OnSessionAsked("a");
  history.OnSessionConfirmed("a");
  EXPECT_TRUE(absl::StrContains(history.anomalies(), ShareHistory::kHeldTwice));
}

}  // namespace
}  // namespace gyre::sim
