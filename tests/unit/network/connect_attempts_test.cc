#include "engine/network/connect_attempts.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace gyre {
namespace {

ConnectAttempts AttemptsAt(int address_count) {
  std::vector<SocketAddress> addresses;
  for (int i = 1; i <= address_count; ++i) {
    addresses.push_back(*ToSocketAddress({"", "10.0.0." + std::to_string(i), 7}));
  }
  return {std::make_shared<HostAddresses>(std::move(addresses)), 10'000'000'000};
}

bool TryAfterRefusal(ConnectAttempts& attempts) {
  return attempts.TryNextAfterRefusal(absl::UnavailableError(attempts.address().host()));
}

std::string MessageOf(const ConnectAttempts& attempts) {
  return std::string(attempts.WithRefusals(absl::UnavailableError("last")).message());
}

TEST(ConnectAttemptsTest, EachRoundDoublesTheTimeLimitUpToTwoSeconds) {
  ConnectAttempts attempts = AttemptsAt(2);
  for (const int64_t limit_ms : {250, 500, 1000, 2000, 2000}) {
    EXPECT_EQ(attempts.time_limit_ns(), limit_ms * 1'000'000);
    ASSERT_TRUE(TryAfterRefusal(attempts));
    attempts.NextAfterSilence();
  }
  EXPECT_EQ(MessageOf(attempts), "10.0.0.1, then last");
  attempts.OnAccepted();
  EXPECT_EQ(MessageOf(attempts), "last");
}

TEST(ConnectAttemptsTest, SilentAddressesDoNotLengthenOrHideTheRestOfTheirRound) {
  ConnectAttempts attempts = AttemptsAt(7);
  for (int i = 0; i < 5; ++i) attempts.NextAfterSilence();
  EXPECT_EQ(attempts.time_limit_ns(), 250'000'000);
  ASSERT_TRUE(TryAfterRefusal(attempts));
  EXPECT_EQ(MessageOf(attempts), "10.0.0.6, then last");
}

TEST(ConnectAttemptsTest, ARoundOfRefusalsEndsTheConnectWithAShortMessage) {
  ConnectAttempts attempts = AttemptsAt(200);
  for (int i = 1; i < 200; ++i) ASSERT_TRUE(TryAfterRefusal(attempts));
  EXPECT_FALSE(TryAfterRefusal(attempts));
  EXPECT_EQ(MessageOf(attempts),
            "10.0.0.1, then 10.0.0.2, then 10.0.0.3, then 10.0.0.4, then last");
}

}  // namespace
}  // namespace gyre
