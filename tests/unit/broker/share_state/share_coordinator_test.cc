// The share coordinator, its channel and the administration of offsets, in a threadless broker.
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/share/channel/broker_share_channel.h"
#include "engine/broker/share/state/share_state_messages.h"
#include "engine/storage/cleaning/log_cleaner.h"
#include "gtest/gtest.h"
#include "proto/alter_share_group_offsets.h"
#include "proto/delete_share_group_offsets.h"
#include "proto/delete_topics.h"
#include "proto/describe_share_group_offsets.h"
#include "proto/find_coordinator.h"
#include "proto/wire/error_code.h"
#include "proto/write_share_group_state.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class ShareCoordinatorTest : public TestBroker, public ::testing::Test {
 protected:
  using Request = ShareStateRequest;
  using enum ErrorCode;

  void SetUp() override {
    options.config.offsets_topic.num_partitions = 1;
    options.config.share_groups_topic.num_partitions = 1;
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("t", 2), kNone);
    key_ = {"g", broker->metadata().Current()->FindTopic("t")->id, 0};
  }
  // A call that still waits must end before the members of this class do.
  void TearDown() override { Crash(); }

  void Begin(Request request) {
    result_ = {kUnknownServerError};
    broker->services().share_state->Call(
        std::move(request), [this](ShareStateResult result) { result_ = std::move(result); });
    Pump();
  }
  // Lets the time of a few attempts pass.
  const ShareStateResult& Ask(Request request) {
    Begin(std::move(request));
    Settle([&] { return result_.error != kUnknownServerError; });
    return result_;
  }
  template <typename Message>
  Message::Response Await(const Message& request, int16_t version) {
    const auto& exchange = awaited_.emplace_back(Send(request, version));
    Settle([&] { return exchange->answered(); });
    return exchange->template As<typename Message::Response>(version);
  }
  void Settle(const auto& is_done) {
    for (int round = 0; round < 300 && !is_done(); ++round) AdvanceMs(100);
  }
  void LosePower() {
    Crash();
    disk.PowerLoss(PowerLossMode::kDropUnsynced);
    ASSERT_TRUE(Open().ok());
  }

  SharePartitionKey key_;
  ShareStateResult result_;
  std::vector<std::shared_ptr<Exchange>> awaited_;
};

TEST_F(ShareCoordinatorTest, FirstCallCreatesTheTopicAndAnAnsweredWriteOutlastsAPowerLoss) {
  EXPECT_EQ(broker->metadata().Current()->FindTopic(kShareGroupsTopicName), nullptr);
  ASSERT_EQ(Ask(Request::Initialize(key_, 1, 0)).error, kNone);
  file_io.set_immediate(false);
  const ShareState change{1, 0, 3, 2, {{5, 6, DeliveryState::kAcknowledged, 1}}};
  Begin(Request::Write(key_, change));
  EXPECT_EQ(result_.error, kUnknownServerError) << "the answer did not wait for the disk";
  file_io.set_immediate(true);
  file_io.RunAll();
  Pump();
  ASSERT_EQ(result_.error, kNone);
  LosePower();
  EXPECT_EQ(Ask(Request::Read(key_, 0)).state, change);
}

