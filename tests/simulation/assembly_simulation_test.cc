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
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/manual_clock.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "glog/logging.h"
#include "gtest/gtest-spi.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_broker.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_workload.h"

namespace gyre::sim {
namespace {

constexpr Host kClientsHost = NumberedHost(100);
constexpr char kCompacted[] = "compacted";
constexpr char kRetained[] = "retained";
constexpr int64_t kRetentionBytes = 1500;
constexpr size_t kRecordCount = 40;
constexpr int64_t kLastCommit = 20;

// A clock, a network and a scheduler whose idle time may jump.
struct Cluster {
  explicit Cluster(uint64_t seed)
      : random(seed), network(random.Next(), {}), scheduler(random.Next(), clock) {
    FLAGS_minloglevel = google::GLOG_FATAL;  // failing disks are the point
    for (int i = 0; i < 3; ++i) {
      scheduler.Add("wire", [this] { return network.RunOnce(); }, Untimed());
    }
  }

  [[nodiscard]] bool Await(const std::function<bool()>& done) {
    return scheduler.RunUntil(done, 500'000);
  }
  void PassMs(int64_t ms) {
    const int64_t end_ms = clock.NowMs() + ms;
    EXPECT_TRUE(Await([&] { return clock.NowMs() >= end_ms; }));
  }

  Random random;
  ManualClock clock;
  SimNetwork network;
  SimScheduler scheduler;
};

// Segments roll after a few records, and all periodic work comes every few requests.
void Hurry(BrokerAssemblyOptions& options) {
  BrokerConfig& config = options.broker.config;
  config.topic_defaults.segment_bytes = 1000;
  // The segments of the offsets topic cannot be that small, so the lag rolls them.
  config.topic_defaults.of_flags = {{"file.delete.delay.ms", "10"},
                                    {"max.compaction.lag.ms", "30"},
                                    {"min.cleanable.dirty.ratio", "0.2"}};
  config.offsets_topic.num_partitions = 1;
  config.groups = {.initial_rebalance_delay_ms = 10,
                   .min_session_timeout_ms = GroupMember::kSessionTimeoutMs};
  config.cleaner = {.retention_check_interval_ms = 25,
                    .initial_delay_ms = 5,
                    .backoff_ms = 20,
                    .dedupe_buffer_bytes = 1 << 16};
  config.metadata_log.bytes_between_snapshots = 1000;
  options.checkpoint_interval_ms = 30;
  options.upkeep_interval_ms = 40;
  options.drain_timeout_ms = 200;
}

// A single-node broker on its own host, with its disk and its clients.
class Node {
 public:
  Node(Cluster& cluster, uint8_t number, const SimBroker::Configure& configure)
      : address{NumberedHost(number), 9092},
        disk(cluster.random.Next()),
        broker(cluster.random.Next(), address, configure, cluster.clock, cluster.network, disk,
               cluster.scheduler),
        cluster_(cluster) {
    EXPECT_TRUE(disk.CreateDirectory(SimBroker::kLogDir).ok());
    EXPECT_TRUE(disk.SyncDirectory("/").ok());
  }

  // Starts the broker and creates the topics.
  void Start() {
    ASSERT_EQ(broker.Start(), absl::OkStatus());
    using Configs = std::map<std::string, std::string>;
    Add<TopicCreator>(kCompacted, 2, Configs{{"cleanup.policy", "compact"}});
    Add<TopicCreator>(kRetained, 1, Configs{{"retention.bytes", absl::StrCat(kRetentionBytes)}});
    ASSERT_TRUE(cluster_.Await([this] { return done(); }));
  }
  void AddProducers() {
    for (const char* topic : {kCompacted, kRetained}) {
      producers_[topic] =
          &Add<KeyedProducer>(cluster_.random.Next(), cluster_.clock, topic, kRecordCount);
      readers_[topic] = &Add<LogReader>(topic);
    }
  }
  void AddMembers() {
    for (const int32_t partition : {0, 1}) {
      members.push_back(&Add<GroupMember>(kCompacted, partition, kLastCommit));
    }
  }
  bool done() const {
    return std::ranges::all_of(workers_, [](const auto& worker) { return worker->done(); });
  }

  // Lets the clients finish, then reads everything back.
  void Verify() {
    ASSERT_TRUE(cluster_.Await([this] { return done() || ::testing::Test::HasFailure(); }))
        << "the clients hang";
    for (GroupMember* member : members) member->Rejoin();
    for (const auto& [topic, reader] : readers_) reader->Rewind();
    ASSERT_TRUE(cluster_.Await([this] { return done(); })) << "the readers hang";
    for (const GroupMember* member : members) EXPECT_GT(member->fetch_count(), 0);
    if (readers_.empty()) return;
    VerifyCompacted();
    VerifyRetained();
  }
  const LogReader& reader(const char* topic) const { return *readers_.at(topic); }
  std::string Read(const std::string& name) {
    return disk.ReadFile(absl::StrCat(SimBroker::kLogDir, "/", name)).value_or("");
  }

