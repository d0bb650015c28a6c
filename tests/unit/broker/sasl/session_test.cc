// Random clients against SaslSession, with a watcher that knows only the promises of the protocol.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/broker/security/sasl/sasl_session.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

using Admission = SaslSession::Admission;

// The token dictates the step.
class ObedientExchange : public ServerExchange {
  SaslStep OnMessage(absl::string_view token) override {
    if (token == "more") return SaslStep::Challenge("");
    if (token == "wrong") return SaslStep::Refused("wrong");
    return SaslStep::Accepted(std::string(token), "", token == "brief" ? 1500 : 0);
  }
};

struct Coverage {
  int served = 0;
  int renewals = 0;
  int expiries = 0;
};

class Walk {
 public:
  Walk(uint64_t seed, Coverage& coverage) : random_(seed), coverage_(coverage) {}

  void Step() {
    session_.CheckInvariants();
    now_ms_ += 250 * random_.Between(0, 2);
    const ApiKey api = ChooseApi();
    const Admission admission = session_.Admit(api, now_ms_);
    if (is_closed_) {
      ASSERT_EQ(admission, Admission::kNotLoggedIn);
      return;
    }
    if (api != ApiKey::kSaslHandshake) {
      ASSERT_EQ(admission == Admission::kServe, !is_exchanging_ && now_ms_ < valid_until_ms_);
    }
    switch (admission) {
      case Admission::kServe:
        ++coverage_.served;
        ASSERT_NE(user_, "");
        return;
      case Admission::kGreeting:
        ASSERT_TRUE(api == ApiKey::kApiVersions && mechanism_.empty() && ++greeting_count_ == 1);
        return session_.OnGreeted();
      case Admission::kHandshake:
        return Handshake();
      case Admission::kRawToken:
        ASSERT_EQ(user_, "");
        return Token();
      case Admission::kToken:
        return Token();
      case Admission::kInterruption:
        ASSERT_TRUE(session_.OnInterruption().closes());
        break;
      case Admission::kExpired:
        ++coverage_.expiries;
        break;
      case Admission::kNotLoggedIn:
        ASSERT_EQ(user_, "");
        break;
    }
    is_closed_ = true;
  }

 private:
  static std::unique_ptr<ServerExchange> Begin() { return std::make_unique<ObedientExchange>(); }

  template <typename T>
  T AnyOf(const std::vector<T>& choices) {
    return choices[random_.Below(choices.size())];
  }

  // Mostly the sensible request, so that walks get far.
  ApiKey ChooseApi() {
    if (random_.OneIn(10)) {
      return AnyOf<ApiKey>({ApiKey::kApiVersions, ApiKey::kSaslHandshake, ApiKey::kSaslAuthenticate,
                            ApiKey::kProduce});
    }
    if (is_exchanging_) return ApiKey::kSaslAuthenticate;
    return user_.empty() || random_.OneIn(3) ? ApiKey::kSaslHandshake : ApiKey::kProduce;
  }

  void Handshake() {
    const std::string name = mechanism_.empty() || random_.OneIn(8)
                                 ? AnyOf<std::string>({"PLAIN", "OAUTHBEARER", "plain"})
                                 : mechanism_;
    const int16_t version = random_.OneIn(8) ? 0 : 1;
    const bool is_allowed =
        !is_exchanging_ && (user_.empty() ? name != "plain" : name == mechanism_ && version == 1);
    is_closed_ = session_.OnHandshake(name, version, now_ms_).closes();
    ASSERT_NE(is_closed_, is_allowed);
    if (is_allowed && !user_.empty()) {
      ASSERT_GE(now_ms_, renewed_ms_ + 1000);
      renewed_ms_ = now_ms_;
    }
    mechanism_ = name;
    is_exchanging_ = true;
  }

  void Token() {
    ASSERT_TRUE(is_exchanging_);
    const std::string token = user_.empty() || random_.OneIn(4)
                                  ? AnyOf<std::string>({"more", "wrong", "alice", "brief"})
                                  : user_;
    const SaslAnswer answer = session_.OnToken(token, now_ms_);
    if (token == "more") {
      ASSERT_EQ(answer.kind, SaslAnswer::Kind::kContinue);
      return;
    }
    is_closed_ = token == "wrong" || (!user_.empty() && token != user_);
    ASSERT_EQ(answer.closes(), is_closed_);
    ASSERT_NE(answer.reason.empty(), is_closed_);
    if (is_closed_) return;
    int64_t lifetime_ms = mechanism_ == "PLAIN" ? limit_ms_ : 0;
    if (token == "brief")
      lifetime_ms = lifetime_ms == 0 ? 1500 : std::min<int64_t>(lifetime_ms, 1500);
    ASSERT_EQ(answer.lifetime_ms, lifetime_ms);
    ASSERT_EQ(session_.user(), token);
    coverage_.renewals += !user_.empty();
    valid_until_ms_ = lifetime_ms == 0 ? INT64_MAX : now_ms_ + lifetime_ms;
    user_ = token;
    is_exchanging_ = false;
  }

  Random random_;
  Coverage& coverage_;
  const int64_t limit_ms_ = 1000 * random_.Between(1, 2);
  const std::vector<SaslOffer> offers_{{SaslMechanism::kPlain, limit_ms_, Begin},
                                       {SaslMechanism::kOAuthBearer, 0, Begin}};
  SaslSession session_{offers_};
  int64_t now_ms_ = 0;
  int64_t valid_until_ms_ = 0;
  int64_t renewed_ms_ = -1000;
  std::string user_;
  std::string mechanism_;
  int greeting_count_ = 0;
  bool is_exchanging_ = false;
  bool is_closed_ = false;
};

TEST(SaslSessionTest, RequestsPassExactlyWhileALoginOfTheFirstUserIsValid) {
  Coverage coverage;
  for (uint64_t seed = 0; seed < 5000; ++seed) {
    Walk walk(seed, coverage);
    for (int step = 0; step < 30; ++step) ASSERT_NO_FATAL_FAILURE(walk.Step()) << "seed " << seed;
  }
  EXPECT_GT(std::min({coverage.served, coverage.renewals, coverage.expiries}), 100);
}

}  // namespace
}  // namespace gyre
