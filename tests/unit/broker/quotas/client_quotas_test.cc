// The arithmetic, the precedence and the bounds of client quotas, without a broker.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/broker/quotas/client_quotas.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

const QuotaEntity kEachClient = {{"client-id", std::nullopt}};

class ClientQuotasTest : public ::testing::Test {
 protected:
  void Set(const QuotaEntity& entity, double value, const std::string& key = "producer_byte_rate") {
    rules_[entity][key] = value;
    quotas_.SetRules(std::make_shared<const QuotaRules>(rules_));
  }
  std::shared_ptr<QuotaTicket> Ticket(absl::string_view client, absl::string_view user = "u") {
    return quotas_.TicketFor(ApiKey::kProduce, absl::StrCat("User:", user), client);
  }
  // Returns the throttle time.
  int32_t Produce(size_t size_bytes, absl::string_view client = "c", absl::string_view user = "u") {
    const auto ticket = Ticket(client, user);
    if (ticket == nullptr) return 0;
    ticket->ChargeRequest(size_bytes);
    return ticket->ChargeResponse(1);
  }
  MetricSink Scrape() {
    MetricSink sink;
    quotas_.Collect(sink);
    return sink;
  }

  ManualClock clock_;
  QuotaRules rules_;
  ClientQuotas quotas_{{}, clock_, nullptr};
};

TEST_F(ClientQuotasTest, AClientIsThrottledForItsUseBeyondTenSecondsOfQuota) {
  Set(kEachClient, 50'000);
  EXPECT_EQ(Produce(500'000), 0);
  EXPECT_EQ(Produce(400'000), 8000);
  clock_.AdvanceMs(3000);
  const std::string quota = R"(quota="producer_byte_rate")";
  EXPECT_EQ(Scrape().Value("gyre_quota_throttled_requests_total", quota), 1);
  EXPECT_EQ(Scrape().Value("gyre_quota_throttle_seconds_total", quota), 8);
  EXPECT_EQ(Scrape().Value("gyre_quota_used_total", quota + R"(,client_id="c")"), 900'000);
  EXPECT_EQ(Scrape().Value("gyre_quota_debt_seconds", quota + R"(,client_id="c")"), 5);
}

TEST_F(ClientQuotasTest, EachRuleHidesTheRulesAfterItAndHasItsOwnKindOfBudget) {
  const QuotaEntity::value_type user{"user", "u"}, any_user{"user", std::nullopt};
  const QuotaEntity::value_type client{"client-id", "c"}, any_client{"client-id", std::nullopt};
  const std::vector<QuotaEntity> weakest_first = {
      {any_client},       {client}, {any_user},         {any_user, any_client},
      {any_user, client}, {user},   {user, any_client}, {user, client}};
  size_t rate = 1000;
  for (const QuotaEntity& entity : weakest_first) {
    SCOPED_TRACE(rate *= 2);
    clock_.AdvanceMs(100'000);
    Set(entity, static_cast<double>(rate));
    EXPECT_EQ(Produce(12 * rate), 2000);
    EXPECT_EQ(Produce(0, "other", "u"), entity.contains("client-id") ? 0 : 2000);
    EXPECT_EQ(Produce(0, "c", "other"), entity.contains("user") ? 0 : 2000);
  }
}

TEST_F(ClientQuotasTest, RequestsWithoutAQuotaGetNoTicket) {
  Set({{"ip", std::nullopt}}, 5, "connection_creation_rate");
  Set(kEachClient, -1);
  EXPECT_FALSE(quotas_.has_rules());
  Set({{"client-id", "c"}}, 1000);
  EXPECT_NE(Ticket("c"), nullptr);
  EXPECT_EQ(Ticket("d"), nullptr);
  EXPECT_EQ(quotas_.TicketFor(ApiKey::kFetch, "User:u", "c"), nullptr);
}

TEST_F(ClientQuotasTest, AChangedQuotaNeverLengthensADebt) {
  Set(kEachClient, 1000);
  EXPECT_EQ(Produce(40'000), 30'000);
  Set(kEachClient, 2000);
  EXPECT_EQ(Produce(0), 10'000);
  Set(kEachClient, 1);
  EXPECT_EQ(Produce(0), 10'000);
}

TEST_F(ClientQuotasTest, DebtsAreBounded) {
  Set(kEachClient, 1);
  EXPECT_EQ(Produce(INT32_MAX), 2'000'000'000);
  EXPECT_EQ(Produce(5), 65'000);
}

TEST_F(ClientQuotasTest, HandlerTimeThrottlesForAtMostOneWindowAndTheLongerTimeCounts) {
  Set(kEachClient, 1, "request_percentage");
  Set(kEachClient, 1000);
  Ticket("c")->ChargeHandlerTime(104'000'000);
  EXPECT_EQ(Produce(0), 400);
  Ticket("c")->ChargeHandlerTime(100'000'000);
  EXPECT_EQ(Produce(10'300), 1000);
  EXPECT_EQ(Ticket("c")->ChargeResponse(0), 300) << "acks=0";
  EXPECT_EQ(Produce(2000), 2300);
}

TEST_F(ClientQuotasTest, EndlessClientIdsShareABudgetAndEraseNoDebt) {
  Set(kEachClient, 1000);
  Set({{"client-id", "named"}}, 1000);
  ASSERT_EQ(Produce(60'000, "debtor"), 50'000);
  const std::string padding(400, 'x');
  for (int i = 0; i < 15'000; ++i) Produce(1000, absl::StrCat(padding, i));
  EXPECT_LT(Scrape().Value("gyre_quota_table_bytes", "").value_or(1e9),
            ClientQuotas::kMaxTableBytes + 1000);
  EXPECT_LT(Scrape().Text().size(), 200'000u);
  EXPECT_GT(Produce(1, padding + "newcomer"), 0);
  EXPECT_EQ(Produce(1, "named"), 0);
  clock_.AdvanceMs(2000);
  EXPECT_EQ(Produce(1, padding + "newcomer"), 0);
  EXPECT_EQ(Produce(0, "debtor"), 48'000);
}

TEST_F(ClientQuotasTest, GreedyConnectionsTogetherGetTheQuotaAndNoMore) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const std::string client = absl::StrCat("seed ", seed);
    SCOPED_TRACE(client);
    Random random(seed);
    const int64_t bytes_per_ms = random.Between(1, 10'000);
    Set(kEachClient, static_cast<double>(bytes_per_ms * 1000));
    const int64_t connections = random.Between(1, 4);
    const int64_t largest_ms = random.Between(1000, 14'000);
    const int64_t start_ms = clock_.NowMs();
    std::vector<int64_t> unmuted_ms(static_cast<size_t>(connections), start_ms);
    int64_t sent_bytes = 0;
    for (int step = 0; step < 300; ++step) {
      int64_t& next_ms = *std::ranges::min_element(unmuted_ms);
      clock_.AdvanceMs(next_ms - clock_.NowMs());
      const int64_t size_bytes = random.Between(1, largest_ms * bytes_per_ms);
      const int32_t throttle_ms = Produce(static_cast<size_t>(size_bytes), client);
      sent_bytes += size_bytes;
      const int64_t ahead_ms = sent_bytes / bytes_per_ms - (clock_.NowMs() - start_ms) - 10'000;
      ASSERT_LE(ahead_ms, connections * largest_ms + 1);
      ASSERT_LE(throttle_ms, std::max<int64_t>(ahead_ms + 1, 0));
      next_ms += throttle_ms;
    }
  }
}

}  // namespace

}  // namespace gyre
