// A client's TLS, SASL and properties, without sockets.
#include <openssl/ssl.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/client/security/client_config.h"
#include "engine/client/security/client_security.h"
#include "engine/client/security/sasl_exchange.h"
#include "engine/client/security/sasl_session.h"
#include "engine/config/properties.h"
#include "engine/tls/tls_context.h"
#include "gtest/gtest.h"
#include "proto/sasl_authenticate.h"
#include "proto/sasl_handshake.h"
#include "proto/wire/writer.h"
#include "tests/unit/tls/test_certificates.h"

namespace gyre {
namespace {

void ExpectError(const absl::Status& status, absl::string_view words) {
  EXPECT_TRUE(absl::StrContains(status.message(), words)) << words << " is not in: " << status;
  EXPECT_FALSE(absl::StrContains(status.message(), "S3CRET")) << status;
}

// The example of RFC 7677, section 3.
class ScramClientTest : public ::testing::Test {
 protected:
  static constexpr char kNonce[] = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";

  absl::StatusOr<std::string> Challenge(
      absl::string_view nonce, absl::string_view rest = ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096") {
    EXPECT_EQ(exchange_.Begin("rOprNGfwEbeRWgbNEkqO").value(), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
    return exchange_.Answer(absl::StrCat(nonce, rest));
  }

  SaslCredentials credentials_{{SaslMechanism::kScramSha256, "user", "pencil", nullptr}};
  SaslExchange exchange_{credentials_};
};

TEST_F(ScramClientTest, TheProofIsRightAlsoAfterAnotherSalt) {
  ASSERT_TRUE(Challenge(kNonce, ",s=AAAA,i=4096").ok());
  EXPECT_EQ(Challenge(kNonce).value(),
            absl::StrCat("c=biws,", kNonce, ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
  EXPECT_EQ(exchange_.Answer("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").value(), "");
}

TEST_F(ScramClientTest, AServerMustProveThatItKnowsThePassword) {
  ASSERT_TRUE(Challenge(kNonce).ok());
  for (const char* verifier : {"", "v=", "v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="}) {
    ExpectError(exchange_.Answer(verifier).status(), "cannot prove");
  }
}

TEST_F(ScramClientTest, ABadChallengeGetsNoProof) {
  ExpectError(Challenge("", "").status(), "malformed");
  ExpectError(Challenge(kNonce, ",s=?,i=4096").status(), "malformed");
  ExpectError(Challenge("r=other").status(), "nonce");
  ExpectError(Challenge(kNonce, ",s=AAAA,i=1").status(), "iterations");
  ExpectError(Challenge(kNonce, ",s=AAAA,i=2000000000").status(), "iterations");
}

// Serves PLAIN by Kafka's rules for sessions, and echoes every other frame.
struct SessionBroker {
  template <typename Response>
  void Answer(const Response& response) {
    std::string& bytes = answers.emplace_back(4 + response.EncodedSize(1), '\0');
    StoreBigEndian(bytes.data(), SaslClientSession::kCorrelationId);
    wire::Writer writer(bytes.data() + 4, bytes.size() - 4);
    response.Encode(writer, 1);
  }

  void Serve(absl::string_view frame, int64_t now_ms) {
    const auto api = static_cast<ApiKey>(LoadBigEndian<int16_t>(frame.data()));
    EXPECT_EQ(std::exchange(in_login, api == ApiKey::kSaslHandshake),
              api == ApiKey::kSaslAuthenticate);
    if (api == ApiKey::kSaslHandshake) {
      EXPECT_TRUE(login_count == 0 || now_ms - login_ms >= 1000);
      Answer(proto::SaslHandshakeResponse());
    } else if (api == ApiKey::kSaslAuthenticate) {
      ++login_count;
      login_ms = now_ms;
      Answer(proto::SaslAuthenticateResponse{.session_lifetime_ms = lifetime_ms});
    } else {
      EXPECT_TRUE(login_count > 0 && (lifetime_ms == 0 || now_ms - login_ms < lifetime_ms));
      answers.emplace_back(frame);
    }
  }

  void Receive(absl::string_view bytes, int64_t now_ms) {
    while (!bytes.empty()) {
      const absl::string_view frame = bytes.substr(4, LoadBigEndian<uint32_t>(bytes.data()));
      Serve(frame, now_ms);
      bytes.remove_prefix(4 + frame.size());
    }
  }

  int64_t lifetime_ms = 0;
  int64_t login_ms = 0;
  int login_count = 0;
  bool in_login = false;
  std::deque<std::string> answers;
};

TEST(SaslRenewalTest, PipelinedRequestsKeepTheirOrderAndMeetNoExpiredSession) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Random random(seed);
    ManualClock clock;
    const auto security = ClientSecurity::Make({.sasl = SaslClientOptions()}, clock).value();
    const auto layer = security->NewLayer("", "test");
    SessionBroker broker{.lifetime_ms = static_cast<int64_t>(seed % 4) * 1800};
    std::string sent, echoed;
    layer->Start();
    for (int turn = 0; turn < 500 || !broker.answers.empty(); ++turn) {
      const bool idles = broker.answers.empty() && random.Next() % 50 == 0;
      clock.AdvanceMs(idles ? 60'000 : 20);
      if (turn < 500 && random.Next() % 3 == 0) {
        absl::StrAppend(&sent, 1000 + turn);
        layer->Send(absl::StrCat(absl::string_view("\0\0\0\4", 4), 1000 + turn));
      } else if (!broker.answers.empty()) {
        if (!layer->TakeFrame(broker.answers.front())) echoed += broker.answers.front();
        broker.answers.pop_front();
      }
      broker.Receive(layer->TakeOutput(), clock.NowNs() / 1'000'000);
    }
    EXPECT_EQ(echoed, sent);
    EXPECT_EQ(broker.login_count > 1, broker.lifetime_ms > 0);
  }
}

// Sends `message` to a TLS server that echoes, whose bytes arrive in pieces of `piece_bytes`.
std::string EchoOverTls(const TlsOptions& options, const std::string& message, int piece_bytes) {
  const auto context = TlsContext::ForServer(options).value();
  const SslPtr server = context->NewSsl();
  BIO* const to_server = BIO_new(BIO_s_mem());
  BIO* const to_client = BIO_new(BIO_s_mem());
  SSL_set_bio(server.get(), to_server, to_client);
  const auto security = ClientSecurity::Make({.tls = options}, Clock::Real()).value();
  const auto layer = security->NewLayer("localhost", "test");
  layer->Send(message);
  layer->Start();
  std::vector<char> buffer(1 << 16), scratch(5000);
  std::string echoed;
  for (std::string sent = layer->TakeOutput(); !sent.empty(); sent = layer->TakeOutput()) {
    BIO_write(to_server, sent.data(), static_cast<int>(sent.size()));
    for (int size = 0; (size = SSL_read(server.get(), buffer.data(), 1 << 16)) > 0;) {
      SSL_write(server.get(), buffer.data(), size);
    }
    for (int size = 0; (size = BIO_read(to_client, buffer.data(), piece_bytes)) > 0;) {
      absl::string_view wire(buffer.data(), static_cast<size_t>(size)), plain;
      do {
        plain = layer->Receive(&wire, absl::MakeSpan(scratch));
        absl::StrAppend(&echoed, plain);
      } while (!plain.empty());
    }
  }
  EXPECT_EQ(layer->failure(), absl::OkStatus());
  return echoed;
}

TEST(TlsClientTest, RecordsMayBeSplitOrJoinedAnywhere) {
  std::string message;
  for (int i = 0; i < 9000; ++i) absl::StrAppend(&message, i);
  TlsOptions options = TestCertificate::Authority().Options();
  for (const char* protocol : {"TLSv1.2", "TLSv1.3"}) {
    options.protocols = protocol;
    for (const int piece_bytes : {1, 1447, 1 << 16}) {
      EXPECT_TRUE(EchoOverTls(options, message, piece_bytes) == message)
          << protocol << " " << piece_bytes;
    }
  }
}

absl::StatusOr<ClientProperties> Interpret(absl::string_view text) {
  return InterpretClientProperties(ParseProperties(text).value());
}

TEST(ClientConfigTest, JavaAndLibrdkafkaNamesMeanTheSame) {
  const char* const java =
      "security.protocol = SASL_SSL\r\nacks=1\r\nssl.truststore.location=ca\r\n"
      "sasl.mechanism=SCRAM-SHA-512\r\n"
      "sasl.jaas.config=a.ScramLoginModule required \\\r\n username='al' password=\"p #w\";";
  const char* const librdkafka =
      "security.protocol=sasl_ssl\nacks=1\nssl.ca.location=ca\nsasl.mechanisms=SCRAM-SHA-512\n"
      "sasl.username=al\nsasl.password=p #w\n";
  for (const char* text : {java, librdkafka}) {
    const ClientProperties read = Interpret(text).value();
    const SaslClientOptions sasl = read.security.sasl.value_or(SaslClientOptions());
    EXPECT_EQ(sasl.mechanism, SaslMechanism::kScramSha512);
    EXPECT_EQ(sasl.user, "al");
    EXPECT_EQ(sasl.password, "p #w");
    EXPECT_EQ(read.security.tls.value_or(TlsOptions()).trust_store.path, "ca");
    EXPECT_EQ(read.unused_lines, std::vector<size_t>{2});
  }
}

TEST(ClientConfigTest, ARefusalNamesItsCauseAndNoSecret) {
  const std::string tls = "security.protocol=SSL\n";
  const std::string sasl = "security.protocol=SASL_SSL\nsasl.password=S3CRET\n";
  const std::string jaas = sasl + "sasl.mechanism=PLAIN\nsasl.jaas.config=a.B required ";
  const std::pair<std::string, const char*> cases[] = {
      {"security.protocl=SSL", "no line sets security.protocol"},
      {"security.protocol=TLS", "line 1: security.protocol: expected"},
      {"security.protocol=SSL # new", "a comment behind a value"},
      {tls + "ssl.ca.location=a\nssl.truststore.location=b", "the same setting"},
      {tls + "ssl.crl.location=a", "revocation"},
      {tls + "enable.ssl.certificate.verification=false", "always verified"},
      {sasl, "GSSAPI is not supported"},
      {sasl + "sasl.mechanism=GSSAPI", "expected PLAIN"},
      {sasl + "sasl.mechanism=PLAIN", "user name is missing"},
      {sasl + "sasl.mechanism=OAUTHBEARER", "file:///PATH"},
      {jaas + "password=\"S3CRET", "line 4: sasl.jaas.config"},
      {jaas + "username=a password=b;", "says otherwise"},
      {jaas + "username=\"a\"\u00a0password\u00a0\"S3CRET\";", "no-break space"},
      {jaas + "tokenauth=true;", "delegation tokens"},
  };
  for (const auto& [text, words] : cases) ExpectError(Interpret(text).status(), words);
}

}  // namespace
}  // namespace gyre
