// Produce as an idempotent client sees it.
#include <string>

#include "gtest/gtest.h"
#include "proto/produce.h"
#include "tests/unit/broker/broker_test_util.h"
#include "tests/unit/storage/producers/producer_batches.h"

namespace gyre {
namespace {

class IdempotentProduceTest : public BrokerTest {
 protected:
  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  }
};

TEST_F(IdempotentProduceTest, ARetryIsAnsweredOnlyWhenTheOriginalIsSettled) {
  file_io.set_immediate(false);
  const std::string bytes = IdempotentBatch(7, 0, 0);
  Send(MakeProduce("t", bytes), 9);
  const auto retry = Send(MakeProduce("t", bytes), 9);
  EXPECT_FALSE(retry->answered());
  file_io.RunAll();
  Pump();
  const auto answer =
      retry->As<proto::ProduceResponse>(9).responses.at(0).partition_responses.at(0);
  EXPECT_EQ(answer.error_code, ErrorCode::kNone);
  EXPECT_EQ(answer.base_offset, 0);
  EXPECT_EQ(answer.log_append_time_ms, kTestNow);
  EXPECT_EQ(broker->replicas().Find("t", 0)->high_watermark(), Offset(1));
}

TEST_F(IdempotentProduceTest, RefusalsNameTheNumbers) {
  Produce("t", IdempotentBatch(7, 2, 0, 3));
  const auto gap = Produce("t", IdempotentBatch(7, 2, 5));
  EXPECT_EQ(gap.error_code, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(gap.log_start_offset, 0);
  EXPECT_EQ(gap.error_message.value_or(""),
            "Producer 7 sent sequence 5 in epoch 2, but the next sequence of that epoch is 3");
  const auto fenced = Produce("t", IdempotentBatch(7, 1, 3));
  EXPECT_EQ(fenced.error_code, ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(fenced.error_message.value_or(""),
            "Producer 7 sent sequence 3 in epoch 1, but epoch 2 has replaced that epoch");
}

TEST_F(IdempotentProduceTest, TheBrokersLimitsEvictAndExpireProducers) {
  ASSERT_TRUE(Close().ok());
  options.config.producers = {.expiration_ms = 1000, .max_states = 100};
  ASSERT_TRUE(Open().ok());
  for (int64_t id = 0; id <= 100; ++id) Produce("t", IdempotentBatch(id, 0, 0));
  EXPECT_EQ(Produce("t", IdempotentBatch(0, 0, 9)).error_code, ErrorCode::kNone);
  const std::string gap = IdempotentBatch(100, 0, 9);
  EXPECT_EQ(Produce("t", gap).error_code, ErrorCode::kOutOfOrderSequenceNumber);
  AdvanceMs(1000);
  broker->WriteCheckpoints();
  EXPECT_EQ(Produce("t", gap).error_code, ErrorCode::kNone);
}

}  // namespace
}  // namespace gyre
