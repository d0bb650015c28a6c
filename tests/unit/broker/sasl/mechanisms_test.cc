#include <memory>
#include <set>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/broker/security/sasl/initial_users.h"
#include "engine/broker/security/sasl/oauth_exchange.h"
#include "engine/broker/security/sasl/plain_exchange.h"
#include "engine/broker/security/sasl/scram_exchange.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/sasl/sasl_check.h"

namespace gyre {
namespace {

using namespace std::string_literals;
using Kind = SaslStep::Kind;

TEST(PlainTest, OnlyTheWholePasswordOfTheNamedUserPasses) {
  const PlainPasswords passwords{{"al", "pw"}, {"blank", ""}};
  const auto kind = [&](const std::string& text) {
    return PlainExchange(passwords).OnMessage(text).kind;
  };
  for (const auto& text : {"\0al\0pw"s, "al\0al\0pw"s}) EXPECT_EQ(kind(text), Kind::kAccepted);
  for (const auto& text : {"\0al\0p"s, "\0al\0pww"s, "\0bo\0pw"s})
    EXPECT_EQ(kind(text), Kind::kRefused);
  for (const auto& text :
       {""s, "al\0pw"s, "\0al\0pw\0"s, "\0\0pw"s, "\0blank\0"s, "admin\0al\0pw"s}) {
    EXPECT_EQ(kind(text), Kind::kMalformed) << text;
  }
}

class ScramTest : public ::testing::Test {
 protected:
  static constexpr ScramHash kHash = ScramHash::kSha256;
  static constexpr char kBare[] = "n=al=2Ci=3Dce,r=cnonce";

  ScramTest() {
    const InitialUser user{.hash = kHash, .password = "pencil", .salt = salt_};
    SetUsers({{{"al,i=ce", 1}, user.MakeCredential()}});
  }
  void SetUsers(const ScramTable& table) { users_.Set(std::make_shared<ScramTable>(table)); }
  ScramExchange Begin() { return {kHash, users_, tokens_, "snonce"}; }

  // The proof is right for the altered message, so only the check of the fields can refuse.
  Kind Finish(const std::string& without_proof, const std::string& header = "n,,") {
    ScramExchange exchange = Begin();
    const std::string auth =
        absl::StrCat(kBare, ",", exchange.OnMessage(header + kBare).reply, ",", without_proof);
    const std::string proof =
        ScramClientProof(kHash, SaltPassword(kHash, "pencil", salt_, 4096), auth);
    return exchange.OnMessage(without_proof + ",p=" + absl::Base64Escape(proof)).kind;
  }

