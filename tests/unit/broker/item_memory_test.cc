// The memory of decoded items: deferral, its order, and the budget of waiting fetches.
#include "engine/broker/api/item_memory.h"

#include <cstddef>
#include <memory>
#include <string>

#include "engine/record/batch_builder.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/metadata.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class ItemMemoryTest : public BrokerTest {
 protected:
  void SetUp() override {
    options.memory.items = {.running_bytes = 1 << 20,
                            .waiting_bytes = 1 << 20,
                            .max_request_bytes = 4 << 20,
                            .max_answer_bytes = 1 << 20};
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  }

  // Appends one batch, and names `count` further partitions that do not exist.
  std::shared_ptr<Exchange> SendProduce(size_t count) {
    proto::ProduceRequest request = MakeProduce("t", batch_);
    request.topic_data[0].partition_data.resize(1 + count, {.index = 1});
    return Send(request, 9);
  }
  static int64_t BaseOffset(Exchange& exchange) {
    return exchange.As<proto::ProduceResponse>(9)
        .responses.at(0)
        .partition_responses.at(0)
        .base_offset;
  }
  std::shared_ptr<Exchange> SendFetch(size_t count) {
    proto::FetchRequest request{.max_wait_ms = 1000, .min_bytes = 1};
    request.topics.push_back({.topic = "t"});
    request.topics[0].partitions.resize(count, {.partition_max_bytes = 1000});
    return Send(request, 11);
  }
  void Sync() {
    file_io.set_immediate(true);
    file_io.RunAll();
    Pump();
  }

  const std::string batch_ = MakeBatch("v", 1, 20);
};

TEST_F(ItemMemoryTest, ADeferredRequestKeepsItsPlaceInItsConnection) {
  // The larger count is deferred before its size is known.
  for (const size_t count : {800, 3000}) {
    file_io.set_immediate(false);
    const auto running = SendProduce(800);
    const auto deferred = SendProduce(count);
    const auto small = SendProduce(0);
    EXPECT_FALSE(running->holds_frame());
    EXPECT_TRUE(deferred->holds_frame());
    EXPECT_TRUE(small->holds_frame());
    Sync();
    EXPECT_EQ(BaseOffset(*deferred), BaseOffset(*running) + 1);
    EXPECT_EQ(BaseOffset(*small), BaseOffset(*running) + 2);
  }
}

TEST_F(ItemMemoryTest, ARequestThatRestartsOnAHandlerKeepsItsPlaceAndHasOneEffect) {
  const std::string large =
      BatchBuilder({.codec = Codec::kGzip}).Add(-1, "key", std::string(200'000, 'v')).Build();
  int64_t offset = 0;
  // The larger count would wait for its own lease if it kept that lease.
  for (const size_t count : {0, 800}) {
    proto::ProduceRequest request = MakeProduce("t", batch_);
    const std::string plain_frame = FrameOf(request, 9);
    auto& partitions = request.topic_data[0].partition_data;
    partitions.push_back({.records = absl::string_view(large)});
    partitions.resize(2 + count, {.index = 1});
    const auto restarted = StartOnProcessor(FrameOf(request, 9));
    const auto next = StartOnProcessor(plain_frame);
    EXPECT_TRUE(restarted->holds_frame());
    EXPECT_TRUE(next->holds_frame());
    Sync();
    EXPECT_EQ(BaseOffset(*restarted), offset);
    EXPECT_EQ(BaseOffset(*next), offset + 2);
    offset += 3;
  }
  EXPECT_TRUE(session.marks.Has(SessionMarks::kHadLongRequest));
}

TEST_F(ItemMemoryTest, ARequestAboveTheBoundClosesItsConnectionAndHoldsNothing) {
  EXPECT_EQ(SendProduce(5000)->kind(), ResponseKind::kCloseConnection);
  EXPECT_EQ(BaseOffset(*SendProduce(4000)), 0);
}

TEST_F(ItemMemoryTest, TextCountsButRecordsDoNot) {
  const std::string name(30'000, '?');
  proto::MetadataRequest request;
  request.topics.emplace(40, proto::MetadataRequest::Topic{.name = name});
  EXPECT_EQ(Send(request, 9)->kind(), ResponseKind::kCloseConnection);
  EXPECT_EQ(Produce("t", std::string(2 << 20, '\0')).error_code, ErrorCode::kInvalidRecord);
}

TEST_F(ItemMemoryTest, AStopClosesTheDeferredRequests) {
  file_io.set_immediate(false);
  SendProduce(800);
  const auto deferred = SendProduce(800);
  Crash();
  EXPECT_STREQ(deferred->close_reason(), "the broker stops");
}

TEST_F(ItemMemoryTest, WaitingFetchesHaveTheirOwnBudget) {
  const auto waiting = SendFetch(1500);
  EXPECT_FALSE(waiting->answered());
  EXPECT_TRUE(SendFetch(300)->answered());
  EXPECT_FALSE(SendFetch(100)->answered());
  AdvanceMs(2000);
  EXPECT_TRUE(waiting->answered());
}

}  // namespace
}  // namespace gyre
