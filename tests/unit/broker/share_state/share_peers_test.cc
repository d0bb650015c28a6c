#include "engine/broker/share/channel/share_peers.h"

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "engine/base/manual_clock.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/share/state/state_fields.h"
#include "gtest/gtest.h"
#include "proto/list_offsets.h"
#include "proto/read_share_group_state.h"
#include "proto/register_broker_record.h"
#include "proto/wire/error_code.h"
#include "proto/write_share_group_state.h"
#include "tests/unit/broker/nodes/fake_nodes.h"

namespace gyre {
namespace {

class SharePeersTest : public ::testing::Test {
 protected:
  using enum DeliveryState;
  using enum ErrorCode;
  using WriteRequest = proto::WriteShareGroupStateRequest;

  static constexpr int32_t kPeer = 2;
  static constexpr Uuid kTopicId{7, 7};

  SharePeersTest() { PublishPeer(/*fenced=*/false); }
  ~SharePeersTest() override { thread_.Stop(); }

  void PublishPeer(bool fenced) {
    proto::RegisterBrokerRecord broker{.broker_id = kPeer, .fenced = fenced};
    broker.end_points = {{"PLAINTEXT", "host", 2}};
    MetadataDelta delta(metadata_.Current());
    ASSERT_TRUE(delta.Apply(EncodeMetadataRecord(broker, 0)).ok());
    metadata_.Publish(delta.Finish(metadata_.Current()->offset() + 1, 1));
    peers_.OnMetadataPublished(*metadata_.Current());
  }
  // The result is UNKNOWN_SERVER_ERROR until the call ends.
  const ShareStateResult& Call(const ShareStateRequest& request) {
    ShareStateResult& kept = results_.emplace_back(ShareStateResult{kUnknownServerError});
    peers_.Call(kPeer, request, [&kept](ShareStateResult result) { kept = std::move(result); });
    thread_.Run();
    return kept;
  }
  const ShareStateResult& Write(const char* group, int32_t partition, ShareState change = {}) {
    return Call(ShareStateRequest::Write({group, kTopicId, partition}, std::move(change)));
  }
  static void AnswerWrite(FakeNodeLink& link, int32_t partition, ErrorCode error = kNone) {
    link.Answer(WriteRequest::Response{{{kTopicId, {{partition, error}}}}});
  }

  ManualClock clock_;
  FakeNodeThread thread_{clock_};
  ClusterConfig config_;
  MetadataCache metadata_;
  ClusterContacts contacts_{config_, metadata_};
  std::deque<ShareStateResult> results_;
  SharePeers peers_{thread_, contacts_, metadata_};
};

TEST_F(SharePeersTest, WritesThatWaitBehindAnotherLeaveAsOne) {
  const auto& first = Write("g", 0);
  const auto& second = Write("g", 0, {0, 0, 5, 3, {{8, 9, kAcknowledged, 1}}});
  const auto& third = Write("g", 0, {0, 0, 2, 7, {{2, 7, kAcknowledged, 1}}});
  const auto& of_next_leader = Write("g", 0, {.leader_epoch = 1});
  FakeNodeLink& link = thread_.Link("share-write");
  AnswerWrite(link, 0);
  EXPECT_EQ(ShareStateOfFields(link.Request<WriteRequest>().topics.at(0).partitions.at(0)),
            (ShareState{0, 0, 5, 3, {{5, 9, kAcknowledged, 1}}}));
  AnswerWrite(link, 0, kFencedLeaderEpoch);
  EXPECT_EQ((std::vector{first.error, second.error, third.error, of_next_leader.error}),
            (std::vector{kNone, kFencedLeaderEpoch, kFencedLeaderEpoch, kUnknownServerError}));
}

TEST_F(SharePeersTest, ARequestHoldsTheWaitingPartitionsOfOneGroup) {
  for (int32_t busy = 0; busy < 4; ++busy) Write("g", busy);
  Write("a", 10);
  Write("b", 11);
  Write("a", 12);
  FakeNodeLink& link = *thread_.Links("share-write").at(0);
  AnswerWrite(link, 0);
  const auto request = link.Request<WriteRequest>();
  EXPECT_EQ(request.group_id, "a");
  ASSERT_EQ(request.topics.at(0).partitions.size(), 2u);
  EXPECT_EQ(request.topics[0].partitions[1].partition, 12);
}

TEST_F(SharePeersTest, SearchForARequestEndsAmongManyWritesOfABusyPartition) {
  for (int count = 0; count <= 1'000; ++count) Write("g", 0);
  Write("g", 1);
  ASSERT_EQ(thread_.Links("share-write").size(), 1u);
  FakeNodeLink& link = thread_.Link("share-write");
  AnswerWrite(link, 0);
  EXPECT_EQ(link.Request<WriteRequest>().topics.at(0).partitions.size(), 2u);
}

TEST_F(SharePeersTest, RangesOfAPeerArriveInOrder) {
  const auto& read = Call(ShareStateRequest::Read({"g", kTopicId, 0}, 3));
  proto::ReadShareGroupStateResponse::Partition answer{
      .state_epoch = 4, .start_offset = 5, .state_batches = {{9, 9, 4, 1}, {0, 6, 2, 1}}};
  thread_.Link("share-read").Answer(proto::ReadShareGroupStateResponse{{{kTopicId, {answer}}}});
  EXPECT_EQ(read.state,
            (ShareState{4, 0, 5, -1, {{5, 6, kAcknowledged, 1}, {9, 9, kArchived, 1}}}));
}

TEST_F(SharePeersTest, IncompleteAnswersAndFencedPeersCountAsLostConnections) {
  const auto& left_out = Write("g", 0);
  AnswerWrite(thread_.Link("share-write"), 1);
  EXPECT_EQ(left_out.error, kNetworkException);
  const auto& unanswered = Write("g", 0);
  PublishPeer(/*fenced=*/true);
  EXPECT_EQ(unanswered.error, kNetworkException);
}

TEST_F(SharePeersTest, LatestOffsetIsAskedForAsAConsumerDoes) {
  int64_t latest = 0;
  peers_.AskLatestOffset(kPeer, {"t", 3}, [&](ErrorCode, int64_t offset) { latest = offset; });
  thread_.Run();
  FakeNodeLink& link = thread_.Link("share-lag");
  const auto request = link.Request<proto::ListOffsetsRequest>();
  EXPECT_EQ(request.replica_id, -1);
  EXPECT_EQ(request.topics.at(0).partitions.at(0).timestamp, -1);
  EXPECT_EQ(request.topics[0].partitions[0].current_leader_epoch, -1);
  link.Answer(proto::ListOffsetsResponse{.topics = {{"t", {{.partition_index = 3, .offset = 8}}}}});
  EXPECT_EQ(latest, 8);
}

}  // namespace
}  // namespace gyre
