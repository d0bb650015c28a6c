#include <cjose/cjose.h>

#include <cstdlib>
#include <fstream>
#include <memory>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/base/manual_clock.h"
#include "engine/broker/security/sasl/jwt/key_source.h"
#include "engine/broker/security/sasl/jwt/token_check.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

using testing::HasSubstr;

constexpr char kClaims[] = R"({"sub":"al","iss":"idp","aud":"kafka","iat":900,"exp":1060})";

const uint8_t* BytesOf(const std::string& text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

class Signer {
 public:
  explicit Signer(cjose_jwk_t* key) : key_(key, cjose_jwk_release) {}
  static Signer Ec(cjose_jwk_ec_curve curve = CJOSE_JWK_EC_P_256) {
    return Signer(cjose_jwk_create_EC_random(curve, nullptr));
  }
  static Signer Rsa(size_t bits) {
    return Signer(cjose_jwk_create_RSA_random(bits, nullptr, 0, nullptr));
  }

  std::string Jwks(const std::string& fields = R"("kid":"k")") const {
    const std::unique_ptr<char, void (*)(void*)> json(cjose_jwk_to_json(key_.get(), false, nullptr),
                                                      std::free);
    return absl::StrCat(R"({"keys":[7,{"kty":"oct","k":"AA"},{)", fields, ",", json.get() + 1,
                        "]}");
  }

  std::string Sign(const std::string& claims = kClaims, const char* algorithm = "ES256",
                   const char* field = "kid", const char* value = "k") const {
    const std::shared_ptr<cjose_header_t> header(cjose_header_new(nullptr), cjose_header_release);
    cjose_header_set(header.get(), "alg", algorithm, nullptr);
    cjose_header_set(header.get(), field, value, nullptr);
    const std::shared_ptr<cjose_jws_t> jws(
        cjose_jws_sign(key_.get(), header.get(), BytesOf(claims), claims.size(), nullptr),
        cjose_jws_release);
    const char* token = "";
    EXPECT_TRUE(cjose_jws_export(jws.get(), &token, nullptr));
    return token;
  }

 private:
  std::shared_ptr<cjose_jwk_t> key_;
};

class TokenTest : public ::testing::Test {
 protected:
  std::string Verdict(const std::string& token) const {
    const auto owner = CheckToken(token, rules_, KeySet::Parse(jwks_).value(), 1'000'000);
    return owner.ok() ? absl::StrCat(owner->user, " ", owner->lifetime_ms)
                      : std::string(owner.status().message());
  }
  std::string VerdictWith(absl::string_view from, absl::string_view to) const {
    return Verdict(signer_.Sign(absl::StrReplaceAll(kClaims, {{from, to}})));
  }

  const Signer signer_ = Signer::Ec();
  std::string jwks_ = signer_.Jwks();
  TokenRules rules_{"idp", {"other", "kafka"}};
};

TEST_F(TokenTest, EveryAlgorithmPassesUntilTheSignatureChanges) {
  const auto check = [this](const Signer& signer, const char* algorithm) {
    jwks_ = signer.Jwks();
    std::string token = signer.Sign(kClaims, algorithm);
    EXPECT_EQ(Verdict(token), "al 60000") << algorithm;
    char& changed = token[token.size() - 9];
    changed = changed == 'A' ? 'B' : 'A';
    EXPECT_EQ(Verdict(token), "the signature is wrong") << algorithm;
  };
  const Signer rsa = Signer::Rsa(2048);
  for (const char* algorithm : {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"})
    check(rsa, algorithm);
  check(signer_, "ES256");
  check(Signer::Ec(CJOSE_JWK_EC_P_384), "ES384");
  check(Signer::Ec(CJOSE_JWK_EC_P_521), "ES512");
}

TEST_F(TokenTest, KeyMustFitTheHeader) {
  EXPECT_EQ(Verdict(signer_.Sign(kClaims, "ES256", "typ", "JWT")), "al 60000");
  EXPECT_EQ(Verdict(Signer::Ec().Sign()), "the signature is wrong");
  EXPECT_EQ(Verdict(signer_.Sign(kClaims, "ES256", "kid", "z")), "no ES256 key with kid z");
  EXPECT_EQ(Verdict(Signer::Ec(CJOSE_JWK_EC_P_384).Sign(kClaims, "ES384")),
            "no ES384 key with kid k");
  EXPECT_THAT(Verdict(signer_.Sign(kClaims, "ES256", "crit", "x")), HasSubstr("crit"));
  const Signer shared(cjose_jwk_create_oct_spec(BytesOf(jwks_), jwks_.size(), nullptr));
  EXPECT_THAT(Verdict(shared.Sign(kClaims, "HS256")), HasSubstr("not HS256"));
}

TEST_F(TokenTest, UnsignedTokensPassOnlyWhereExpected) {
  const std::string token = absl::WebSafeBase64Escape(R"({"alg":"none"})") + "." +
                            absl::WebSafeBase64Escape(kClaims) + ".";
  EXPECT_EQ(Verdict(token), "the token is not signed");
  EXPECT_THAT(Verdict(token + "AAAA"), HasSubstr("not none"));
  rules_.expects_unsigned = true;
  EXPECT_EQ(Verdict(token), "al 60000");
  EXPECT_THAT(Verdict(signer_.Sign()), HasSubstr("is signed"));
}

TEST_F(TokenTest, ClaimsAreCheckedAndRefusalsExplained) {
  EXPECT_EQ(VerdictWith(R"("kafka")", R"([1,"x","kafka"])"), "al 60000");
  EXPECT_EQ(VerdictWith("900", R"(900,"nbf":1030)"), "al 60000");
  EXPECT_EQ(VerdictWith("1060", "1e308"), "al 1000000000000");
  EXPECT_EQ(VerdictWith("1060", "995"), "user al: the token expired 5 s ago");
  EXPECT_EQ(VerdictWith("idp", "idp2"), "user al: the issuer is [idp2], expected idp");
  EXPECT_EQ(VerdictWith("kafka", "web"), "user al: the audience is [web], expected other or kafka");
  EXPECT_THAT(VerdictWith("900", R"(900,"nbf":1031)"), HasSubstr("valid in 31 s"));
  EXPECT_THAT(VerdictWith("1060", R"("1060")"), HasSubstr("must be numbers"));
  EXPECT_THAT(VerdictWith("al", " "), HasSubstr("user name"));
  EXPECT_THAT(VerdictWith("al", std::string(70'000, 'a')), HasSubstr("more than"));
  for (const char* claim : {"sub", "iss", "aud", "iat", "exp"})
    EXPECT_THAT(VerdictWith(claim, "x"), HasSubstr(claim));
  rules_.user_claim = "iss";
  EXPECT_EQ(Verdict(signer_.Sign()), "idp 60000");
}

TEST_F(TokenTest, WeakKeysAndKeysForEncryptionAreSkipped) {
  EXPECT_FALSE(KeySet::Parse(Signer::Rsa(1024).Jwks()).ok());
  EXPECT_FALSE(KeySet::Parse(signer_.Jwks(R"("use":"enc")")).ok());
}

TEST_F(TokenTest, DamagedBase64IsRefusedInKeysAndTokens) {
  const std::string token = signer_.Sign();
  const std::string signed_text = token.substr(0, token.rfind('.') + 1);
  for (const std::string damaged : {"A=", "A===", "A=AA", "AAAAA=", "=", "A A", "A", ""}) {
    EXPECT_FALSE(
        KeySet::Parse(R"({"keys":[{"kty":"RSA","e":"AQAB","n":")" + damaged + "\"}]}").ok());
    EXPECT_NE(Verdict(signed_text + damaged), "al 60000") << damaged;
  }
}

TEST_F(TokenTest, KeysFollowTheirFileButSurviveItsDamage) {
  const std::string path = testing::TempDir() + "/jwks.json";
  std::ofstream(path) << jwks_;
  ManualClock clock;
  KeySource source({"file://" + path}, clock);
  const auto passes_after_writing = [&](const std::string& content) {
    std::ofstream(path) << content;
    clock.AdvanceMs(1000);
    source.RunOnce(clock.NowNs());
    return CheckToken(signer_.Sign(), rules_, *source.keys(), 0).ok();
  };
  EXPECT_TRUE(passes_after_writing("{"));
  EXPECT_EQ(source.failure_count(), 1);
  EXPECT_FALSE(passes_after_writing(Signer::Ec().Jwks()));
  EXPECT_TRUE(passes_after_writing(jwks_));
}

}  // namespace
}  // namespace gyre
