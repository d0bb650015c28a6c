// gyred's assembly with a group, a compacted topic, a topic with retention, and periodic
// checkpoints, on machines that crash, stop, pause and are cut off.
//
// Checked: no acknowledged commit is lost; no acknowledged record is lost unless the cleaner had
// the right to remove it; the group, compaction, retention and the checkpoints really ran; one
// machine's death disturbs no other. And the check of the checks: with a disk whose sync is a lie,
// they fail.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "gtest/gtest-spi.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_broker.h"
#include "tests/simulation/sim_cluster.h"
#include "tests/simulation/sim_repeat.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_workload.h"

namespace gyre::sim {
namespace {

constexpr char kCompacted[] = "compacted";
constexpr char kRetained[] = "retained";
constexpr int64_t kRetentionBytes = 1500;
constexpr size_t kRecordCount = 40;
constexpr int64_t kLastCommit = 20;

// A machine with this test's topics and clients.
class Node : public Machine {
 public:
  using Machine::Machine;

  // Starts the broker and creates the topics.
  void Start() {
    ASSERT_EQ(broker.Start(), absl::OkStatus());
    using Configs = std::map<std::string, std::string>;
    Add<TopicCreator>(kCompacted, 2, Configs{{"cleanup.policy", "compact"}});
    Add<TopicCreator>(kRetained, 1, Configs{{"retention.bytes", absl::StrCat(kRetentionBytes)}});
    ASSERT_TRUE(cluster().Await([this] { return done(); }));
  }
  void AddProducers() {
    for (const char* topic : {kCompacted, kRetained}) {
      producers_[topic] =
          &Add<KeyedProducer>(cluster().random.Next(), cluster().clock, topic, kRecordCount);
      readers_[topic] = &Add<LogReader>(topic);
    }
  }
  void AddMembers() {
    for (const int32_t partition : {0, 1}) {
      members.push_back(&Add<GroupMember>(kCompacted, partition, kLastCommit));
    }
  }

  // Lets the clients finish, then reads everything back.
  void Verify() {
    ASSERT_TRUE(cluster().Await([this] { return done() || ::testing::Test::HasFailure(); }))
        << "the clients hang";
    for (GroupMember* member : members) member->Rejoin();
    for (const auto& [topic, reader] : readers_) reader->Rewind();
    ASSERT_TRUE(cluster().Await([this] { return done(); })) << "the readers hang";
    for (const GroupMember* member : members) EXPECT_GT(member->fetch_count(), 0);
    if (readers_.empty()) return;
    VerifyCompacted();
    VerifyRetained();
  }
  const LogReader& reader(const char* topic) const { return *readers_.at(topic); }
  std::string Read(const std::string& name) {
    return disk.ReadFile(absl::StrCat(SimBroker::kLogDir, "/", name)).value_or("");
  }

  std::vector<GroupMember*> members;

 private:
  // An acknowledged record is at its offset, unless a later record has its key.
  void VerifyCompacted() const {
    const RecordsByOffset& log = reader(kCompacted).records();
    for (const auto& [offset, record] : producers_.at(kCompacted)->acknowledged()) {
      const auto found = log.lower_bound(offset);
      const bool is_there = found != log.end() && found->first == offset;
      const std::string& key = record.key;
      EXPECT_TRUE(is_there ? found->second == record
                           : std::any_of(found, log.end(),
                                         [&key](const auto& it) { return it.second.key == key; }))
          << "the acknowledged record at offset " << offset << " of the compacted topic is lost";
    }
  }
  // Retention keeps retention.bytes, which the last few records cannot fill.
  void VerifyRetained() const {
    constexpr int64_t kLeastKeptCount = kRetentionBytes / 200;
    const LogReader& log = reader(kRetained);
    EXPECT_GE(std::ssize(log.records()), kLeastKeptCount);
    for (const auto& [offset, record] : producers_.at(kRetained)->acknowledged()) {
      if (offset < log.start_offset()) continue;
      const auto found = log.records().find(offset);
      EXPECT_TRUE(found != log.records().end() && found->second == record)
          << "the acknowledged record at offset " << offset << " of the retained topic is lost";
    }
  }