  const std::string salt_ = absl::HexStringToBytes("000102030405060708090a0b0c0d0e0f");
  const std::string final_ = "c=biws,r=cnoncesnonce,p=+eQiptj6r3Npa6UYSZluwkAiLZLv5rbM9L/WY1vk0Uw=";
  ScramUsers users_{"key"};
  DelegationTokens tokens_{{}, Clock::Real()};
};

TEST_F(ScramTest, MessagesMatchAKnownExchange) {
  ScramExchange exchange = Begin();
  EXPECT_EQ(exchange.OnMessage("n,,"s + kBare).reply,
            "r=cnoncesnonce,s=AAECAwQFBgcICQoLDA0ODw==,i=4096");
  const SaslStep last = exchange.OnMessage(final_);
  EXPECT_EQ(last.user, "al,i=ce");
  EXPECT_EQ(last.reply, "v=QhcZm4DNopLCWdfShutUsxbDP6SaH8sumFHCsk/oTfY=");
}

TEST_F(ScramTest, FinalMessageMustRepeatHeaderAndNonce) {
  EXPECT_EQ(Finish("c=eSws,r=cnoncesnonce", "y,,"), Kind::kAccepted);
  EXPECT_EQ(Finish("c=biws,r=cnoncecnoncesnonce"), Kind::kAccepted);  // librdkafka's form
  for (const char* text : {"c=eSws,r=cnoncesnonce", "c=biws,r=cnonce", "c=biws,r=cnoncesnonceX",
                           "c=biws,r=Xcnoncesnonce", "c=biws,r=cnoncesnonce,x=y"}) {
    EXPECT_EQ(Finish(text), Kind::kMalformed) << text;
  }
}

TEST_F(ScramTest, BadFirstMessagesEndTheExchange) {
  for (const auto& text : {""s, "p=tls-unique,,n=a,r=c"s, "n,a=admin,n=a,r=c"s, "n,,n=a=2,r=c"s,
                           "n,,n=,r=c"s, "n,,n=a,r="s, "n,,m=x,n=a,r=c"s,
                           "n,,n=a,r=c,tokenauth=true"s, "n,,n=a,r=" + std::string(5000, 'c')}) {
    EXPECT_EQ(Begin().OnMessage(text).kind, Kind::kMalformed) << text;
  }
}

TEST_F(ScramTest, DeletionEndsAnOpenExchange) {
  ScramExchange exchange = Begin();
  exchange.OnMessage("n,,"s + kBare);
  SetUsers({});
  EXPECT_EQ(exchange.OnMessage(final_).kind, Kind::kRefused);
}

TEST_F(ScramTest, DecoysLookLikeTheRealUsers) {
  SetUsers({{{"java", 1}, {"1b9w3xk0z8q7m2n5c4v6h1j3lp", "", "", 8192}},
            {{"binary", 1}, {std::string(64, '\xf0'), "", "", 5000}},
            {{"hex", 1}, {"00ff00ff00ff00ff", "", "", 6000}},
            {{"other mechanism", 2}, {"Salt", "", "", 7000}}});
  std::set<int32_t> iterations;
  std::set<std::string> salts;
  for (int i = 0; i < 100; ++i) {
    const auto [decoy, exists] = users_.Find(kHash, absl::StrCat(i));
    EXPECT_FALSE(exists);
    iterations.insert(decoy.iterations);
    salts.insert(decoy.salt);
    if (decoy.iterations == 5000) {
      EXPECT_EQ(decoy.salt.size(), 64);
    } else {
      EXPECT_THAT(decoy.salt, testing::MatchesRegex(
                                  decoy.iterations == 6000 ? "[0-9a-f]{16}" : "1?[0-9a-z]{22,25}"));
    }
  }
  EXPECT_EQ(iterations, (std::set{5000, 6000, 8192}));
  EXPECT_EQ(salts.size(), 100);
}

TEST_F(ScramTest, DecoysDependOnTheKeyButNotOnSimilarNewUsers) {
  const auto salt = [](const ScramUsers& users) {
    return users.Find(kHash, "nobody").credential.salt;
  };
  const std::string before = salt(users_);
  SetUsers({{{"a", 1}, {salt_, "", "", 4096}}, {{"b", 1}, {std::string(16, '\1'), "", "", 4096}}});
  EXPECT_EQ(salt(users_), before);
  EXPECT_NE(salt(ScramUsers("a")), salt(ScramUsers("b")));
}

TEST(OAuthTest, MessageNeedsExactlyOneBearerTokenAndNoForeignId) {
  const auto kind = [](absl::string_view text) {
    return OAuthExchange([](absl::string_view token) { return TokenOwner{std::string(token), 1}; })
        .OnMessage(text)
        .kind;
  };
  EXPECT_EQ(kind("n,a=al,\1auth=bearer al\1trace=1\1\1"), Kind::kAccepted);
  for (const char* text :
       {"\1", "n,,\1\1", "n,,\1auth=Basic al\1\1", "n,,\1auth=Bearer al\1",
        "n,,\1auth=Bearer al\1k-1=v\1\1", "n,,\1auth=Bearer al\1auth=Bearer bo\1\1",
        "n,a=admin,\1auth=Bearer al\1\1"}) {
    EXPECT_EQ(kind(text), Kind::kMalformed) << text;
  }
}

TEST(SaslParsersTest, MutatedSeedsBreakNoInvariant) {
  Random random(1);
  for (const std::string& seed : SaslSeeds()) {
    for (size_t size = 1; size <= seed.size(); ++size) {
      CheckSaslInput(seed.substr(0, size));
      std::string mutated = seed;
      mutated[size - 1] = seed[random.Below(seed.size())];
      CheckSaslInput(mutated);
    }
  }
  CheckSaslInput(R"(T{"alg":"none"}|)" + std::string(20'000, '[') + std::string(20'000, ']') + "|");
}

}  // namespace
}  // namespace gyre
