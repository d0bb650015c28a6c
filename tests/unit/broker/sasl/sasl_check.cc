#include "tests/unit/broker/sasl/sasl_check.h"

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/broker/security/sasl/initial_users.h"
#include "engine/broker/security/sasl/jwt/key_set.h"
#include "engine/broker/security/sasl/jwt/token_check.h"
#include "engine/broker/security/sasl/oauth_exchange.h"
#include "engine/broker/security/sasl/plain_exchange.h"
#include "engine/broker/security/sasl/scram_exchange.h"
#include "engine/sasl/jaas.h"
#include "glog/logging.h"

namespace gyre {
namespace {

using namespace std::string_literals;

// Nobody here has the private keys.
std::string KeysJson() {
  return R"({"keys":[{"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",)"
         R"("y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"},)"
         R"({"kty":"RSA","kid":"r","use":"sig","e":"AQAB","n":")" +
         std::string(344, 'z') + R"("}]})";
}

// Only alice can log in, and only with her secret.
void CheckExchange(ServerExchange&& exchange, absl::string_view messages) {
  for (const absl::string_view message : absl::StrSplit(messages, '|')) {
    const SaslStep step = exchange.OnMessage(message);
    if (step.kind == SaslStep::Kind::kAccepted) {
      CHECK(step.user == "alice" && absl::StrContains(message, "secret"));
    }
    if (step.kind != SaslStep::Kind::kChallenge) return;
  }
}

absl::StatusOr<TokenOwner> OwnerOf(absl::string_view token) {
  if (token == "secret") return TokenOwner{"alice", 1};
  return CheckToken(token, TokenRules(), KeySet(), 0);
}

// The parts are encoded here, so that mutations reach the JSON.
void CheckTokenParts(absl::string_view parts) {
  static const KeySet& keys = *new KeySet(KeySet::Parse(KeysJson()).value());
  std::string token;
  for (const absl::string_view part : absl::StrSplit(parts, '|'))
    token += absl::WebSafeBase64Escape(part) + ".";
  token.pop_back();
  CHECK(!CheckToken(token, TokenRules(), keys, 1000).ok());
  const auto owner =
      CheckToken(token, {.issuer = "i", .audiences = {"a"}, .expects_unsigned = true}, keys, 1000);
  CHECK(!owner.ok() || (!owner->user.empty() && owner->lifetime_ms > 0));
}

// A line means the same inside a file.
void CheckJaas(absl::string_view text) {
  ParseJaasFile(text).IgnoreError();
  const absl::StatusOr<JaasModule> line = ParseJaasLine(text);
  if (!line.ok()) return;
  CHECK(ParseJaasFile(absl::StrCat("S {", text, "\n};")).value().at("S").at(0).options ==
        line->options);
}

}  // namespace

void CheckSaslInput(absl::string_view input) {
  if (input.empty()) return;
  const absl::string_view text = input.substr(1);
  switch (input.front()) {
    case 'P':
      return CheckExchange(PlainExchange(PlainPasswords{{"alice", "secret"}}), text);
    case 'S':
      return CheckExchange(
          ScramExchange(ScramHash::kSha256, ScramUsers("key"),
                        DelegationTokens({.secret_key = "key"}, Clock::Real()), "s"),
          text);
    case 'O':
      return CheckExchange(OAuthExchange(OwnerOf), text);
    case 'T':
      return CheckTokenParts(text);
    case 'K':
      return KeySet::Parse(text).IgnoreError();
    case 'U':
      return ParseInitialUsers(text).IgnoreError();
    default:
      return CheckJaas(text);
  }
}

std::vector<std::string> SaslSeeds() {
  const std::string claims = R"(|{"sub":"u","iss":"i","aud":["a"],"exp":9.5,"iat":0,"nbf":1}|)";
  return {
      "Palice\0alice\0secret"s,
      "Sn,,n=id,r=c,tokenauth=true|c=biws,r=cs,p=" + absl::Base64Escape(std::string(32, 'p')),
      "Sn,,n=al=2Ci,r=c,x=y|c=biws,r=cs,p=" + absl::Base64Escape(std::string(32, 'p')),
      "On,a=alice,\1auth=Bearer secret\1k=v\1\1|\1",
      R"(T{"alg":"none"})" + claims,
      R"(T{"alg":"ES256"})" + claims + std::string(64, 's'),
      R"(T{"alg":"RS256","kid":"r"})" + claims + std::string(258, 's'),
      R"(T{"alg":"PS512"})" + claims + std::string(258, 's'),
      "K" + KeysJson(),
      R"(USCRAM-SHA-256=[name=a,password="b",salt=YQ==,iterations=4096])",
      R"(Ja.B required /* c */ k="v\101\n" 'q'=w; // d)",
      "JKafkaServer { a.B optional k=v; };",
  };
}

}  // namespace gyre
