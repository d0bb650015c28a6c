#include "tests/simulation/cluster/cluster_run.h"

#include <algorithm>
#include <list>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/simulation/cluster/clients.h"
#include "tests/simulation/cluster/kraft_cluster.h"
#include "tests/simulation/cluster/ledger.h"
#include "tests/simulation/cluster/routed_client.h"
#include "tests/simulation/groups/groups_workload.h"
#include "tests/simulation/groups/share_clients.h"
#include "tests/simulation/transactions/producer.h"
#include "tests/simulation/transactions/readers.h"

namespace gyre::sim {
namespace {

constexpr char kWholeTopic[] = "whole";
// Retention moves this topic's log start past the end of a replica that was away.
constexpr char kShortTopic[] = "short";

class ClusterRun {
 public:
  ClusterRun(uint64_t seed, const ClusterPlan& plan, Outcome& total)
      : plan_(plan), total_(total), cluster_(seed, plan.ack, total) {
    cluster_.has_failed = plan.has_failed;
  }

  void Run() {
    if (!AwaitHealth()) return;
    AddClients();
    if (!cluster_.AwaitThat("the topics exist", [this] { return cluster_.IsHealthy(); })) return;

    ClusterFaults faults(cluster_, plan_.faults, plan_.fault_count, total_);
    if (!cluster_.AwaitThat("the faults end", [&] { return faults.done(); })) return;
    if (!AwaitHealth() || !FinishClients() || !AuditGroup() || !AuditTransactions()) return;
    if (!AuditShareAndStreamsGroups()) return;
    // The followers have then fetched the last records, and removed replicas are deleted.
    cluster_.PassMs(KraftCluster::kSessionTimeoutMs);
    if (!AwaitHealth()) return;
    faults.StopWatching();
    cluster_.StopBrokers();
    for (const Ledger& ledger : ledgers_) AuditReplicas(ledger);
    total_["steps"] += static_cast<int64_t>(cluster_.scheduler.steps());
    total_["simulated ms"] += cluster_.clock.NowMs();
  }

 private:
  // --- Clients.

  SimClient NewConnection() { return SimClient(cluster_.network, {}, kClientsHost); }

  template <typename Worker, typename... Arguments>
  Worker& Add(const RouteOptions& options, Arguments&&... arguments) {
    auto owned = std::make_unique<Worker>(NewConnection(), std::forward<Arguments>(arguments)...);
    Worker& worker = *owned;
    Schedule(std::move(owned), options);
    return worker;
  }

  void Schedule(std::unique_ptr<SimWorker> owned, const RouteOptions& options) {
    RoutedClient& client = clients_.emplace_back(cluster_.random.Next(), std::move(owned), options,
                                                 cluster_.clock, cluster_.quorum.log());
    cluster_.scheduler.Add(
        "client", [&client] { return client.Step(); },
        {.host = kClientsHost, .next_deadline_ns = [&client] { return client.NextDeadlineNs(); }});
  }

  template <typename Client>
  PartitionClient* AddFor(Ledger& ledger, const RouteOptions& options) {
    return &Add<Client>(options, cluster_.random.Next(), cluster_.clock, ledger, total_);
  }

  void AddClients() {
    if (plan_.has_share_and_streams_groups) return AddShareAndStreamsGroups();
    AddProducersAndConsumers();
    const uint64_t extra = cluster_.random.Below(3);
    if (extra == 1) AddGroup();
    if (extra == 2) AddTransactions();
  }

