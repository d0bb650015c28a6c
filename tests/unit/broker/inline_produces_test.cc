// The Produce requests that a processor serves without a handler.
#include "engine/broker/handlers/records/inline_produces.h"

#include <cstdint>
#include <string>
#include <utility>

#include "engine/base/random.h"
#include "engine/broker/handlers/served_apis.h"
#include "engine/concurrent/stall_guard.h"
#include "engine/record/batch_builder.h"
#include "engine/record/codec_memory.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class InlineProducesTest : public BrokerTest {
 protected:
  std::string ProduceFrame(size_t value_bytes, Codec codec = Codec::kNone, int partitions = 1,
                           int16_t version = 9) {
    return FrameWith(
        BatchBuilder({.codec = codec}).Add(-1, "key", std::string(value_bytes, 'v')).Build(),
        partitions, version);
  }

  std::string FrameWith(const std::string& records, int partitions = 1, int16_t version = 9) {
    proto::ProduceRequest request = MakeProduce("t", records, /*acks=*/1);
    if (const auto topic = broker->metadata().Current()->FindTopic("t")) {
      request.topic_data[0].topic_id = topic->id;
    }
    request.topic_data[0].partition_data.resize(partitions,
                                                {.records = absl::string_view(records)});
    return FrameOf(request, version);
  }

  bool RunsInline(absl::string_view frame, ConnectionRequest* first_in_run = nullptr) {
    ConnectionRequest request;
    request.Fill(nullptr, nullptr, &session, 0, 0, Buffer::CopyOf(frame), 0, 0);
    request.first_in_run = first_in_run;
    return broker->request_handler().RunsInline(request);
  }
};

