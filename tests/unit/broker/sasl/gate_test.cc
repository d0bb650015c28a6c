#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/broker/handlers/served_apis.h"
#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/network/stream/stream.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/api_versions.h"
#include "proto/metadata.h"
#include "proto/sasl_authenticate.h"
#include "proto/sasl_handshake.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

class LoginGateTest : public BrokerTest {
 protected:
  LoginGateTest() {
    SaslSettings sasl;
    sasl.listeners.push_back({.name = "A",
                              .mechanisms = {{SaslMechanism::kPlain, 5000}},
                              .passwords = {{"al", "pw"}, {"bo", "pw"}}});
    options.sasl = std::make_shared<SaslSettings>(sasl);
    listener.bound.listener_name = "A";
    listener.login.required = true;
    Reconnect();
  }

  void Reconnect() { session.owned_login = std::make_unique<Login>(); }
  ErrorCode Handshake(int16_t version = 1) {
    return Call(proto::SaslHandshakeRequest{"PLAIN"}, version).error_code;
  }
  std::shared_ptr<Exchange> LogIn(const std::string& token = "\0al\0pw"s) {
    EXPECT_EQ(Handshake(), ErrorCode::kNone);
    return Send(proto::SaslAuthenticateRequest{token}, 2);
  }
  bool IsServed() { return Send(proto::MetadataRequest(), 9)->kind() == ResponseKind::kSend; }

  std::shared_ptr<Exchange> AfterTheDelay(std::shared_ptr<Exchange> exchange) {
    AdvanceMs(99);
    EXPECT_FALSE(exchange->answered());
    AdvanceMs(2);
    EXPECT_TRUE(exchange->answered());
    return exchange;
  }
  // Sends only the API's key, which must suffice for the gate.
  std::string CloseReason(ApiKey api, bool on_processor) {
    const std::string frame{'\0', static_cast<char>(api)};
    const char* reason =
        (on_processor ? StartOnProcessor(frame) : SendFrame(frame))->close_reason();
    return reason == nullptr ? "" : reason;
  }
};

TEST_F(LoginGateTest, NoApiPassesBeforeTheLoginOrAfterItsLifetime) {
  for (const ServedApi& api : ServedApis()) {
    if (api.key == ApiKey::kSaslHandshake) continue;
    for (const bool on_processor : {false, true}) {
      SCOPED_TRACE(absl::StrCat(ApiKeyName(api.key), on_processor ? " inline" : ""));
      Reconnect();
      EXPECT_EQ(Call(proto::ApiVersionsRequest(), 0).error_code, ErrorCode::kNone);
      EXPECT_THAT(CloseReason(api.key, on_processor), HasSubstr("without a SASL login"));
      Reconnect();
      LogIn();
      AdvanceMs(4999);
      EXPECT_TRUE(IsServed());
      AdvanceMs(1);
      EXPECT_THAT(CloseReason(api.key, on_processor), HasSubstr("expired"));
    }
  }
}

TEST_F(LoginGateTest, ListenerWithoutSettingsServesNothing) {
  listener.bound.listener_name = "B";
  EXPECT_FALSE(IsServed());
}

TEST_F(LoginGateTest, FailedApiVersionsMayBeRepeated) {
  std::string future = FrameOf(proto::ApiVersionsRequest(), 3);
  future[3] = 99;
  EXPECT_EQ(SendFrame(future)->As<proto::ApiVersionsResponse>(0).error_code,
            ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(Call(proto::ApiVersionsRequest{"-", "1"}, 3).error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(Call(proto::ApiVersionsRequest{"x", "1"}, 3).error_code, ErrorCode::kNone);
}

TEST_F(LoginGateTest, UnknownMechanismGetsTheListAfterTheDelay) {
  const auto exchange = AfterTheDelay(Send(proto::SaslHandshakeRequest{"GSSAPI"}, 1));
  const auto response = exchange->As<proto::SaslHandshakeResponse>(1);
  EXPECT_EQ(response.error_code, ErrorCode::kUnsupportedSaslMechanism);
  EXPECT_THAT(response.mechanisms, testing::ElementsAre("PLAIN"));
}

TEST_F(LoginGateTest, UnknownUserAndWrongPasswordGetTheSameBytesAfterTheDelay) {
  const auto wrong = AfterTheDelay(LogIn("\0al\0no"s));
  EXPECT_EQ(wrong->As<proto::SaslAuthenticateResponse>(2).error_code,
            ErrorCode::kSaslAuthenticationFailed);
  EXPECT_FALSE(session.login()->complete());
  Reconnect();
  EXPECT_EQ(AfterTheDelay(LogIn("\0cy\0no"s))->bytes(), wrong->bytes());
}

TEST_F(LoginGateTest, HandshakeV0IsFollowedByRawTokens) {
  Handshake(0);
  EXPECT_EQ(AfterTheDelay(Send(proto::MetadataRequest(), 9))->kind(),
            ResponseKind::kCloseConnection);
  Reconnect();
  Handshake(0);
  EXPECT_EQ(SendFrame("\0al\0pw"s)->bytes(), "\0\0\0\0"s);
  EXPECT_EQ(session.principal(), "User:al");
  EXPECT_TRUE(IsServed());
}

TEST_F(LoginGateTest, ExpiredSessionIsRenewedButNotTwiceInASecond) {
  LogIn();
  AdvanceMs(9000);
  EXPECT_EQ(LogIn()->As<proto::SaslAuthenticateResponse>(2).session_lifetime_ms, 5000);
  EXPECT_EQ(Handshake(), ErrorCode::kIllegalSaslState);
  EXPECT_EQ(Call(proto::SaslAuthenticateRequest(), 2).error_code, ErrorCode::kIllegalSaslState);
  EXPECT_TRUE(IsServed());
}

TEST_F(LoginGateTest, RenewalOverTlsBeginsAfterADelay) {
  static struct : StreamFactory {
    std::unique_ptr<Stream> NewStream(SlabPool* /*slab*/) override { return nullptr; }
  } streams;
  listener.streams = &streams;
  LogIn();
  const auto handshake = Send(proto::SaslHandshakeRequest{"PLAIN"}, 1);
  AdvanceMs(49);
  EXPECT_FALSE(handshake->answered());
  AdvanceMs(2);
  EXPECT_EQ(handshake->As<proto::SaslHandshakeResponse>(1).error_code, ErrorCode::kNone);
  EXPECT_EQ(Call(proto::SaslAuthenticateRequest{"\0al\0pw"s}, 2).error_code, ErrorCode::kNone);
}

TEST_F(LoginGateTest, RenewalAsAnotherUserEndsTheSession) {
  LogIn();
  EXPECT_THAT(AfterTheDelay(LogIn("\0bo\0pw"s))->bytes(), HasSubstr("cannot change the user"));
  EXPECT_FALSE(IsServed());
}

TEST_F(LoginGateTest, StopClosesAWaitingFailure) {
  const auto waiting = LogIn("\0al\0no"s);
  EXPECT_FALSE(waiting->holds_frame());
  broker->DropDelayed();
  EXPECT_EQ(waiting->kind(), ResponseKind::kCloseConnection);
}

}  // namespace
}  // namespace gyre
