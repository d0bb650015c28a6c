// The transaction channel of broker 1 in a cluster. The test plays brokers 2 and 3.
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/peer_queue.h"
#include "engine/broker/transactions/channel/channel_protocols.h"
#include "engine/broker/transactions/channel/cluster_transaction_channel.h"
#include "gtest/gtest.h"
#include "proto/fence_broker_record.h"
#include "proto/partition_record.h"
#include "proto/register_broker_record.h"
#include "proto/topic_record.h"
#include "tests/unit/broker/nodes/fake_nodes.h"

namespace gyre {
namespace {

using enum ErrorCode;
using enum TransactionVersion;
using ChannelErrors = std::vector<ErrorCode>;
using ChannelOutcome = std::optional<ChannelErrors>;

struct AgreeingChannel final : TransactionChannel {
  void Verify(Verification verification, Done done) override {
    WriteMarkers({}, std::move(verification.partitions), std::move(done));
  }
  void WriteMarkers(const TransactionMarker&, std::vector<TopicPartition> partitions,
                    Done done) override {
    for (const TopicPartition& each : partitions) absl::StrAppend(&asked, each.ToString(), " ");
    done(ChannelErrors(partitions.size(), kNone));
  }

  std::string asked;
};

// Broker n listens on port n, and leads partitions n and 10 + n of "t". Partition 0 has no leader.
class ClusterChannelTest : public ::testing::Test {
 protected:
  ClusterChannelTest() {
    constexpr Uuid kTopicId{7, 7};
    std::vector<std::string> records = {EncodeMetadataRecord(proto::TopicRecord{"t", kTopicId}, 0)};
    for (int32_t id = 1; id <= 3; ++id) {
      proto::RegisterBrokerRecord broker{.broker_id = id, .fenced = false};
      broker.end_points = {{"PLAINTEXT", "host", static_cast<uint16_t>(id)}};
      records.push_back(EncodeMetadataRecord(broker, 0));
    }
    for (int32_t index = 0; index <= 13; ++index) {
      proto::PartitionRecord partition{index, kTopicId, {1, 2, 3}, {1, 2, 3}};
      partition.leader = index % 10 >= 1 && index % 10 <= 3 ? index % 10 : kNoLeader;
      records.push_back(EncodeMetadataRecord(partition, 0));
    }
    Publish(records);
  }
  ~ClusterChannelTest() override { thread_.Stop(); }

  void Publish(const std::vector<std::string>& records) {
    MetadataDelta delta(metadata_.Current());
    for (const std::string& record : records) CHECK(delta.Apply(record).ok());
    metadata_.Publish(delta.Finish(metadata_.Current()->offset() + 1, 1));
    channel_.OnMetadataPublished({}, metadata_.Current());
  }

  static std::vector<TopicPartition> OfTopic(const std::vector<int32_t>& indexes) {
    std::vector<TopicPartition> partitions;
    partitions.reserve(indexes.size());
    for (const int32_t index : indexes) partitions.push_back({"t", index});
    return partitions;
  }
  TransactionChannel::Done NextOutcome() {
    return [&outcome = outcomes_.emplace_back()](ChannelErrors errors) {
      EXPECT_EQ(std::exchange(outcome, std::move(errors)), std::nullopt) << "a second answer";
    };
  }
  const ChannelOutcome& Mark(int64_t producer_id, const std::vector<int32_t>& indexes) {
    channel_.WriteMarkers({{producer_id, 4}, 9, true, k2}, OfTopic(indexes), NextOutcome());
    thread_.Run();
    return outcomes_.back();
  }
  const ChannelOutcome& Verify(const std::vector<int32_t>& indexes, TransactionVersion version = k2,
                               const std::string& id = "id") {
    channel_.Verify({id, {7, 4}, version, OfTopic(indexes)}, NextOutcome());
    thread_.Run();
    return outcomes_.back();
  }

