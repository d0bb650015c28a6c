#include "tests/simulation/cluster/kraft_cluster.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/simulation/groups/groups_workload.h"

namespace gyre::sim {
namespace {

constexpr int64_t kLongestWaitMs = 30'000;
// A look at the whole cluster costs more than many steps.
constexpr int64_t kMsBetweenLooks = 30;

ControllerOptions DrawControllerOptions(Random& random) {
  return {.session_timeout_ms = KraftCluster::kSessionTimeoutMs,
          .min_isr = random.OneIn(4) ? 1 : 2,
          .has_elr = !random.OneIn(4)};
}

void ConfigureMember(int32_t id, ReplicaAck ack, BrokerAssemblyOptions& options) {
  Hurry(options);
  options.checkpoint_interval_ms = 400;
  options.upkeep_interval_ms = 200;
  options.controlled_shutdown_timeout_ms = 3 * KraftCluster::kSessionTimeoutMs;
  options.network.listeners.front().inter_broker = true;
  options.network.num_network_threads = options.network.num_io_threads = id == 1 ? 2 : 1;
  options.broker.directory.cluster_id = kSimClusterId.ToString();
  BrokerConfig& config = options.broker.config;
  config.node_id = id;
  config.transactions_topic.num_partitions = 1;
  GroupsWorkload::Configure(config);
  config.topic_defaults.of_flags["max.compaction.lag.ms"] = "500";
  config.cleaner.retention_check_interval_ms = config.cleaner.backoff_ms = 300;
  config.metadata_log = {
      .bytes_between_snapshots = 3000, .retention_bytes = 3000, .segment_bytes = 2000};
  config.cluster.quorum = {.controller_listener_name = "CONTROLLER",
                           .request_timeout_ms = 200,
                           .retry_backoff_ms = 10,
                           .heartbeat_interval_ms = 70};
  for (int voter = 0; voter < SimQuorum::kVoterCount; ++voter) {
    const Address address = SimQuorum::AddressOf(voter);
    config.cluster.quorum.controllers.push_back({-1, HostText(address.host), address.port});
  }
  config.cluster.replication = {.ack = ack,
                                .num_replica_fetchers = id == 2 ? 2 : 1,
                                .lag_time_max_ms = 250,
                                .fetch_wait_max_ms = 100,
                                .fetch_max_bytes = 256 << id,
                                .fetch_backoff_ms = 30,
                                .socket_timeout_ms = 400,
                                .high_watermark_checkpoint_interval_ms = 250};
}

}  // namespace

KraftCluster::KraftCluster(uint64_t seed, ReplicaAck ack, Outcome& total)
    : Cluster(seed), quorum(~seed, DrawControllerOptions(random), clock, network, total) {
  if (const char* level = std::getenv("SIMULATION_LOG"); level != nullptr) {
    CHECK(absl::SimpleAtoi(level, &FLAGS_v));
    FLAGS_minloglevel = google::GLOG_INFO;
  }
  scheduler.CheckOnlyAfterWork();
  scheduler.LetIdleActorsSleep();
  // One actor stands for all voters.
  const Host quorum_host = SimQuorum::AddressOf(0).host;
  network.SetWaker([this, quorum_host](Host host) {
    scheduler.Wake(SimQuorum::HasHost(host) ? quorum_host : host);
  });
  scheduler.Add(
      "quorum", [this] { return quorum.Step(); },
      {.host = quorum_host, .next_deadline_ns = [this] { return quorum.NextDeadlineNs(); }});
  const int32_t count = random.OneIn(3) ? 4 : 3;
  for (int32_t id = 1; id <= count; ++id) {
    machines_.push_back(std::make_unique<Machine>(
        *this, static_cast<uint8_t>(id),
        [id, ack](BrokerAssemblyOptions& options) { ConfigureMember(id, ack, options); }));
    machines_.back()->broker.BeginStart();
  }
}

void KraftCluster::CreateTopic(absl::string_view name, int32_t partition_count,
                               const std::map<std::string, std::string>& configs) {
  proto::CreateTopicsRequest request;
  request.topics.push_back({name, partition_count, kReplicationFactor});
  for (const auto& [key, value] : configs) request.topics[0].configs.push_back({key, value});
  EXPECT_EQ(quorum.controller()->Serve(request).topics.at(0).error_code, ErrorCode::kNone);
}

bool KraftCluster::AwaitThat(absl::string_view what, const std::function<bool()>& done) {
  const int64_t end_ms = clock.NowMs() + kLongestWaitMs;
  while (!has_failed()) {
    if (done()) return true;
    if (clock.NowMs() >= end_ms) {
      ADD_FAILURE() << "waited in vain until " << what << "\n" << Describe();
      break;
    }
    PassMs(kMsBetweenLooks);
  }
  return false;
}

bool KraftCluster::IsHealthy() {
  const auto serves = [](const auto& machine) {
    return machine->broker.has_process() && machine->broker.state() == BrokerState::kServing;
  };
  const auto is_in_sync = [](const PartitionImage& partition) {
    return partition.leader != kNoLeader && partition.isr.size() == partition.replicas.size() &&
           partition.adding_replicas.empty() && partition.removing_replicas.empty();
  };
  if (quorum.controller() == nullptr || quorum.log().uncommitted_count() > 0) return false;
  const MetadataImage& image = *quorum.log().committed();
  return std::ranges::all_of(machines_, serves) &&
         std::ranges::none_of(image.brokers(), [](const auto& it) { return it.second.fenced; }) &&
         std::ranges::all_of(image.UnsortedTopics(), [&](const TopicImage* topic) {
           return std::ranges::all_of(topic->partitions, is_in_sync);
         });
}

std::string KraftCluster::Describe() {
  const MetadataImage& image = *quorum.log().committed();
  std::string text;
  for (int32_t id = 1; id <= broker_count(); ++id) {
    const SimBroker& broker = machine(id).broker;
    const bool is_fenced = !image.brokers().contains(id) || image.brokers().at(id).fenced;
    absl::StrAppend(&text, "broker ", id, " is in state ",
                    broker.has_process() ? static_cast<int>(broker.state()) : -1,
                    is_fenced ? " and fenced\n" : "\n");
  }
  for (const MetadataImage::TopicPtr& topic : image.Topics()) {
    for (size_t index = 0; index < topic->partitions.size(); ++index) {
      const PartitionImage& partition = topic->partitions[index];
      absl::StrAppend(&text, topic->name, "-", index, " has leader ", partition.leader,
                      ", replicas ", absl::StrJoin(partition.replicas, ","), ", ISR ",
                      absl::StrJoin(partition.isr, ","), "\n");
    }
  }
  return text;
}

void KraftCluster::StopBrokers() {
  for (const auto& machine : machines_) machine->broker.BeginStop();
  for (const auto& machine : machines_) EXPECT_EQ(machine->broker.Stop(), absl::OkStatus());
}

Batches KraftCluster::ReadReplica(int32_t broker_id, const std::string& partition_name) {
  FaultInjectingFileSystem& disk = machine(broker_id).disk;
  const std::string directory = absl::StrCat(SimBroker::kLogDir, "/", partition_name, "/");
  std::vector<std::string> names = disk.List(directory).value_or(std::vector<std::string>());
  std::ranges::sort(names);
  std::string bytes;
  for (const std::string& name : names) {
    if (absl::EndsWith(name, ".log")) bytes += disk.ReadFile(directory + name).value_or("");
  }
  return SplitBatches(bytes);
}

}  // namespace gyre::sim