  void AddProducersAndConsumers() {
    cluster_.CreateTopic(kWholeTopic, 2, {});
    cluster_.CreateTopic(kShortTopic, 1, {{"retention.bytes", "1500"}});
    ledgers_.emplace_back(kWholeTopic, 0);
    ledgers_.emplace_back(kWholeTopic, 1);
    ledgers_.emplace_back(kShortTopic, 0);
    for (Ledger& ledger : ledgers_) {
      producers_.push_back(AddFor<IdempotentProducer>(ledger, {.max_pause_ms = 80}));
      consumers_.push_back(AddFor<PartitionConsumer>(
          ledger, {.max_pause_ms = 150, .fetches_from_followers = cluster_.random.OneIn(2)}));
    }
    // The second producer of a partition is slow to leave a deposed leader.
    producers_.push_back(AddFor<IdempotentProducer>(
        ledgers_.front(), {.request_timeout_ms = 1500, .max_metadata_age_ms = 1500}));
    producers_.push_back(AddFor<CarelessProducer>(
        cluster_.random.OneIn(2) ? ledgers_.front() : ledgers_.back(), {.max_pause_ms = 100}));
  }

  // A longer pause would outlast the members' rebalance timeout.
  void AddGroup() {
    for (const int32_t partition : {0, 1}) {
      members_.push_back(&Add<GroupMember>({.max_pause_ms = 30}, kWholeTopic, partition, 50));
    }
  }

  void AddTransactions() {
    cluster_.CreateTopic(kOutputTopic, kOutputPartitionCount, {});
    for (const TransactionVersion version : {TransactionVersion::k1, TransactionVersion::k2}) {
      const ProducerPlan plan = {.transactional_id = absl::StrCat("id-", static_cast<int>(version)),
                                 .version = version,
                                 .transaction_count = 5,
                                 .timeout_ms = 1000};
      transactional_producers_.push_back(&Add<TransactionalProducer>(
          {}, cluster_.random.Next(), plan, cluster_.clock, history_, late_, total_));
    }
    for (int32_t partition = 0; partition < kOutputPartitionCount; ++partition) {
      ledgers_.emplace_back(kOutputTopic, partition);
    }
    AddRecordsReaders(View::kLive, {.max_pause_ms = 200});
  }

  void AddRecordsReaders(View view, const RouteOptions& options) {
    for (int32_t partition = 0; partition < kOutputPartitionCount; ++partition) {
      auto& reader = Add<RecordsReader>(options, cluster_.clock, history_, view, partition, true);
      reader.ExpectLeaderChanges();
      readers_.push_back(&reader);
    }
  }

  void AddShareAndStreamsGroups() {
    SimController& controller = *cluster_.quorum.controller();
    controller.EnableShareAndStreamsGroups();
    for (const auto& [name, value] : GroupsWorkload::ShareGroupConfigs()) {
      controller.SetGroupConfig(kShareGroup, name, value);
    }
    for (const GroupsWorkload::Topic& topic : GroupsWorkload::Topics()) {
      cluster_.CreateTopic(topic.name, topic.partition_count, topic.configs);
    }
    // The scripted quorum takes no forwarded requests.
    cluster_.CreateTopic(kStreamsChangelogTopic, kStreamsTaskCount, {});
    if (!AwaitHealth()) return;
    const auto leader_epochs = [this](absl::string_view topic) {
      std::map<Host, int32_t> epochs;
      for (int32_t id = 1; id <= cluster_.broker_count(); ++id) {
        const Machine& machine = cluster_.machine(id);
        if (const auto epoch = machine.broker.LeaderEpochOf(topic))
          epochs[machine.address.host] = *epoch;
      }
      return epochs;
    };
    groups_ = std::make_unique<GroupsWorkload>(
        GroupsWorld{cluster_, total_, leader_epochs}, Address(),
        [this](std::unique_ptr<SimWorker> worker) { Schedule(std::move(worker), {}); });
    groups_->Produce(80);
    cluster_.PassMs(KraftCluster::kSessionTimeoutMs);
  }

  // --- The end.

  bool AwaitHealth() {
    return cluster_.AwaitThat("the cluster is healthy", [this] { return cluster_.IsHealthy(); });
  }

  template <typename Workers>
  bool AwaitDone(absl::string_view what, const Workers& workers) {
    return cluster_.AwaitThat(what, [&] { return std::ranges::all_of(workers, &SimWorker::done); });
  }