  const Address address;
  FaultInjectingFileSystem disk;
  SimBroker broker;
  std::vector<GroupMember*> members;

 private:
  template <typename Worker, typename... Arguments>
  Worker& Add(Arguments&&... arguments) {
    auto owned = std::make_unique<Worker>(SimClient(cluster_.network, address, kClientsHost),
                                          std::forward<Arguments>(arguments)...);
    Worker& worker = *owned;
    workers_.push_back(std::move(owned));
    cluster_.scheduler.Add("client", [&worker] { return worker.Step(); }, Untimed(kClientsHost));
    return worker;
  }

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

  Cluster& cluster_;
  std::vector<std::unique_ptr<SimWorker>> workers_;
  std::map<std::string, const KeyedProducer*> producers_;
  std::map<std::string, LogReader*> readers_;
};

PowerLossMode DrawPowerLoss(Random& random) {
  static constexpr PowerLossMode kModes[] = {
      PowerLossMode::kKeepEverything, PowerLossMode::kDropUnsynced, PowerLossMode::kKeepPrefix,
      PowerLossMode::kKeepSubset};
  return kModes[random.Below(4)];
}

// Runs for a while under one drawn fault, and leaves the broker serving.
void InjectFault(Cluster& cluster, Node& node, Outcome& total) {
  Random& random = cluster.random;
  const Host host = node.address.host;
  const auto go_on = [&](uint64_t max_steps) {
    cluster.scheduler.RunUntil([&node] { return node.disk.powered_off(); },
                               random.Below(max_steps));
  };
  go_on(4000);
  switch (random.Below(6)) {
    case 0:
      ++total["pauses"];
      cluster.scheduler.Pause(host);
      go_on(2000);
      return cluster.scheduler.Resume(host);
    case 1: {
      ++total["cuts"];
      const bool inwards = random.OneIn(2);
      const Host from = inwards ? kClientsHost : host;
      const Host to = inwards ? host : kClientsHost;
      cluster.network.Cut(from, to);
      go_on(2000);
      if (random.OneIn(2)) {
        node.broker.Crash(DrawPowerLoss(random));
        EXPECT_EQ(node.broker.Start(), absl::OkStatus());
      }
      return cluster.network.Heal(from, to);
    }
    case 2:
      ++total["clean stops"];
      EXPECT_EQ(node.broker.Stop(), absl::OkStatus());
      break;
    case 3:
      ++total["crashes in a stop and in a start"];
      node.disk.PowerOffAt(1 + random.Below(60));
      node.broker.BeginStop();
      go_on(1000);
      node.broker.Crash(DrawPowerLoss(random));
      node.disk.PowerOffAt(1 + random.Below(60));
      node.broker.BeginStart();
      go_on(100);
      node.broker.Crash(DrawPowerLoss(random));
      break;
    default:
      // The power may fail in the middle of a compaction or a checkpoint.
      ++total["crashes"];
      node.disk.PowerOffAt(1 + random.Below(100));
      go_on(8000);
      node.broker.Crash(DrawPowerLoss(random));
  }
  EXPECT_EQ(node.broker.Start(), absl::OkStatus());
}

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
  total["steps"] += static_cast<int64_t>(cluster.scheduler.steps());
  total["checks of the invariants"] += static_cast<int64_t>(node.broker.check_count());
}

TEST(AssemblySimulationTest, AcknowledgedRecordsAndCommitsSurviveEveryFault) {
  Outcome total = RunSeeds(RunThroughFaults, 0, 15, {});
  if (std::getenv("SIMULATION_SEED") != nullptr) return;
  for (const char* name :
       {"pauses", "cuts", "clean stops", "crashes", "crashes in a stop and in a start",
        "compacted logs", "shortened logs", "checks of the invariants"}) {
    EXPECT_GT(total[name], 0) << name;
  }
}

TEST(AssemblySimulationTest, TheSameSeedIsTheSameRun) {
  EXPECT_EQ(RunSeeds(RunThroughFaults, 3, 1, {}), RunSeeds(RunThroughFaults, 3, 1, {}));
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

TEST(AssemblySimulationTest, TheCleanerCompactsAndDeletesAfterItsDefaultDelays) {
  Cluster cluster(2);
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