  // The links to a broker on which a request awaits its answer.
  std::vector<FakeNodeLink*> Asking(absl::string_view purpose, int32_t broker_id) {
    std::vector<FakeNodeLink*> links = thread_.Links(purpose);
    std::erase_if(links, [broker_id](const FakeNodeLink* link) {
      return !link->has_request() || link->sent().back().address.port != broker_id;
    });
    return links;
  }
  // Answers the broker's first request, which is returned as "producer:partitions ...".
  std::string AnswerMarkers(int32_t broker_id, const std::map<int32_t, ErrorCode>& errors = {}) {
    FakeNodeLink& link = *Asking("markers", broker_id).at(0);
    proto::WriteTxnMarkersResponse response;
    std::string text;
    for (const auto& marker : link.Request<proto::WriteTxnMarkersRequest>().markers) {
      const std::vector<int32_t>& indexes = marker.topics.at(0).partition_indexes;
      absl::StrAppend(&text, marker.producer_id, ":", absl::StrJoin(indexes, ","), " ");
      // Kafka answers in the order of its hash tables.
      response.markers.insert(response.markers.begin(), {marker.producer_id, {{"t"}}});
      for (const int32_t index : indexes) {
        response.markers[0].topics[0].partitions.push_back(
            {index, errors.contains(index) ? errors.at(index) : kNone});
      }
    }
    link.Answer(response);
    return text;
  }
  std::string AnswerVerifications(int32_t broker_id, ErrorCode error = kNone) {
    FakeNodeLink& link = *Asking("verifications", broker_id).at(0);
    proto::AddPartitionsToTxnResponse response;
    std::string text;
    for (const auto& asked : link.Request<proto::AddPartitionsToTxnRequest>().transactions) {
      const std::vector<int32_t>& indexes = asked.topics.at(0).partitions;
      absl::StrAppend(&text, asked.transactional_id, asked.verify_only ? "?" : "+",
                      absl::StrJoin(indexes, ","), " ");
      response.results_by_transaction.push_back({asked.transactional_id, {{"t"}}});
      for (const int32_t index : indexes) {
        response.results_by_transaction.back().topic_results[0].results_by_partition.push_back(
            {index, error});
      }
    }
    link.Answer(response);
    return text;
  }
  std::optional<double> Metric(absl::string_view name, absl::string_view kind) {
    MetricSink sink;
    channel_.Collect(sink);
    return sink.Value(absl::StrCat("gyre_transaction_channel_", name), MetricLabel("kind", kind));
  }

