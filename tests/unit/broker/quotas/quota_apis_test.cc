// Client quotas as the requests of a client set them and meet them.
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "proto/api_versions.h"
#include "proto/create_partitions.h"
#include "proto/describe_client_quotas.h"
#include "proto/fetch.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/quotas/quota_calls.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {
namespace {

const QuotaEntity kClient = {{"client-id", "test"}};
constexpr char kProduceRate[] = "producer_byte_rate";

class QuotaApisTest : public TopicsTest {
 protected:
  ErrorCode Alter(const proto::AlterClientQuotasRequest& request) {
    return Call(request, 1).entries.at(0).error_code;
  }
  void Set(const QuotaEntity& entity, absl::string_view key, std::optional<double> value) {
    ASSERT_EQ(Alter(QuotaRequest(entity, key, value)), ErrorCode::kNone);
  }
  // The number of entities found, or the negated error code.
  int Describe(const proto::DescribeClientQuotasRequest& filter) {
    const auto response = Call(filter, 1);
    if (!response.entries.has_value()) return -static_cast<int>(response.error_code);
    return static_cast<int>(response.entries->size());
  }
  proto::FetchResponse Fetch(int64_t offset) {
    proto::FetchRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    topic.partitions.push_back({.fetch_offset = offset, .partition_max_bytes = 1 << 20});
    return Call(request, 12);
  }
  void EnqueueThrottle(ThrottleSignal* signal) override {
    muted_until_ms_ = signal->end_ns / 1'000'000;
  }

