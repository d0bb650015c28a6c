// Broker 1 follows the records of a cluster. Its own controller plans none of them.
#include "engine/broker/publisher/metadata_publisher.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/journal/journal_reader.h"
#include "engine/broker/metadata/metadata_replayer.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/security/tls/certificate_reloader.h"
#include "engine/record/record_batch.h"
#include "gtest/gtest.h"
#include "proto/access_control_entry_record.h"
#include "proto/client_quota_record.h"
#include "proto/describe_cluster.h"
#include "proto/fetch.h"
#include "proto/incremental_alter_configs.h"
#include "proto/metadata.h"
#include "tests/unit/broker/groups/group_test_broker.h"
#include "tests/unit/broker/publisher/records.h"

namespace gyre::records {
namespace {

using enum ErrorCode;
using Values = std::vector<std::string>;
using Ids = std::vector<int32_t>;

constexpr char kKeyStore[] = "listener.name.ssl.ssl.keystore.location";
constexpr char kTrustStore[] = "listener.name.ssl.ssl.truststore.location";

// Notes what the broker asks of its server.
struct NotingServer final : ServerFlags, CertificateReloader {
  std::string StartValue(const std::string&) const override { return "8"; }
  std::string CurrentValue(const std::string&) const override { return "8"; }
  absl::Status Permission(absl::string_view) const override { return absl::OkStatus(); }
  absl::Status Check(const std::vector<FlagChange>&) const override { return absl::OkStatus(); }
  void EnqueueChange(const FlagTargets& targets, Done done) override {
    for (const auto& [flag, value] : targets) calls.push_back(flag + "=" + value.value_or("start"));
    finish_change = std::move(done);
  }
  absl::Status Reload(absl::string_view listener, bool validate_only) override {
    calls.push_back(absl::StrCat(validate_only ? "try " : "reload ", listener));
    return absl::OkStatus();
  }

  Values calls;
  Done finish_change;
};

class PublisherTest : public ::testing::Test, public GroupTestBroker {
 protected:
  void SetUp() override {
    options.config.server_flags = &server_;
    options.config.certificates = &server_;
    options.config.security.Set("ssl.keystore.location", "/key");
    options.config.security.Set("ssl.truststore.location", "/trust");
    ASSERT_EQ(Open(), absl::OkStatus());
  }
  void TearDown() override { Crash(); }

  MetadataPublisher& publisher() { return broker->metadata_store().publisher(); }
  CoordinatorRuntime& runtime() { return broker->services().groups->runtime(); }

  // Leaves the work of handlers in the lane.
  void Publish(const Values& values) {
    MetadataReplayer replayer(publisher().image());
    replayer.Listen([this](const MetadataDelta& delta, const auto& image) {
      publisher().Publish(delta, image, [](const absl::Status&) {});
    });
    EXPECT_EQ(replayer.Apply(BatchAt(publisher().image()->offset() + 1, values)), absl::OkStatus());
    replayer.Finish();
  }
  // Returns the calls that the server got.
  Values Follow(const Values& values) {
    Publish(values);
    runtime().CheckInvariants();
    Pump();
    publisher().CheckInvariants();
    runtime().CheckInvariants();
    return std::exchange(server_.calls, {});
  }

  proto::MetadataResponse Metadata(int16_t version = 12) {
    proto::MetadataRequest request;
    request.topics.reset();
    return Call(request, version);
  }
  proto::MetadataResponse::Partition FirstPartition(int16_t version = 12) {
    return Metadata(version).topics.at(0).partitions.at(0);
  }
  template <typename Brokers>
  static std::string Addresses(const Brokers& brokers) {
    return absl::StrJoin(brokers, " ", [](std::string* text, const auto& each) {
      absl::StrAppend(text, each.host, ":", each.port, "/", each.rack.value_or(""));
    });
  }

  // Broker 1 is alone in the ISR, so its writes are committed at once.
  void MakeOffsetsTopic(int32_t leader) {
    Follow({LiveBroker(2), Topic("t", kOtherId), Replicas(0, {1}, kOtherId),
            Topic(kOffsetsTopicName), Replicas(0, {leader, 3 - leader}), Isr(0, {leader})});
  }
  void Elect(int32_t leader) { Follow({Isr(0, {leader}), Election(0, leader)}); }