  ManualClock clock_{0, 0};
  FakeNodeThread thread_{clock_};
  ClusterConfig config_;
  MetadataCache metadata_;
  ClusterContacts contacts_{config_, metadata_};
  AgreeingChannel local_;
  int32_t coordinator_ = 2;
  std::deque<ChannelOutcome> outcomes_;
  ClusterTransactionChannel channel_{{1, local_, thread_, contacts_, metadata_,
                                      [this](absl::string_view) { return coordinator_; }}};
};

// --- Markers.

TEST_F(ClusterChannelTest, EachLeaderGetsItsMarkersAndTheErrorsKeepTheCallersOrder) {
  const ChannelOutcome& outcome = Mark(7, {12, 1, 3, 0, 2, 99});
  EXPECT_EQ(local_.asked, "t-1 ");
  EXPECT_EQ(AnswerMarkers(3, {{3, kNotEnoughReplicas}}), "7:3 ");
  EXPECT_EQ(outcome, std::nullopt);
  EXPECT_EQ(AnswerMarkers(2, {{12, kInvalidProducerEpoch}}), "7:2,12 ");
  EXPECT_EQ(outcome, ChannelErrors({kInvalidProducerEpoch, kNone, kNotEnoughReplicas,
                                    kNotLeaderOrFollower, kNone, kNotLeaderOrFollower}));
}

TEST_F(ClusterChannelTest, MarkerCarriesItsEpochsAndOnlyVersion2TheTransactionVersion) {
  for (const int16_t version : {int16_t{2}, int16_t{1}}) {
    thread_.LimitVersion(ApiKey::kWriteTxnMarkers, version);
    const ChannelOutcome& outcome = Mark(7, {2});
    const auto request = Asking("markers", 2).at(0)->Request<proto::WriteTxnMarkersRequest>();
    EXPECT_EQ(request.markers.at(0).producer_epoch, 4);
    EXPECT_EQ(request.markers.at(0).coordinator_epoch, 9);
    EXPECT_TRUE(request.markers.at(0).transaction_result);
    EXPECT_EQ(request.markers.at(0).transaction_version, version == 2 ? 2 : 0);
    AnswerMarkers(2);
    EXPECT_EQ(outcome, ChannelErrors({kNone}));
  }
}

TEST_F(ClusterChannelTest, MarkersThatFindAllLinksBusyShareTheNextRequest) {
  for (int64_t producer_id = 0; producer_id < 6; ++producer_id) Mark(producer_id, {2});
  const ChannelOutcome& last = Mark(6, {12});
  EXPECT_EQ(Asking("markers", 2).size(), 4u);
  EXPECT_EQ(AnswerMarkers(2), "0:2 ");
  EXPECT_EQ(AnswerMarkers(2, {{2, kRequestTimedOut}}), "4:2 5:2 6:12 ");
  EXPECT_EQ(last, ChannelErrors({kNone}));
  EXPECT_EQ(outcomes_[5], ChannelErrors({kRequestTimedOut}));
  EXPECT_EQ(Metric("messages_total", "markers"), 7);
}

TEST_F(ClusterChannelTest, BrokerThatHangsHoldsUpNoOtherAndItsMarkersFailWhenItIsFenced) {
  for (int64_t producer_id = 0; producer_id < 10; ++producer_id) Mark(producer_id, {2});
  const ChannelOutcome& of_both = Mark(10, {2, 3});
  const ChannelOutcome& of_living = Mark(11, {3});
  EXPECT_EQ(AnswerMarkers(3), "10:3 ");
  EXPECT_EQ(AnswerMarkers(3), "11:3 ");
  EXPECT_EQ(of_living, ChannelErrors({kNone}));
  EXPECT_EQ(of_both, std::nullopt);

  Publish({EncodeMetadataRecord(proto::FenceBrokerRecord{.id = 2}, 0)});
  EXPECT_EQ(of_both, ChannelErrors({kNetworkException, kNone}));
  EXPECT_EQ(outcomes_[0], ChannelErrors({kNetworkException}));
  EXPECT_EQ(Mark(12, {2}), ChannelErrors({kNetworkException}));
  EXPECT_TRUE(Asking("markers", 2).empty());
}

TEST_F(ClusterChannelTest, CallsThatTimeOutFailTheWaitingMarkersToo) {
  for (int64_t producer_id = 0; producer_id < 10; ++producer_id) Mark(producer_id, {2});
  thread_.AdvanceMs(MarkerProtocol::kCall.timeout_ms);
  for (const ChannelOutcome& each : outcomes_) EXPECT_EQ(each, ChannelErrors({kNetworkException}));
  const ChannelOutcome& repeated = Mark(0, {2});
  AnswerMarkers(2);
  EXPECT_EQ(repeated, ChannelErrors({kNone}));
}

TEST_F(ClusterChannelTest, AnswerThatLeavesAPartitionOutConfirmsNothing) {
  const ChannelOutcome& outcome = Mark(7, {2, 12});
  Asking("markers", 2)
      .at(0)
      ->Answer(proto::WriteTxnMarkersResponse{.markers = {{7, {{"t", {{2, kNone}}}}}}});
  EXPECT_EQ(outcome, ChannelErrors({kNetworkException, kNetworkException}));
  EXPECT_EQ(Metric("bad_answers_total", "markers"), 1);
}

// --- Verifications.

TEST_F(ClusterChannelTest, VerificationGoesToTheCoordinatorOfTheMoment) {
  const ChannelOutcome& remote = Verify({1, 11}, k1);
  EXPECT_EQ(AnswerVerifications(2, kTransactionAbortable), "id?1,11 ");
  EXPECT_EQ(remote, ChannelErrors({kTransactionAbortable, kTransactionAbortable}));
  coordinator_ = kNoLeader;
  EXPECT_EQ(Verify({1}), ChannelErrors({kCoordinatorNotAvailable}));
  coordinator_ = 1;
  EXPECT_EQ(Verify({11}), ChannelErrors({kNone}));
  EXPECT_EQ(local_.asked, "t-11 ");
}

TEST_F(ClusterChannelTest, VerificationsOfOneTransactionMergeBehindTheOneUnderWay) {
  Verify({1});
  Verify({11});
  Verify({1, 11});
  const ChannelOutcome& of_other_version = Verify({1}, k1);
  EXPECT_EQ(AnswerVerifications(2), "id+1 ");
  EXPECT_EQ(AnswerVerifications(2), "id+1,11 ");
  EXPECT_EQ(outcomes_[2], ChannelErrors({kNone, kNone}));
  EXPECT_EQ(of_other_version, std::nullopt);
  EXPECT_EQ(AnswerVerifications(2), "id?1 ");
}

TEST_F(ClusterChannelTest, OnlyVersion2IsRepeatedWhileTheTransactionBeforeEnds) {
  const ChannelOutcome& of_version_1 = Verify({1}, k1);
  AnswerVerifications(2, kConcurrentTransactions);
  EXPECT_EQ(of_version_1, ChannelErrors({kConcurrentTransactions}));

  const ChannelOutcome& moved = Verify({1});
  AnswerVerifications(2, kConcurrentTransactions);
  coordinator_ = 3;
  thread_.AdvanceMs(100);
  AnswerVerifications(3);
  EXPECT_EQ(moved, ChannelErrors({kNone}));

  const ChannelOutcome& endless = Verify({1});
  for (int attempt = 0; attempt < 6; ++attempt) {
    EXPECT_EQ(endless, std::nullopt);
    AnswerVerifications(3, kConcurrentTransactions);
    thread_.AdvanceMs(100);
  }
  EXPECT_EQ(endless, ChannelErrors({kConcurrentTransactions}));
}

TEST_F(ClusterChannelTest, ErrorsBetweenBrokersDoNotReachTheProducer) {
  const ChannelOutcome& skipped = Verify({1});
  AnswerVerifications(2, kOperationNotAttempted);
  EXPECT_EQ(skipped, ChannelErrors({kCoordinatorNotAvailable}));

  const ChannelOutcome& refused = Verify({1});
  Asking("verifications", 2)
      .at(0)
      ->Answer(proto::AddPartitionsToTxnResponse{.error_code = kClusterAuthorizationFailed});
  EXPECT_EQ(refused, ChannelErrors({kInvalidTxnState}));
  EXPECT_EQ(Metric("bad_answers_total", "verifications"), 1);

  const ChannelOutcome& garbled = Verify({1});
  Asking("verifications", 2).at(0)->AnswerBytes("x");
  EXPECT_EQ(garbled, ChannelErrors({kNetworkException}));
}

TEST_F(ClusterChannelTest, FullQueueRefusesAtOnce) {
  const std::string id(30'000, 'i');
  for (int i = 0; i < 1'000 && Verify({1}, k2, id) == std::nullopt; ++i) {
  }
  EXPECT_EQ(outcomes_.back(), ChannelErrors({kNetworkException}));
  EXPECT_EQ(Metric("overflows_total", "verifications"), 1);
  EXPECT_GT(Metric("waiting_bytes", "verifications"), 0);
  EXPECT_LE(Metric("waiting_bytes", "verifications"), PeerQueueLimits().waiting_bytes);
}

// --- The queue.

TEST(PeerQueueTest, MessagesOfAKeyLeaveInOrderAndInOneRequestAtATime) {
  using Queue = PeerQueue<MarkerProtocol>;
  Random random(1);
  Queue queue({.waiting_bytes = 4'000, .request_bytes = 600});
  std::map<int64_t, std::deque<int32_t>> added;  // each message has a partition of its own
  std::vector<Queue::Batch> under_way;
  std::set<int64_t> busy;
  for (int32_t step = 0; step < 5'000 || !under_way.empty() || queue.waiting_bytes() > 0; ++step) {
    const uint64_t choice = random.Below(5);
    if (choice < 3 && step < 5'000) {
      const int64_t key = random.Between(0, 5);
      Queue::Message message{{{key, random.OneIn(3)}}, {{"t", step}}};
      if (queue.TryAdd(message)) added[key].push_back(step);
    } else if (choice == 3) {
      Queue::Batch batch = queue.TakeBatch();
      ASSERT_TRUE(!batch.empty() || !busy.empty() || queue.waiting_bytes() == 0) << step;
      std::map<int64_t, TransactionMarker> subjects;
      int64_t bytes = 0;
      for (const Queue::Message& message : batch) {
        const int64_t key = message.subject.producer.id;
        const auto [first, is_first] = subjects.emplace(key, message.subject);
        ASSERT_TRUE(is_first ? busy.insert(key).second : first->second == message.subject) << step;
        ASSERT_EQ(message.partitions[0].partition, added[key].at(0)) << step;
        added[key].pop_front();
        bytes += message.size_bytes();
      }
      ASSERT_LE(bytes, 600);
      if (!batch.empty()) under_way.push_back(std::move(batch));
    } else if (choice == 4 && !under_way.empty()) {
      std::swap(under_way[random.Below(under_way.size())], under_way.back());
      queue.Finish(under_way.back());
      for (const auto& message : under_way.back()) busy.erase(message.subject.producer.id);
      under_way.pop_back();
    }
    queue.CheckInvariants();
  }
  for (const auto& [key, left] : added) EXPECT_TRUE(left.empty()) << key;
}

}  // namespace
}  // namespace gyre
