// The requests that end the gathering of appends, and fetches from the window.
#include <memory>
#include <string>

#include "engine/metrics/exposition.h"
#include "engine/network/memory_plan.h"
#include "engine/network/request/network_send.h"
#include "engine/storage/log/write_path.h"
#include "gtest/gtest.h"
#include "proto/delete_records.h"
#include "proto/fetch.h"
#include "proto/list_offsets.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class WritePathTest : public testing::Test, public TestBroker {
 protected:
  void SetUp() override {
    options.write_path = &path_;
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
    file_io.set_immediate(false);
  }
  void TearDown() override { Crash(); }

  // Expects that only a sync, and no time, separates `exchange` from its answer.
  void FinishSync(const Exchange& exchange) {
    EXPECT_FALSE(exchange.answered());
    file_io.RunAll();
    Pump();
    EXPECT_TRUE(exchange.answered());
  }

  WritePath path_{WriteConfig(), *options.timer, clock};
};

TEST_F(WritePathTest, OnlyAcksAllStartsASync) {
  const std::string batch = MakeBatch("r");
  Produce("t", batch, 1);
  EXPECT_TRUE(file_io.idle());
  FinishSync(*Send(MakeProduce("t", batch), 9));
}

TEST_F(WritePathTest, TheLatestOffsetCountsEveryAcknowledgedRecord) {
  Produce("t", MakeBatch("r", 3), 1);
  proto::ListOffsetsRequest request;
  request.topics.emplace_back().name = "t";
  request.topics[0].partitions.emplace_back().timestamp = -1;
  const std::shared_ptr<Exchange> list = Send(request, 7);
  FinishSync(*list);
  EXPECT_EQ(list->As<proto::ListOffsetsResponse>(7).topics.at(0).partitions.at(0).offset, 3);
}

TEST_F(WritePathTest, AnAcknowledgedRecordCanBeDeletedAtOnce) {
  Produce("t", MakeBatch("r", 3), 1);
  proto::DeleteRecordsRequest request;
  request.topics.emplace_back().name = "t";
  request.topics[0].partitions.emplace_back().offset = 2;
  const std::shared_ptr<Exchange> deletion = Send(request, 2);
  FinishSync(*deletion);
  EXPECT_EQ(
      deletion->As<proto::DeleteRecordsResponse>(2).topics.at(0).partitions.at(0).low_watermark, 2);
}

TEST_F(WritePathTest, AWaitingFetchGetsItsSyncAtOnceAndItsRecordsFromTheWindow) {
  proto::FetchRequest request;
  request.max_wait_ms = 1000;
  request.min_bytes = 1;
  request.topics.emplace_back().topic = "t";
  request.topics[0].partitions.emplace_back().partition_max_bytes = 1 << 20;
  const std::shared_ptr<Exchange> fetch = Send(request, 11);
  const std::string batch = MakeBatch("r", 600, 1000);
  Produce("t", batch, 1);
  FinishSync(*fetch);
  EXPECT_TRUE(fetch->bytes().ends_with(batch.substr(batch::kMagicAt)));
  EXPECT_EQ(disk.fetched_page_count(), 0u);
  MetricSink sink;
  path_.Collect(sink);
  const auto size_bytes = static_cast<double>(batch.size());
  EXPECT_EQ(sink.Value("gyre_log_written_bytes_total", MetricLabel("method", "direct")),
            size_bytes);
  EXPECT_EQ(sink.Value("gyre_log_window_read_bytes_total", ""), size_bytes);
}

TEST_F(WritePathTest, BlocksOfTheWindowDoNotCountAsTheMemoryOfAnAnswer) {
  NetworkSend send(Buffer::CopyOf("head"));
  send.AppendCached(path_.direct_io().window.TryTake(1000).at(0));
  EXPECT_EQ(send.size_bytes(), 1004);
  EXPECT_EQ(send.memory_bytes(), 4);
}

TEST(WindowMemoryTest, TheWindowComesOutOfTheMemoryForAnswers) {
  SocketServerOptions options;
  options.listeners.resize(1);
  options.processor.connection.zero_copy_max_pinned_bytes = 0;
  options.memory_limit_bytes = LeastMemoryLimit(options);
  const int64_t answer_bytes = PlanMemory(options).value().response_bytes;
  options.cache_bytes = 1 << 30;
  const MemoryPlan plan = PlanMemory(options).value();
  EXPECT_EQ(plan.cache_bytes, answer_bytes / 4);
  EXPECT_EQ(plan.cache_bytes + plan.response_bytes, answer_bytes);
}

}  // namespace
}  // namespace gyre
