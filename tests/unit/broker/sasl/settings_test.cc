#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/sasl/jaas.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

using testing::HasSubstr;
using testing::Not;
using Entries = SecuritySettings::Entries;

constexpr char kMechanisms[] = "sasl.enabled.mechanisms";
constexpr char kPlainKey[] = "listener.name.a.plain.sasl.jaas.config";
constexpr char kUrl[] = "sasl.oauthbearer.jwks.endpoint.url";
constexpr char kUnsigned[] = "sasl.oauthbearer.insecure.accept.unsigned.tokens";
constexpr char kUsers[] = "sasl.scram.initial.users";

std::string PlainLine(const std::string& options) {
  return "org.apache.kafka.common.security.plain.PlainLoginModule required " + options + ";";
}

absl::StatusOr<SaslSettings> Read(Entries entries) {
  entries.emplace("listener.security.protocol.map", "A:SASL_SSL,B:SASL_SSL");
  return ReadSaslSettings(SecuritySettings(std::move(entries)),
                          {{.endpoint = {"A"}}, {.endpoint = {"PLAINTEXT"}}, {.endpoint = {"B"}}});
}

TEST(JaasTest, QuotesEscapesAndCommentsReadAsInJava) {
  const auto module = ParseJaasLine(R"(a.B$C REQUIRED /* ; */ k=old k = w-1.x // ;
      "user_bob@x.org"='a"b' e="\"\\\n\101\q\351//" none="";)");
  ASSERT_TRUE(module.ok()) << module.status();
  EXPECT_EQ(module->class_name, "a.B$C");
  EXPECT_EQ(module->options,
            (std::map<std::string, std::string>{
                {"k", "w-1.x"}, {"user_bob@x.org", "a\"b"}, {"e", "\"\\\nAqé//"}, {"none", ""}}));
}

TEST(JaasTest, ErrorsGiveThePlaceAndTheFix) {
  for (const auto& [text, wanted] : std::map<std::string, std::string>{
           {"C required\np=123abc;", "line 2, column 3: expected a value; put the value in quotes"},
           {"C required p=a+b;", "in quotes"},
           {"C required p=a", "';'"},
           {"C p=a;", "requisite"},
           {"C required p='a\n';", "closing quote"},
           {"C required p=\u201ca\u201d;", "column 14: expected a plain character instead"},
           {"C required \u00a0p='a';", "no-break space"},
           {"C required p='a';\u00a0", "no-break space"},
           {"C required # note\n;", "// before a comment"},
           {"C required; D required;", "exactly one"}}) {
    EXPECT_THAT(ParseJaasLine(text).status().ToString(), HasSubstr(wanted));
  }
}

TEST(JaasTest, AFileReadsAsItsEditorShowedTheText) {
  const JaasFile file = ParseJaasFile("\ufeffA {\r// note\rC required p='\u201c';\r};").value();
  EXPECT_EQ(file.at("A").at(0).Option("p"), "\u201c");
  EXPECT_THAT(ParseJaasFile({"A\0{\0", 4}).status().ToString(), HasSubstr("UTF-16"));
}

TEST(SaslSettingsTest, AJavaPropertyInAJaasFileDoesNotBecomeThePassword) {
  const std::string path = testing::TempDir() + "/property.conf";
  std::ofstream(path) << "KafkaServer {" << PlainLine("user_a='}${' user_b='${secret}'") << "};";
  EXPECT_THAT(Read({{kMechanisms, "PLAIN"}, {"sasl.jaas.file", path}}).status().ToString(),
              HasSubstr("user_b refers to a Java system property"));
}

TEST(SaslSettingsTest, MechanismPrefixBeatsListenerPrefixBeatsTheBareKey) {
  const SaslSettings sasl =
      Read({{kMechanisms, "SCRAM-SHA-256, SCRAM-SHA-512"},
            {"listener.name.b.sasl.enabled.mechanisms", "OAUTHBEARER"},
            {kUnsigned, "true"},
            {"connections.max.reauth.ms", "10000"},
            {"listener.name.a.connections.max.reauth.ms", "20000"},
            {"listener.name.a.scram-sha-512.connections.max.reauth.ms", "30000"}})
          .value();
  ASSERT_EQ(sasl.listeners.size(), 2);
  EXPECT_EQ(sasl.listeners[0].mechanisms.at(0).max_lifetime_ms, 20000);
  EXPECT_EQ(sasl.listeners[0].mechanisms.at(1).max_lifetime_ms, 30000);
  EXPECT_EQ(sasl.listeners[1].mechanisms.at(0).max_lifetime_ms, 10000);
  EXPECT_THAT(sasl.warnings, testing::ElementsAre(HasSubstr("B accepts unsigned tokens")));
}