TEST_F(ShareCoordinatorTest, PrunedLogGivesTheSameStateAfterAPowerLoss) {
  Ask(Request::Initialize(key_, 1, 0));
  for (int64_t start = 1; start <= 9; ++start) Ask(Request::Write(key_, {1, 0, start}));
  AdvanceMs(300'000);
  AdvanceMs(300'000);
  EXPECT_EQ(broker->replicas().Find(kShareGroupsTopicName, 0)->log().log_start_offset(), 10);
  broker->WriteCheckpoints();
  LosePower();
  EXPECT_EQ(Ask(Request::Read(key_, 0)).state, (ShareState{1, 0, 9}));
  EXPECT_TRUE(broker->Health().ok());
}

TEST_F(ShareCoordinatorTest, RetentionOfTheBrokerSparesTheState) {
  Crash();
  options.config.topic_defaults.of_flags = {{"retention.bytes", "0"}};
  ++options.seed;
  ASSERT_TRUE(Open().ok());
  ASSERT_EQ(Ask(Request::Initialize(key_, 1, 7)).error, kNone);
  broker->cleaner().ApplyRetention([](int64_t) { return absl::OkStatus(); });
  Pump();
  ASSERT_TRUE(Close().ok());
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Ask(Request::Summarize(key_)).state.start_offset, 7);
}

TEST_F(ShareCoordinatorTest, DeletedTopicTakesItsStateAlong) {
  Ask(Request::Initialize(key_, 1, 0));
  Call(proto::DeleteTopicsRequest{.topic_names = {"t"}}, 5);
  EXPECT_EQ(broker->replicas().Find(kShareGroupsTopicName, 0)->log().log_end_offset(), 2);
  Begin(Request::Summarize(key_));
  EXPECT_EQ(result_.error, kUnknownTopicOrPartition);
}

TEST_F(ShareCoordinatorTest, ChannelGivesUpInTimeAndAtAStop) {
  Crash();
  options.memory.groups.share_bytes = 1;
  ++options.seed;  // The same seed would give the next topic the id of "t".
  ASSERT_TRUE(Open().ok());
  const int64_t began_ms = clock.NowMs();
  EXPECT_EQ(Ask(Request::Initialize(key_, 1, 0)).error, kCoordinatorNotAvailable);
  EXPECT_NEAR(clock.NowMs() - began_ms, BrokerShareChannel::kRetryTimeoutMs, 1'100);
  EXPECT_TRUE(absl::StrContains(result_.message, "memory_limit_bytes"));
  Begin(Request::Initialize(key_, 1, 0));
  EXPECT_TRUE(Close().ok());
  EXPECT_EQ(result_.error, kCoordinatorNotAvailable);
}

TEST_F(ShareCoordinatorTest, ChannelDoesNotInitializeAfterAPauseOfTheProcess) {
  Begin(Request::Initialize(key_, 1, 0));
  AdvanceMs(BrokerShareChannel::kRetryTimeoutMs + 1);
  EXPECT_EQ(result_.error, kCoordinatorNotAvailable);
  EXPECT_EQ(Ask(Request::Read(key_, 0)).error, kInvalidRequest);
}

TEST_F(ShareCoordinatorTest, PeersWriteThroughTheSameTable) {
  proto::WriteShareGroupStateRequest write{"g", {{key_.topic_id, {{0, 1, 0, 4}, {1, 1, 0, 4}}}}};
  EXPECT_EQ(Call(write, 1).results.at(0).partitions.at(0).error_code, kNotCoordinator);
  Ask(Request::Initialize(key_, 1, 0));
  const auto written = Call(write, 1).results.at(0).partitions;
  EXPECT_EQ(written.at(0).error_code, kNone);
  EXPECT_EQ(written.at(1).error_code, kInvalidRequest);
  EXPECT_EQ(Ask(Request::Summarize(key_)).state.start_offset, 4);
}

TEST_F(ShareCoordinatorTest, AlteredOffsetsAreDescribedWithTheirLagUntilTheyAreDeleted) {
  Call(proto::FindCoordinatorRequest{"g"}, 3);
  Produce("t", MakeBatch("a", 10));
  const auto altered = Await(
      proto::AlterShareGroupOffsetsRequest{"g", {{"absent", {{0, 1}}}, {"t", {{0, 4}, {2, 0}}}}},
      0);
  EXPECT_EQ(altered.responses.at(0).partitions.at(0).error_code, kUnknownTopicOrPartition);
  EXPECT_EQ(altered.responses.at(1).partitions.at(0).error_code, kNone);
  EXPECT_EQ(altered.responses.at(1).partitions.at(1).error_code, kUnknownTopicOrPartition);
  Ask(Request::Write(key_, {INT32_MAX, 0, 4, 2}));

  const proto::DescribeShareGroupOffsetsRequest all{{{"g", std::nullopt}}};
  const auto described = Await(all, 1).groups.at(0).topics.at(0).partitions;
  ASSERT_EQ(described.size(), 1u);
  EXPECT_EQ(std::pair(described[0].start_offset, described[0].lag),
            (std::pair<int64_t, int64_t>(4, 4)));

  const auto deleted = Await(proto::DeleteShareGroupOffsetsRequest{"g", {{"absent"}, {"t"}}}, 0);
  EXPECT_EQ(deleted.responses.at(0).error_code, kUnknownTopicOrPartition);
  EXPECT_EQ(deleted.responses.at(1).error_code, kNone);
  const auto again = Await(proto::DeleteShareGroupOffsetsRequest{"g", {{"t"}}}, 0).responses.at(0);
  EXPECT_EQ(std::pair(again.error_code, again.topic_id),
            std::pair(kUnknownTopicOrPartition, Uuid()));
  EXPECT_TRUE(Await(all, 1).groups.at(0).topics.empty());
  EXPECT_EQ(Ask(Request::Summarize(key_)).state.start_offset, kUndecidedStartOffset);
}

}  // namespace
}  // namespace gyre