  NotingServer server_;
};

// --- Replicas and listeners.

TEST_F(PublisherTest, OnlyReplicasOfThisBrokerGetALog) {
  Follow({Topic("t"), Replicas(0, {2, 3}), Replicas(1, {1})});
  EXPECT_FALSE(broker->replicas().Find("t", 0));
  EXPECT_TRUE(broker->replicas().Find("t", 1));
  Follow({Removal()});
  EXPECT_FALSE(broker->replicas().Find("t", 1));
}

TEST_F(PublisherTest, ListenersRunAfterTheReplicasAndTheCache) {
  int call_count = 0;
  publisher().AddListener([&](const MetadataChanges& changes, const auto& image) {
    ++call_count;
    EXPECT_EQ(changes.topics.size(), 1u);
    EXPECT_EQ(broker->metadata().Current(), image);
    EXPECT_TRUE(broker->replicas().Find("t", 0));
  });
  Follow({Topic("t"), Replicas(0, {1})});
  EXPECT_EQ(call_count, 1);
}

TEST_F(PublisherTest, PartitionsThatADeltaDoesNotNameAreLeftAlone) {
  Follow({Topic("t"), Replicas(0, {1}), Replicas(1, {1})});
  PartitionLog& log = broker->replicas().Find("t", 0)->log();
  LogConfig marked = log.config();
  marked.retention_ms = 5;
  log.UpdateConfig(marked);
  Follow({Election(1, 1)});
  EXPECT_EQ(log.config().retention_ms, 5);
  Follow({Election(0, 1)});
  EXPECT_NE(log.config().retention_ms, 5);
}

TEST_F(PublisherTest, DefaultOfAllBrokersReachesEveryLog) {
  Follow({Topic("t"), Replicas(0, {1})});
  Follow({BrokerSets("", "log.retention.ms", "5"), BrokerSets("2", "log.retention.ms", "6")});
  EXPECT_EQ(broker->replicas().Find("t", 0)->log().config().retention_ms, 5);
}

TEST_F(PublisherTest, SnapshotReplacesThePublishedImage) {
  Follow({Topic("old"), Replicas(0, {1}), BrokerSets("", "num.io.threads", "4")});
  MetadataReplayer snapshot;
  ASSERT_TRUE(
      snapshot.Apply(BatchAt(100, {Topic("new", kOtherId), Replicas(0, {1}, kOtherId)})).ok());
  publisher().PublishImage(snapshot.Finish());
  publisher().CheckInvariants();
  EXPECT_FALSE(broker->replicas().Find("old", 0));
  EXPECT_TRUE(broker->replicas().Find("new", 0));
  EXPECT_EQ(server_.calls, Values{"num_io_threads=start"});
}

TEST_F(PublisherTest, AclsFollow) {
  Crash();
  options.config.security.Set("authorizer.class.name", "StandardAuthorizer");
  ASSERT_EQ(Open(), absl::OkStatus());
  Follow({Topic("t"), Replicas(0, {1})});
  EXPECT_TRUE(Metadata().topics.empty());
  Follow({EncodeMetadataRecord(
      proto::AccessControlEntryRecord{kOtherId, 2, "t", 3, "User:*", "*", 2, 3}, 0)});
  EXPECT_EQ(Metadata().topics.size(), 1u);
}

TEST_F(PublisherTest, QuotasFollow) {
  const proto::ClientQuotaRecord quota{{{"client-id", client_id}}, "producer_byte_rate", 1};
  Follow({Topic("t"), Replicas(0, {1}), EncodeMetadataRecord(quota, 0)});
  const std::string batch =
      BatchBuilder(BatchOptions()).Add(kTestNow, "key", std::string(999, 'v')).Build();
  EXPECT_GT(Call(MakeProduce("t", batch), 9).throttle_time_ms, 0);
}

TEST_F(PublisherTest, ImageThatBypassesThePublisherBreaksTheInvariant) {
  broker->metadata_store().CheckInvariants();
  broker->metadata().Publish(std::make_shared<const MetadataImage>());
  EXPECT_DEATH(broker->metadata_store().CheckInvariants(), "without the publisher");
}

// --- The server's configs.

TEST_F(PublisherTest, LiveFlagsFollowTheConfigsOfThisBrokerAndOfAll) {
  constexpr char kName[] = "num.io.threads";
  EXPECT_EQ(Follow({BrokerSets("2", kName, "2"), BrokerSets("", "log.retention.ms", "5")}),
            Values{});
  EXPECT_EQ(Follow({BrokerSets("", kName, "4")}), Values{"num_io_threads=4"});
  EXPECT_EQ(Follow({BrokerSets("1", kName, "6")}), Values{"num_io_threads=6"});
  EXPECT_EQ(Follow({BrokerSets("", kName, "5")}), Values{"num_io_threads=6"});
  EXPECT_EQ(Follow({BrokerSets("1", kName, std::nullopt)}), Values{"num_io_threads=5"});
  EXPECT_EQ(Follow({BrokerSets("", kName, std::nullopt)}), Values{"num_io_threads=start"});
}

TEST_F(PublisherTest, ConfigCallWaitsForTheServerAndHearsOfItsFailure) {
  const proto::IncrementalAlterConfigsRequest request{
      .resources = {{4, "1", {{"num.io.threads", 0, "4"}}}}};
  const std::shared_ptr<Exchange> call = Send(request, 1);
  ASSERT_FALSE(call->answered());
  server_.finish_change(absl::UnavailableError("no thread"));
  const auto result = call->As<proto::IncrementalAlterConfigsResponse>(1).responses.at(0);
  EXPECT_EQ(result.error_code, kUnknownServerError);
  EXPECT_EQ(
      result.error_message,
      "The broker stored num.io.threads=4 for its next start, but cannot change now: no thread");
}

TEST_F(PublisherTest, FirstImageLeavesFlagsAndCertificatesToTheServersStart) {
  Follow({BrokerSets("", "num.io.threads", "4"), BrokerSets("1", kKeyStore, "/key")});
  MetadataPublisher(broker->config(), broker->metadata(), broker->replicas())
      .PublishImage(publisher().image());
  EXPECT_EQ(server_.calls, Values{});
}

TEST_F(PublisherTest, OnlyTheConfiguredLocationOfThisBrokerReloadsCertificates) {
  EXPECT_EQ(Follow({BrokerSets("1", kKeyStore, "/key"), BrokerSets("1", kTrustStore, "/trust")}),
            Values{"reload SSL"});
  EXPECT_EQ(Follow({BrokerSets("1", kKeyStore, "/key")}), Values{"reload SSL"});
  EXPECT_EQ(Follow({BrokerSets("2", kKeyStore, "/key")}), Values{});
  EXPECT_EQ(Follow({BrokerSets("1", kKeyStore, "/other")}), Values{});
  EXPECT_EQ(Follow({BrokerSets("1", kKeyStore, std::nullopt)}), Values{});
}

// --- Other brokers in answers.

TEST_F(PublisherTest, AnswersListTheLiveBrokersOfTheClientsListener) {
  Follow({LiveBroker(2), LiveBroker(3, "OTHER"), LiveBroker(4),
          BrokerChange({.broker_id = 4, .fenced = 1})});
  EXPECT_EQ(Addresses(Metadata().brokers), "127.0.0.1:9092/ host2:9002/rack2");
  EXPECT_EQ(Addresses(Call(proto::DescribeClusterRequest(), 2).brokers),
            "127.0.0.1:9092/ host2:9002/rack2");
  const auto all = Call(proto::DescribeClusterRequest{.include_fenced_brokers = true}, 2).brokers;
  ASSERT_EQ(all.size(), 3u);
  EXPECT_TRUE(all[2].broker_id == 4 && all[2].is_fenced);
  listener.bound.listener_name = "OTHER";
  EXPECT_EQ(Addresses(Metadata().brokers), "host3:9003/rack3");
}

TEST_F(PublisherTest, PartitionHasNoLeaderThatTheClientCannotReach) {
  Follow({LiveBroker(2), Topic("t"), Replicas(0, {2})});
  EXPECT_EQ(FirstPartition().leader_id, 2);
  EXPECT_EQ(FirstPartition().error_code, kNone);
  Follow({LiveBroker(2, "OTHER")});
  EXPECT_EQ(FirstPartition().leader_id, kNoLeader);
  EXPECT_EQ(FirstPartition().error_code, kListenerNotFound);
  EXPECT_EQ(FirstPartition(5).error_code, kLeaderNotAvailable);
  Follow({Election(0, 9)});
  EXPECT_EQ(FirstPartition().error_code, kLeaderNotAvailable);
}

TEST_F(PublisherTest, ReplicasOfFencedBrokersAndFailedDirectoriesAreOffline) {
  Follow({LiveBroker(2), LiveBroker(3), LiveBroker(4), Topic("t"), Replicas(0, {2, 3, 4, 5})});
  EXPECT_EQ(FirstPartition().offline_replicas, Ids{5});
  Follow({BrokerChange({.broker_id = 3, .fenced = 1}),
          BrokerChange({.broker_id = 4, .log_dirs = {kOtherId}})});
  EXPECT_EQ(FirstPartition().offline_replicas, (Ids{3, 4, 5}));
}

TEST_F(PublisherTest, FetchFromADeposedLeaderNamesTheNewLeader) {
  Follow({LiveBroker(2), Topic("t"), Replicas(0, {1, 2})});
  Elect(2);
  proto::FetchRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = kTopicId;
  topic.partitions.emplace_back().current_leader_epoch = 0;
  const auto response = Call(request, 16);
  const auto& leader = response.responses.at(0).partitions.at(0).current_leader;
  EXPECT_EQ(leader.leader_id, 2);
  EXPECT_EQ(leader.leader_epoch, 1);
  EXPECT_EQ(Addresses(response.node_endpoints), "host2:9002/rack2");
}

// --- Coordinators.

TEST_F(PublisherTest, FollowerLoadsNoShardAndNamesTheLeader) {
  MakeOffsetsTopic(2);
  EXPECT_TRUE(runtime().All().empty());
  EXPECT_EQ(Commit(TestMember(), 5), kNotCoordinator);
  const auto found = Call(proto::FindCoordinatorRequest{"g"}, 3);
  EXPECT_EQ(absl::StrCat(found.node_id, " ", found.host, ":", found.port), "2 host2:9002");
  Follow({BrokerChange({.broker_id = 2, .fenced = 1})});
  EXPECT_EQ(FindCoordinator(), kCoordinatorNotAvailable);
}

TEST_F(PublisherTest, ShardResignsOnLossAndLoadsOnElection) {
  MakeOffsetsTopic(1);
  TestMember member;
  ASSERT_EQ(Commit(member, 5), kNone);
  Join(member);
  ASSERT_FALSE(member.join->answered());
  Elect(2);
  EXPECT_EQ(member.Joined().error_code, kNotCoordinator);
  EXPECT_TRUE(runtime().All().empty());
  Elect(1);
  EXPECT_EQ(Call(proto::FindCoordinatorRequest{"g"}, 3).node_id, 1);
  EXPECT_EQ(Committed(), 5);
}

TEST_F(PublisherTest, OnlyANewLeaderEpochReloadsTheShard) {
  MakeOffsetsTopic(1);
  const CoordinatorRuntime::ShardPtr first = runtime().Find("g");
  Follow({Isr(0, {1})});
  EXPECT_EQ(runtime().Find("g"), first);
  Follow({Election(0, 2), Election(0, 1)});
  EXPECT_EQ(first->phase(), CoordinatorShard::Phase::kStopped);
  EXPECT_EQ(runtime().Find("g")->leader_epoch(), 2);
  EXPECT_EQ(Commit(TestMember(), 5), kNone);
}

TEST_F(PublisherTest, DeposedShardConfirmsNothing) {
  MakeOffsetsTopic(1);
  file_io.set_immediate(false);
  const std::shared_ptr<Exchange> commit = Send(TestMember().CommitRequest(5), 9);
  file_io.set_immediate(true);
  file_io.RunAll();  // The news of the sync waits in the lane, ahead of the resignation.
  ASSERT_FALSE(commit->answered());
  Elect(2);
  EXPECT_EQ(CommitError(*commit), kNotCoordinator);
}

TEST_F(PublisherTest, ShardNeverWritesUnderALaterEpoch) {
  MakeOffsetsTopic(1);
  const TestMember member;
  ErrorCode outcome = kNone;
  broker->services().groups->Run(
      "g",
      [&](GroupTable& table) {
        Publish({Election(0, 2), Election(0, 1)});  // as another thread could in this turn
        table.CommitOffsets(member.CommitRequest(5));
      },
      [&](ErrorCode error) { outcome = error; });
  Pump();
  EXPECT_EQ(outcome, kNotCoordinator);
  const PartitionLog& log = broker->replicas().Find(kOffsetsTopicName, 0)->log();
  JournalReader reader(log, Offset(log.log_start_offset()));
  if (!reader.done()) EXPECT_EQ(RecordBatchView(reader.NextSlice().value()).leader_epoch(), 0);
}

}  // namespace
}  // namespace gyre::records