TEST(SaslSettingsTest, JaasLineBeatsTheListenersSectionBeatsKafkaServer) {
  const std::string path = testing::TempDir() + "/jaas.conf";
  std::ofstream(path) << "KafkaServer {" << PlainLine("username=x user_all=p")
                      << "};\na.KafkaServer {" << PlainLine("user_own=p")
                      << "};\nClient { zookeeper.Module required; };";
  Entries entries{{kMechanisms, "PLAIN"}, {"sasl.jaas.file", path}};
  EXPECT_EQ(Read(entries).value().listeners[0].passwords, (PlainPasswords{{"own", "p"}}));
  EXPECT_EQ(Read(entries).value().listeners[1].passwords, (PlainPasswords{{"all", "p"}}));
  entries[kPlainKey] = PlainLine("user_line=p");
  EXPECT_EQ(Read(entries).value().listeners[0].passwords, (PlainPasswords{{"line", "p"}}));
}

TEST(SaslSettingsTest, InitialUsersTakeQuotesAndSaltedPasswords) {
  const auto users = ParseInitialUsers(
                         "SCRAM-SHA-512=[name=a,password=\"x,]\",iterations=8192]\nSCRAM-SHA-256=["
                         "name=a,salt=YQ==,saltedpassword=" +
                         std::string(43, 'A') + "=]")
                         .value();
  ASSERT_EQ(users.size(), 2);
  EXPECT_EQ(users[0].password, "x,]");
  EXPECT_EQ(users[0].MakeCredential().iterations, 8192);
  EXPECT_EQ(users[1].MakeCredential().stored_key,
            DeriveScramKeys(ScramHash::kSha256, std::string(32, '\0')).stored_key);
}

TEST(SaslSettingsTest, RefusalsNameTheFixButNoSecret) {
  const std::vector<std::pair<std::string, Entries>> cases = {
      {"GSSAPI, Kafka's default, is not supported", {}},
      {"GSSAPI is not supported", {{kMechanisms, "SCRAM-SHA-256,GSSAPI"}}},
      {"delegation.token.expiry.time.ms must be",
       {{"delegation.token.secret.key", "S3CRET"}, {"delegation.token.expiry.time.ms", "0"}}},
      {"PLAIN has no users", {{kMechanisms, "PLAIN"}}},
      {"sasl.plain.allow.without.tls",
       {{kMechanisms, "PLAIN"}, {"listener.security.protocol.map", "A:SASL_PLAINTEXT"}}},
      {std::string("did you mean ") + kPlainKey,
       {{kMechanisms, "PLAIN"}, {"sasl.jaas.config", PlainLine("user_a=S3CRET")}}},
      {"in quotes", {{kMechanisms, "PLAIN"}, {kPlainKey, PlainLine("user_a=1S3CRET")}}},
      {"loads no classes",
       {{kMechanisms, "PLAIN"}, {kPlainKey, "JndiLoginModule required user_a=S3CRET;"}}},
      {"cannot run my.Ldap",
       {{kMechanisms, "PLAIN"}, {"sasl.server.callback.handler.class", "my.Ldap"}}},
      {"needs the keys", {{kMechanisms, "OAUTHBEARER"}}},
      {"remove one of the two",
       {{kMechanisms, "OAUTHBEARER"}, {kUrl, "file:k"}, {kUnsigned, "true"}}},
      {"No such file", {{kMechanisms, "OAUTHBEARER"}, {kUrl, "file:missing"}}},
      {"must begin with", {{kMechanisms, "OAUTHBEARER"}, {kUrl, "keys.json"}}},
      {"hold a password", {{kMechanisms, "OAUTHBEARER"}, {kUrl, "https://a:S3CRET@/"}}},
      {"entry 1: expected", {{kUsers, "SCRAM-SHA-512=[name=a,password=x,S3CRET]"}}},
      {"from 4096", {{kUsers, "SCRAM-SHA-512=[name=a,password=S3CRET,iterations=1]"}}},
  };
  for (const auto& [wanted, entries] : cases) {
    EXPECT_THAT(Read(entries).status().ToString(),
                AllOf(HasSubstr(wanted), Not(HasSubstr("S3CRET"))));
  }
}

}  // namespace
}  // namespace gyre