  bool FinishClients() {
    for (PartitionClient* producer : producers_) producer->Finish();
    if (!AwaitDone("each producer has written once more", producers_)) return false;
    for (PartitionClient* consumer : consumers_) consumer->Finish();
    return AwaitDone("the consumers have read everything", consumers_);
  }

  bool AuditGroup() {
    if (!AwaitDone("the members have committed", members_)) return false;
    for (GroupMember* member : members_) member->Rejoin();
    if (!AwaitDone("the members have fetched their offsets", members_)) return false;
    for (const GroupMember* member : members_) total_["fetched commits"] += member->fetch_count();
    return true;
  }

  bool AuditShareAndStreamsGroups() {
    if (groups_ == nullptr) return true;
    groups_->Produce(2);
    groups_->Calm();
    const bool are_settled =
        cluster_.AwaitThat("the groups settle", [this] { return groups_->Unfinished().empty(); });
    EXPECT_EQ(groups_->Unfinished(), "");
    EXPECT_EQ(groups_->anomalies(), "");
    groups_->Stop();
    return are_settled;
  }

  // A deposed coordinator may show old offsets, as in Kafka, so offsets are read only now.
  bool AuditTransactions() {
    if (transactional_producers_.empty()) return true;
    if (!AwaitDone("the transactional producers are done", transactional_producers_)) return false;
    const RouteOptions informed = {.max_metadata_age_ms = 0, .max_pause_ms = 1};
    const EndWaiter& waiter = Add<EndWaiter>(informed, cluster_.clock);
    if (!cluster_.AwaitThat("every transaction ends", [&] { return waiter.done(); })) return false;
    AddRecordsReaders(View::kAudit, informed);
    for (const View view : {View::kLive, View::kAudit}) {
      readers_.push_back(&Add<OffsetsReader>(informed, cluster_.clock, history_, view));
    }
    for (Reader* reader : readers_) reader->Finish();
    if (!AwaitDone("the transactions are read", readers_)) return false;
    history_.Judge();
    EXPECT_EQ(history_.AnomaliesText(), "");
    total_["visible transactions"] += history_.visible_count();
    return true;
  }

  void AuditReplicas(const Ledger& ledger) {
    const MetadataImage::TopicPtr topic =
        cluster_.quorum.log().committed()->FindTopic(ledger.topic());
    const BrokerIds& replicas = topic->partitions[static_cast<size_t>(ledger.partition())].replicas;
    const bool is_whole = ledger.topic() != kShortTopic;
    const Batches first = cluster_.ReadReplica(replicas.front(), ledger.name());
    for (int32_t id = 1; id <= cluster_.broker_count(); ++id) {
      SCOPED_TRACE(absl::StrCat(ledger.name(), " on broker ", id));
      const Batches log = cluster_.ReadReplica(id, ledger.name());
      if (!HasBroker(replicas, id)) {
        EXPECT_EQ(log.size(), 0u) << "a removed replica has kept its records";
        continue;
      }
      ledger.Judge(log, is_whole);
      // Each replica rolls its own segments, so retention leaves each another start.
      const auto [left, right] =
          std::mismatch(log.rbegin(), log.rend(), first.rbegin(), first.rend());
      EXPECT_TRUE(is_whole ? log == first : left == log.rend() || right == first.rend())
          << "the replica differs from that on broker " << replicas.front();
    }
  }

  const ClusterPlan& plan_;
  Outcome& total_;
  KraftCluster cluster_;
  std::list<Ledger> ledgers_;
  History history_;
  LateRequests late_{NewConnection(), cluster_.clock};  // stays empty
  std::list<RoutedClient> clients_;
  std::vector<PartitionClient*> producers_;
  std::vector<PartitionClient*> consumers_;
  std::vector<GroupMember*> members_;
  std::vector<TransactionalProducer*> transactional_producers_;
  std::vector<Reader*> readers_;
  std::unique_ptr<GroupsWorkload> groups_;
};

}  // namespace

void RunCluster(uint64_t seed, const ClusterPlan& plan, Outcome& total) {
  ClusterRun(seed, plan, total).Run();
}

}  // namespace gyre::sim
