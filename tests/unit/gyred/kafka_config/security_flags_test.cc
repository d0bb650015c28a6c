// The security flags: prefixes, the sources of secrets, and listeners that are open by mistake.
#include <cstdlib>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/security_settings.h"
#include "gtest/gtest.h"
#include "tests/unit/gyred/kafka_config/configuring.h"
#include "tools/gyred/exposure.h"

namespace gyre {
namespace {

// The value of ssl.key.password, or the error.
std::string PasswordBy(const std::vector<std::string>& flags) {
  const Configured result(flags);
  return result.error + result.options.broker.config.security.Text("ssl.key.password");
}

TEST(SecurityFlagsTest, TheSettingsHoldTheGivenFlagsUnderKafkasKeys) {
  const Configured result({"--listeners=SASL_SSL://:1", "--ssl_client_auth=none",
                           "--listener.name.SASL_SSL.ssl_allow_dn_changes=yes",
                           "--listener.name.sasl_ssl.scram-sha-256.connections.max.reauth.ms",
                           "5"});
  const SecuritySettings::Entries expected = {
      {"ssl.client.auth", "none"},
      {"listener.name.sasl_ssl.ssl.allow.dn.changes", "true"},
      {"listener.name.sasl_ssl.scram-sha-256.connections.max.reauth.ms", "5"}};
  EXPECT_EQ(result.options.broker.config.security.entries(), expected) << result.error;
}

TEST(SecurityFlagsTest, NoListenerFallsBackToPlainTextByMistake) {
  const auto error = [](const char* flag) {
    return Configured({"--listeners=A://:1", flag}).error;
  };
  EXPECT_EQ(error("--listener_security_protocol_map=a : ssl"), "");
  EXPECT_TRUE(Has(error("--listener_security_protocol_map=B:SSL"), "A has no protocol"));
  EXPECT_TRUE(Has(error("--listener_security_protocol_map=A:TLS"), "SASL_SSL"));
  EXPECT_TRUE(Has(error("--listener_security_protocol_map=A:SSL,A:PLAINTEXT"), "two protocols"));
  EXPECT_TRUE(Has(error("--listener.name.a.ssl.client.auth=required"), "A has no protocol"));
  EXPECT_TRUE(Has(error("--listener.name.b.ssl.client.auth=required"), "no listener B"));
  EXPECT_TRUE(Has(error("--ssl_keystore_location=a.pem"), "A has no protocol"));
  EXPECT_TRUE(Has(error("--ssl_keystore_certificate_chain=PEM"), "A has no protocol"));
}

TEST(SecurityFlagsTest, AnEmptyValueDoesNotTurnClientCertificatesOff) {
  const Configured result(
      {"--listeners=SSL://:1", "--ssl_client_auth=required", "--ssl_client_auth="});
  EXPECT_TRUE(Has(result.error, "--ssl_client_auth: the value is empty"));
}

TEST(SecurityFlagsTest, ASecretComesFromAFileOrTheEnvironment) {
  for (const char* text : {"p w", "p w\n", "\ufeffp w \r\n\r\n"}) {
    EXPECT_EQ(PasswordBy({"--ssl_key_password_file=" + FileWith(text, 0640)}), "p w");
  }
  setenv("FLAGS_ssl_key_password", "p${a:b}", 1);
  EXPECT_EQ(PasswordBy({"--fromenv=ssl_key_password"}), "p${a:b}");
  EXPECT_EQ(
      PasswordBy({"--config=" + FileWith("ssl.key.password=<${env:FLAGS_ssl_key_password}>")}),
      "<p${a:b}>");
  EXPECT_EQ(PasswordBy({"--ssl_key_password=${file:" + FileWith("k=1\nk=2") + ":k}"}), "2");
  EXPECT_EQ(PasswordBy({"--ssl_key_password=${dir:/:" + FileWith("3\n") + "}"}), "3");
  EXPECT_EQ(PasswordBy({"--config=" + FileWith("ssl.key.password=4"),
                        "--ssl_key_password_file=" + FileWith("5")}),
            "5");
}

TEST(SecurityFlagsTest, AnOddlySavedSecretIsKeptWithAWarning) {
  testing::internal::CaptureStderr();
  EXPECT_EQ(PasswordBy({"--ssl_key_password_file=" + FileWith("'S3CRET\xe9'")}), "'S3CRET\xe9'");
  const std::string log = testing::internal::GetCapturedStderr();
  EXPECT_TRUE(Has(log, "quotation marks"));
  EXPECT_TRUE(Has(log, "not UTF-8"));
  EXPECT_FALSE(Has(log, "S3CRET"));
}

TEST(SecurityFlagsTest, ABadSourceOfASecretIsRefused) {
  EXPECT_TRUE(Has(PasswordBy({"--ssl_key_password_file=" + FileWith("p", 0644)}), "chmod o-rw"));
  EXPECT_TRUE(Has(PasswordBy({"--ssl_key_password_file=" + FileWith("\n")}), "is empty"));
  EXPECT_TRUE(Has(Configured({"--admin_token_file="}).error, "is empty"));
  EXPECT_TRUE(Has(PasswordBy({"--ssl_key_password=${vault:a:b}"}), "a reference must be"));
  const std::string path = FileWith("k=1");
  const std::string flag = absl::StrCat("--ssl_key_password=${file:", path, ":k}");
  EXPECT_TRUE(Has(PasswordBy({flag, "--ssl_key_password_file=" + path}), "the same secret"));
  std::ofstream(path) << "k=${file:" << path << ":k}";
  EXPECT_TRUE(Has(PasswordBy({flag}), "circle"));
  std::ofstream(path) << "other=1";
  EXPECT_TRUE(Has(PasswordBy({flag}), "has no line k="));
}

TEST(SecurityFlagsTest, ASecretAsAFlagsValueIsRefusedAndNotRepeated) {
  EXPECT_TRUE(Has(Configured({"--admin_token", "x"}).error, "--admin_token_file=PATH"));
  for (const char* flag :
       {"--admin_token=S3CRET", "--admin-token=\"S3CRET", "--admin_token S3CRET",
        "admin.token=S3CRET", "--ssl_key_password=S3CRET\xe9", "--ssl_key_password=a --S3CRET",
        "--log_dirs=a --admin_token=S3CRET", "--sasl_scram_initial_users=S3CRET",
        "--ssl_keystore_key=S3CRET${env:HOME}",
        "--listener.name.plaintext.plain.sasl.jaas.config=S3CRET"}) {
    const std::string file = FileWith(absl::StrCat("--node_id=1\n", flag));
    for (const Configured& result : {Configured({flag}), Configured({"--flagfile=" + file})}) {
      EXPECT_NE(result.error, "") << flag;
      EXPECT_FALSE(Has(result.error, "S3CRET"));
    }
  }
}

TEST(SecurityFlagsTest, SecretsAreNoBrokerConfigs) {
  EXPECT_EQ(FindBrokerSetting("ssl.keystore.password"), nullptr);
  EXPECT_NE(FindBrokerSetting("ssl.keystore.location"), nullptr);
}

TEST(ExposureTest, AnOpenListenerIsWarnedOfAndRefusedOnRequest) {
  struct Case {
    const char* properties;
    const char* rights;  // null: no stranger is admitted
  };
  for (const auto& [properties, rights] : {
           Case{"listeners=A://127.0.0.1:1,B://[::1]:1", nullptr},
           Case{"listeners=SASL_SSL://:1", nullptr},
           Case{"listeners=SSL://:1\nssl.client.auth=required", nullptr},
           Case{"listeners=A://:1\nssl.client.auth=required", "delete every topic"},
           Case{"listeners=SSL://[::]:1\nssl.client.auth=requested", "delete every topic"},
           Case{"listeners=A://:1\nauthorizer.class.name=StandardAuthorizer", "User:ANONYMOUS"},
           Case{"listeners=SASL_SSL://"
                ":1\nsasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.insecure.accept."
                "unsigned.tokens=true",
                "as any user"},
       }) {
    const Configured lax = FromProperties(properties);
    const std::string warnings = absl::StrJoin(ExposureWarnings(lax.options), "\n");
    const std::string error = FromProperties(properties, {"--require_authentication"}).error;
    EXPECT_EQ(lax.error, "");
    if (rights == nullptr) {
      EXPECT_FALSE(Has(warnings, "anybody"));
      EXPECT_EQ(error, "");
    } else {
      EXPECT_TRUE(Has(warnings, rights));
      EXPECT_TRUE(Has(error, rights));
    }
  }
}

TEST(ExposureTest, RequiredAuthenticationCoversTheAdminPages) {
  std::vector<std::string> flags = {"--require_authentication", "--admin_listener=:1"};
  EXPECT_TRUE(Has(Configured(flags).error, "--admin_token_file"));
  flags.push_back("--admin_token_file=" + FileWith("t"));
  EXPECT_EQ(Configured(flags).error, "");
}

}  // namespace
}  // namespace gyre