  const std::string batch_ = MakeBatch("x", 1, 30'000);
  int64_t muted_until_ms_ = 0;
};

TEST_F(QuotaApisTest, AStoredQuotaThrottlesAProducerUntilTheQuotaIsRemoved) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  Set({{"user", "ANONYMOUS"}}, kProduceRate, 1000);
  Crash();
  disk.PowerLoss(PowerLossMode::kDropUnsynced);
  ASSERT_TRUE(Open().ok());
  const auto request = MakeProduce("t", batch_);
  const auto frame_bytes = static_cast<int32_t>(proto::RequestSize(request, client_id, 9)) - 4;
  EXPECT_EQ(Call(request, 9).throttle_time_ms, frame_bytes - 10'000);
  EXPECT_EQ(muted_until_ms_, frame_bytes - 10'000);
  EXPECT_EQ(Send(MakeProduce("t", batch_, 0), 9)->kind(), ResponseKind::kNoOp);
  EXPECT_EQ(muted_until_ms_, 2 * frame_bytes - 10'000);
  EXPECT_EQ(Fetch(0).throttle_time_ms, 0);
  Set({{"user", "ANONYMOUS"}}, kProduceRate, std::nullopt);
  EXPECT_EQ(Call(request, 9).throttle_time_ms, 0);
  EXPECT_EQ(Describe({}), 0);
}

TEST_F(QuotaApisTest, BatchesLargerThanTheBurstAreDeliveredOneAtATime) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  for (int i = 0; i < 3; ++i) Produce("t", batch_);
  Set(kClient, "consumer_byte_rate", 1000);
  for (int offset = 0; offset < 3; ++offset) {
    const auto response = Fetch(offset);
    EXPECT_EQ(response.responses.at(0).partitions.at(0).records.bytes().size(), batch_.size());
    EXPECT_NEAR(response.throttle_time_ms, offset == 0 ? 20'000 : 30'000, 200);
    AdvanceMs(response.throttle_time_ms);
  }
}

TEST_F(QuotaApisTest, MutationsInDebtAreRefusedInNewVersionsAndThrottledInOldVersions) {
  constexpr ErrorCode kRefused = ErrorCode::kThrottlingQuotaExceeded;
  Set(kClient, "controller_mutation_rate", 1);
  ASSERT_EQ(CreateTopic("t", 14), ErrorCode::kNone);
  EXPECT_EQ(muted_until_ms_, 0);
  EXPECT_EQ(CreateTopic("t"), ErrorCode::kTopicAlreadyExists);
  EXPECT_EQ(CreateTopic("u"), kRefused);
  EXPECT_EQ(muted_until_ms_, 3000);
  EXPECT_EQ(Delete("t"), kRefused);
  EXPECT_EQ(AutoCreate("u"), nullptr);
  proto::CreatePartitionsRequest grow;
  grow.topics.push_back({.name = "t", .count = 16, .assignments = std::nullopt});
  EXPECT_EQ(Call(grow, 3).results.at(0).error_code, kRefused);
  EXPECT_EQ(Call(grow, 2).throttle_time_ms, 5000);
  EXPECT_EQ(Call(Request({"u"}), 5).throttle_time_ms, 6000);
  EXPECT_TRUE(Exists("u"));
  AdvanceMs(6000);
  EXPECT_EQ(Delete("t"), ErrorCode::kNone);
  EXPECT_EQ(Call(Request({"v"}), 6).throttle_time_ms, 16'000);
}

TEST_F(QuotaApisTest, HandlerTimeThrottlesAnswersWithAndWithoutAThrottleField) {
  // Advances at every reading, so that handlers take time.
  class TickingClock final : public Clock {
    int64_t NowNs() const override { return now_ns_ += 1'000'000; }
    int64_t WallTimeMs() const override { return kTestNow; }
    mutable int64_t now_ns_ = 0;
  };
  static const TickingClock ticking;
  ASSERT_TRUE(Close().ok());
  options.clock = &ticking;
  ASSERT_TRUE(Open().ok());
  Set(kClient, "request_percentage", 0.001);
  EXPECT_EQ(Call(proto::ApiVersionsRequest(), 2).throttle_time_ms, 0);
  EXPECT_EQ(Call(proto::ApiVersionsRequest(), 0).error_code, ErrorCode::kNone);
  EXPECT_EQ(muted_until_ms_, 1000);
  EXPECT_EQ(Call(proto::MetadataRequest(), 12).throttle_time_ms, 1000);
}

TEST_F(QuotaApisTest, QuotasOfAddressesReachTheNetworkAtAStartAndAtAChange) {
  Set({{"ip", "::1"}}, "connection_creation_rate", 7);
  ASSERT_TRUE(Close().ok());
  AddressRates assigned;
  options.assign_address_rates = [&](AddressRates rates) { assigned = std::move(rates); };
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(assigned.by_address, *ParseIpRates("[::1]:7"));
  EXPECT_EQ(assigned.for_others, std::nullopt);
  Set({{"ip", std::nullopt}}, "connection_creation_rate", 3);
  EXPECT_EQ(assigned.for_others, 3);
}

TEST_F(QuotaApisTest, InvalidUnchangedAndValidatedQuotasWriteNoRecord) {
  Set(kClient, kProduceRate, 5);
  const int64_t offset = broker->metadata().Current()->offset();
  constexpr ErrorCode kInvalid = ErrorCode::kInvalidRequest;
  for (const double value : {0.0, -1.0, 1.5, 1e30, std::numeric_limits<double>::quiet_NaN()}) {
    EXPECT_EQ(Alter(QuotaRequest(kClient, kProduceRate, value)), kInvalid) << value;
  }
  for (const QuotaEntity& entity :
       {QuotaEntity(), QuotaEntity{{"user", ""}}, QuotaEntity{{"ip", "localhost"}},
        QuotaEntity{{std::string(32'767, 'x'), "a"}}, QuotaEntity{{"ip", "::1"}, {"user", "a"}}}) {
    EXPECT_EQ(Alter(QuotaRequest(entity, kProduceRate, 1)), kInvalid);
    EXPECT_EQ(Alter(QuotaRequest(entity, "connection_creation_rate", 1)), kInvalid);
  }
  auto request = QuotaRequest(kClient, kProduceRate, 6);
  request.entries.push_back(request.entries[0]);
  EXPECT_EQ(Alter(request), kInvalid);
  request.entries.pop_back();
  request.entries[0].ops.push_back({.key = "unknown", .value = 1});
  EXPECT_EQ(Alter(request), kInvalid);
  request.entries[0].ops.pop_back();
  request.validate_only = true;
  EXPECT_EQ(Alter(request), ErrorCode::kNone);
  Set(kClient, kProduceRate, 5);
  Set(kClient, "unknown", std::nullopt);
  EXPECT_EQ(broker->metadata().Current()->offset(), offset);
}

TEST_F(QuotaApisTest, FiltersFindEntitiesByNameByDefaultAndByType) {
  Set({{"user", "a"}}, kProduceRate, 1);
  Set({{"user", std::nullopt}}, kProduceRate, 1);
  Set({{"user", "a"}, {"client-id", "b"}}, kProduceRate, 1);
  Set(kClient, kProduceRate, 1);
  EXPECT_EQ(Describe({}), 4);
  EXPECT_EQ(Describe({.strict = true}), 0);
  EXPECT_EQ(Describe({.components = {{"user", 0, "a"}}}), 2);
  EXPECT_EQ(Describe({.components = {{"user", 0, "a"}}, .strict = true}), 1);
  EXPECT_EQ(Describe({.components = {{"user", 1, std::nullopt}}}), 1);
  EXPECT_EQ(Describe({.components = {{"user", 2, std::nullopt}}}), 3);
  EXPECT_EQ(Describe({.components = {{"user", 2, "a"}}}), -42);
  EXPECT_EQ(Describe({.components = {{"group", 0, "a"}}}), -35);
}

}  // namespace

}  // namespace gyre