  std::map<std::string, const KeyedProducer*> producers_;
  std::map<std::string, LogReader*> readers_;
};

struct Faults {
  int count = 5;
};

void RunThroughFaults(uint64_t seed, const Faults& faults, Outcome& total) {
  Cluster cluster(seed);
  Node node(cluster, 1, Hurry);
  node.Start();
  node.AddProducers();
  node.AddMembers();
  for (int i = 0; i < faults.count && !::testing::Test::HasFailure(); ++i)
    InjectFault(cluster, node, total);
  ASSERT_TRUE(cluster.Await([&node] { return node.done() || ::testing::Test::HasFailure(); }));
  node.broker.Crash(PowerLossMode::kDropUnsynced);
  ASSERT_EQ(node.broker.Start(), absl::OkStatus());
  node.Verify();
  total["compacted logs"] += node.reader(kCompacted).records().size() < kRecordCount;
  total["shortened logs"] += node.reader(kRetained).start_offset() > 0;
  total["inline writes"] += node.broker.inline_write_count();
  total["steps"] += static_cast<int64_t>(cluster.scheduler.steps());
  total["checks of the invariants"] += static_cast<int64_t>(node.broker.check_count());
}

TEST(AssemblySimulationTest, AcknowledgedRecordsAndCommitsSurviveEveryFault) {
  Outcome total = RunSeeds(RunThroughFaults, 0, 15, {});
  if (std::getenv("SIMULATION_SEED") != nullptr) return;
  for (const char* name :
       {"pauses", "cuts", "clean stops", "crashes", "crashes in a stop and in a start",
        "compacted logs", "shortened logs", "inline writes", "checks of the invariants"}) {
    EXPECT_GT(total[name], 0) << name;
  }
}

TEST(AssemblySimulationTest, TheSameSeedIsTheSameRun) {
  ExpectTheSameInAnotherProcess(RunSeeds(RunThroughFaults, 3, 1, {}));
}

TEST(AssemblySimulationTest, WithASyncThatLiesCommitsAndRecordsAreFoundLost) {
  ::testing::TestPartResultArray failures;
  {
    const ::testing::ScopedFakeTestPartResultReporter reporter(&failures);
    Cluster cluster(1);
    Node node(cluster, 1, [](BrokerAssemblyOptions& options) {
      Hurry(options);
      // Nothing renames a file, so the broker still starts.
      options.broker.config.topic_defaults.segment_bytes = 1 << 20;
      options.broker.config.topic_defaults.of_flags.clear();
      options.broker.config.cleaner = {};
      options.broker.wal.is_enabled = false;
      options.checkpoint_interval_ms = 60'000;
    });
    node.Start();
    node.AddMembers();
    cluster.PassMs(20);
    node.AddProducers();
    node.disk.SetSyncDisabled(true);
    EXPECT_TRUE(cluster.Await([&node] { return node.done(); }));
    node.broker.Crash(PowerLossMode::kDropUnsynced);
    EXPECT_EQ(node.broker.Start(), absl::OkStatus());
    node.Verify();
  }
  std::string messages;
  for (int i = 0; i < failures.size(); ++i) messages += failures.GetTestPartResult(i).message();
  for (const char* loss : {"commit is lost", "compacted topic is lost", "retained topic is lost"}) {
    EXPECT_TRUE(absl::StrContains(messages, loss)) << loss << " is missing in " << messages;
  }
}

TEST(AssemblySimulationTest, TwoMembersShareAGroupAndFetchTheirCommitsAfterACrash) {
  Cluster cluster(1);
  Node node(cluster, 1, Hurry);
  node.Start();
  node.AddMembers();
  ASSERT_TRUE(cluster.Await([&node] { return node.done(); }));
  EXPECT_TRUE(node.members[0]->has_led_others() || node.members[1]->has_led_others());
  ASSERT_TRUE(cluster.Await([&node] {
    return absl::StrContains(node.Read("cleaner-offset-checkpoint"), "__consumer_offsets 0 ");
  })) << "the commits are not compacted";
  node.broker.Crash(PowerLossMode::kDropUnsynced);
  ASSERT_EQ(node.broker.Start(), absl::OkStatus());
  node.Verify();
}

// Such a request answers from its destructor, so the broker's counters must outlive the journal.
TEST(AssemblySimulationTest, ABrokerIsAbandonedWhileAFindCoordinatorAwaitsTheOffsetsTopic) {
  ForEachSeed(0, 4, [](uint64_t seed) {
    Cluster cluster(seed);
    Node node(cluster, 1, Hurry);
    node.Start();
    node.AddMembers();
    node.disk.PowerOffAt(1);
    ASSERT_TRUE(cluster.Await([&node] { return node.disk.powered_off(); }));
    node.broker.Crash(PowerLossMode::kKeepEverything);
    ASSERT_EQ(node.broker.Start(), absl::OkStatus());
    node.Verify();
  });
}

// Nearly all steps of a wait for a default delay would be idle.
void LetIdleActorsSleep(Cluster& cluster) {
  cluster.scheduler.LetIdleActorsSleep();
  cluster.network.SetWaker([&cluster](Host host) { cluster.scheduler.Wake(host); });
}

TEST(AssemblySimulationTest, TheCleanerCompactsAndDeletesAfterItsDefaultDelays) {
  Cluster cluster(2);
  LetIdleActorsSleep(cluster);
  Node node(cluster, 1, [](BrokerAssemblyOptions& options) {
    options.broker.config.topic_defaults.segment_bytes = 1000;
    options.broker.config.cleaner.dedupe_buffer_bytes = 1 << 16;
  });
  node.Start();
  node.AddProducers();
  node.Verify();
  EXPECT_EQ(node.reader(kCompacted).records().size(), kRecordCount);
  EXPECT_EQ(node.reader(kRetained).start_offset(), 0);
  cluster.PassMs(CleanerConfig().initial_delay_ms + 1000);
  node.Verify();
  EXPECT_LT(node.reader(kCompacted).records().size(), kRecordCount);
  EXPECT_GT(node.reader(kRetained).start_offset(), 0);
}

TEST(AssemblySimulationTest, ARecoveryPointIsWrittenAfterTheDefaultInterval) {
  Cluster cluster(3);
  LetIdleActorsSleep(cluster);
  // The cleaner would write checkpoints too.
  Node node(cluster, 1, [](BrokerAssemblyOptions& options) {
    options.broker.config.cleaner = {.initial_delay_ms = 300'000, .compacts = false};
    options.broker.wal.is_enabled = false;
  });
  node.Start();
  node.AddProducers();
  node.Verify();
  const auto is_written = [&node] {
    return absl::StrContains(node.Read("recovery-point-offset-checkpoint"),
                             absl::StrCat(kRetained, " 0 ", kRecordCount, "\n"));
  };
  EXPECT_FALSE(is_written());
  cluster.PassMs(BrokerAssemblyOptions().checkpoint_interval_ms + 1000);
  EXPECT_TRUE(is_written()) << node.Read("recovery-point-offset-checkpoint");
}

TEST(AssemblySimulationTest, OneMachineDiesWhileAnotherGoesOn) {
  Cluster cluster(4);
  Node dying(cluster, 1, Hurry);
  Node living(cluster, 2, Hurry);
  for (Node* node : {&dying, &living}) node->Start();
  for (Node* node : {&dying, &living}) node->AddProducers();
  SimClient bystander(cluster.network, living.address, kClientsHost);
  ASSERT_TRUE(bystander.Connect());
  cluster.scheduler.RunUntil([] { return false; }, 3000);
  ASSERT_FALSE(dying.done() || living.done());
  dying.broker.Crash(PowerLossMode::kDropUnsynced);
  living.Verify();
  EXPECT_EQ(bystander.Step(), SimClient::Event::kIdle) << "a connection was lost";
  EXPECT_FALSE(dying.done());
  ASSERT_EQ(dying.broker.Start(), absl::OkStatus());
  dying.Verify();
}

TEST(AssemblySimulationTest, ADrainThatAClientHoldsUpEndsAtItsTimeoutWithACleanStop) {
  Cluster cluster(5);
  Node node(cluster, 1, [](BrokerAssemblyOptions& options) { options.drain_timeout_ms = 700; });
  ASSERT_EQ(node.broker.Start(), absl::OkStatus());
  const int fd = cluster.network.Connect(node.address, kClientsHost);
  ASSERT_TRUE(cluster.network.Send(fd, std::string(1, '\0')).ok());
  cluster.PassMs(10);
  const int64_t begun_ms = cluster.clock.NowMs();
  EXPECT_EQ(node.broker.Stop(), absl::OkStatus());
  EXPECT_GE(cluster.clock.NowMs() - begun_ms, 700);
  EXPECT_NE(node.Read(".kafka_cleanshutdown"), "");
}

}  // namespace
}  // namespace gyre::sim