TEST_F(InlineProducesTest, OnlyAFewSmallBatchesRunInline) {
  EXPECT_FALSE(RunsInline(ProduceFrame(100))) << "the partition is unknown";
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  EXPECT_TRUE(RunsInline(ProduceFrame(16'000)));
  EXPECT_FALSE(RunsInline(ProduceFrame(20'000)));
  EXPECT_TRUE(RunsInline(ProduceFrame(1000, Codec::kNone, 64)));
  EXPECT_FALSE(RunsInline(ProduceFrame(100, Codec::kNone, 65)));
  EXPECT_TRUE(RunsInline(ProduceFrame(17'000, Codec::kNone, 32)));
  EXPECT_FALSE(RunsInline(ProduceFrame(17'000, Codec::kNone, 33)));
  EXPECT_FALSE(RunsInline(ProduceFrame(100).substr(0, 80)));
}

TEST_F(InlineProducesTest, CompressedBatchesRunInlineIfTheirWorkIsBounded) {
  ASSERT_EQ(CreateTopic("t", 1, {{"compression.type", "zstd"}}), ErrorCode::kNone);
  EXPECT_TRUE(RunsInline(ProduceFrame(100'000, Codec::kZstd, 32)));
  EXPECT_FALSE(RunsInline(ProduceFrame(100, Codec::kZstd, 33)));
  EXPECT_FALSE(RunsInline(ProduceFrame(200'000, Codec::kZstd)));
  EXPECT_FALSE(RunsInline(ProduceFrame(100, Codec::kLz4)));
  ConnectionRequest earlier;
  EXPECT_FALSE(RunsInline(ProduceFrame(100, Codec::kZstd), &earlier));
}

TEST_F(InlineProducesTest, GzipBatchesRunInlineByTheirOwnAndTheirAnnouncedSize) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  EXPECT_TRUE(RunsInline(ProduceFrame(100'000, Codec::kGzip, 32)));
  EXPECT_FALSE(RunsInline(ProduceFrame(200'000, Codec::kGzip)));
  std::string noise(16'000, '\0');
  Random(1).Fill(noise.data(), noise.size());
  const std::string full = BatchBuilder({.codec = Codec::kGzip}).Add(-1, "key", noise).Build();
  EXPECT_TRUE(RunsInline(FrameWith(full, 3)));
  EXPECT_FALSE(RunsInline(FrameWith(full, 4)));
  BatchBuilder in_transaction({.codec = Codec::kGzip, .is_transactional = true});
  EXPECT_FALSE(RunsInline(FrameWith(in_transaction.Add(-1, "key", "value").Build())));
}

TEST_F(InlineProducesTest, AProcessorExpandsAGzipBatchOnlyOnce) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  const std::string records =
      BatchBuilder({.codec = Codec::kGzip}).Add(-1, "key", std::string(1000, 'v')).Build();
  const std::string frame = FrameOf(MakeProduce("t", records, /*acks=*/0), 9);
  wire::Reader reader(frame);
  proto::RequestHeader header;
  ASSERT_TRUE(proto::DecodeRequestHeader(reader, header));
  RequestContext context(MakeExchange(frame)->TakeRequest(), nullptr,
                         &broker->services().metrics.errors, ApiKey::kProduce, 9, 0, "",
                         reader.ReadRaw(reader.remaining()));
  context.set_starts_on_processor(true);
  const CodecScope one_expansion(nullptr, 1500);
  FindServedApi(ApiKey::kProduce)->handle(broker->services(), std::move(context));
  Pump();
  EXPECT_EQ(Produce("t", records).base_offset, 1);
}

TEST_F(InlineProducesTest, APlainBatchThatItsTopicCompressesNeedsAHandler) {
  ASSERT_EQ(CreateTopic("t", 1, {{"compression.type", "gzip"}}), ErrorCode::kNone);
  for (const int16_t version : {int16_t{9}, FindServedApi(ApiKey::kProduce)->max_version}) {
    EXPECT_FALSE(RunsInline(ProduceFrame(100, Codec::kNone, 1, version))) << version;
  }
}

TEST_F(InlineProducesTest, PlainBatchesRunInlineAnywhereInARun) {
  ASSERT_EQ(CreateTopic("t", 1, {{"compression.type", "uncompressed"}}), ErrorCode::kNone);
  ConnectionRequest earlier;
  EXPECT_TRUE(RunsInline(ProduceFrame(100), &earlier));
}

TEST_F(InlineProducesTest, TheBatchesOfEveryServedVersionAreCounted) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  const ServedApi& produce = *FindServedApi(ApiKey::kProduce);
  for (int16_t version = produce.min_version; version <= produce.max_version; ++version) {
    EXPECT_TRUE(RunsInline(ProduceFrame(100, Codec::kNone, 64, version))) << version;
    EXPECT_FALSE(RunsInline(ProduceFrame(100, Codec::kNone, 65, version))) << version;
  }
}

TEST_F(InlineProducesTest, AProcessorAppendsToAWarmLogAndLeavesAColdLogToAHandler) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  const auto cold = StartOnProcessor(ProduceFrame(100));
  EXPECT_FALSE(cold->answered());
  Pump();
  EXPECT_TRUE(cold->answered());

  const auto warm = StartOnProcessor(ProduceFrame(100));
  ASSERT_TRUE(warm->answered());
  EXPECT_EQ(warm->As<proto::ProduceResponse>(9).responses[0].partition_responses[0].base_offset, 1);
}

TEST_F(InlineProducesTest, TheProcessorAnswersAProduceWhoseBatchHasBecomeDurable) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  processor_lane.Open();
  const std::string batch = MakeBatch("x");
  const proto::ProduceRequest request = MakeProduce("t", batch, /*acks=*/-1);
  Call(request, 9);
  const auto waiting = StartOnProcessor(FrameOf(request, 9));
  EXPECT_FALSE(waiting->answered());
  processor_lane.RunPosted();
  EXPECT_TRUE(waiting->answered());
}

TEST_F(InlineProducesTest, TheProcessorAnswersALargeProduceIfTheAnswerIsShort) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  processor_lane.Open();
  const auto is_answered_by_processor = [&](const proto::ProduceRequest& request) {
    file_io.set_immediate(false);
    const auto waiting = Send(request, 9);
    EXPECT_FALSE(waiting->answered());
    file_io.set_immediate(true);
    file_io.RunAll();
    processor_lane.RunPosted();
    const bool is_answered = waiting->answered();
    Pump();
    EXPECT_TRUE(waiting->answered());
    return is_answered;
  };
  const std::string small_batch = MakeBatch("x");
  EXPECT_FALSE(is_answered_by_processor(MakeProduce("t", small_batch)));

  const std::string batch = MakeBatch(std::string(20'000, 'x'));
  const proto::ProduceRequest plain = MakeProduce("t", batch);
  EXPECT_TRUE(is_answered_by_processor(plain));

  proto::ProduceRequest wide = plain;
  auto& partitions = wide.topic_data[0].partition_data;
  partitions.resize(64, {.records = absl::string_view(batch)});
  EXPECT_TRUE(is_answered_by_processor(wide));
  partitions.resize(65, {.records = absl::string_view(batch)});
  EXPECT_FALSE(is_answered_by_processor(wide));

  proto::ProduceRequest refused = plain;
  refused.topic_data[0].partition_data.push_back({.records = absl::string_view("no batch")});
  EXPECT_FALSE(is_answered_by_processor(refused));

  proto::ProduceRequest padded = plain;
  padded.topic_data.emplace_back().name = "without partitions";
  EXPECT_FALSE(is_answered_by_processor(padded));
}

TEST_F(InlineProducesTest, AStallSendsProducesToTheHandlersForAWhile) {
  constexpr int64_t kStall = 10 * StallGuard::kStallNs;
  constexpr int64_t kPauseEnd =
      (StallGuard::kPausePerStall + 1) * kStall - StallGuard::kPauseCreditNs;
  const std::string frame = ProduceFrame(100);
  InlineProduces produces;
  for (int i = 0; i < 100; ++i) produces.OnServed(frame.size(), 0, StallGuard::kStallNs - 1);
  EXPECT_TRUE(produces.Admits(frame, kStall));
  produces.OnServed(frame.size(), 0, kStall);
  EXPECT_FALSE(produces.Admits(frame, kPauseEnd - 1));
  EXPECT_TRUE(produces.Admits(frame, kPauseEnd));
}

TEST_F(InlineProducesTest, LargeAndCompressedRequestsGetAQuarterOfTheTimeAndOneBurst) {
  constexpr int64_t kTakenNs = 100'000;
  const std::string small = ProduceFrame(1000);
  for (const std::string& frame :
       {ProduceFrame(1000, Codec::kNone, 50), ProduceFrame(1000, Codec::kLz4)}) {
    InlineProduces produces;
    int served_count = 0;
    for (int64_t now_ns = 0; now_ns < 1000 * kTakenNs; now_ns += kTakenNs) {
      EXPECT_TRUE(produces.Admits(small, now_ns));
      if (!produces.Admits(frame, now_ns, [](const auto&) { return true; })) continue;
      produces.OnServed(frame.size(), now_ns, now_ns + kTakenNs);
      ++served_count;
    }
    EXPECT_EQ(served_count, (1000 + InlineProduces::kPauseCreditNs / kTakenNs) / 4);
  }
}

}  // namespace
}  // namespace gyre
