#include "engine/tls/tls_context.h"

#include <cstdio>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/metrics/metric_registry.h"
#include "engine/tls/certificate_keeper.h"
#include "glog/logging.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/tls/test_certificates.h"

namespace gyre {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr char kAnonymous[] = "User:ANONYMOUS";

std::unique_ptr<TlsContext> Server(const TlsOptions& options) {
  return TlsContext::ForServer(options).value();
}

// Shakes hands in memory, and offers the session of its previous connection.
struct Client {
  explicit Client(const TlsOptions& options) : context(TlsContext::ForClient(options).value()) {}

  // The principal, after "resumed " for a resumed session; or OpenSSL's first error.
  std::string Connect(const TlsContext& to, const std::string& host = "localhost") {
    const SslPtr client = context->NewSsl(host);
    const SslPtr server = to.NewSsl();
    BIO* ends[2] = {};
    BIO_new_bio_pair(&ends[0], 0, &ends[1], 0);
    SSL_set_bio(client.get(), ends[0], ends[0]);
    SSL_set_bio(server.get(), ends[1], ends[1]);
    if (session != nullptr) SSL_set_session(client.get(), session.get());
    for (int flight = 0; flight < 6; ++flight) {
      SSL* side = flight % 2 == 0 ? client.get() : server.get();
      char byte = 0;
      if (SSL_get_error(side, SSL_read(side, &byte, 1)) == SSL_ERROR_SSL) return TakeOpenSslError();
    }
    EXPECT_TRUE(SSL_is_init_finished(server.get()));
    session.reset(SSL_SESSION_dup(SSL_get_session(client.get())));
    suite = SSL_CIPHER_standard_name(SSL_get_current_cipher(server.get()));
    return (SSL_session_reused(server.get()) ? "resumed " : "") +
           to.PrincipalOf(server.get()).value_or("no principal");
  }

  std::unique_ptr<TlsContext> context;
  OpenSslPtr<SSL_SESSION, SSL_SESSION_free> session;
  std::string suite;
};

class TlsContextTest : public ::testing::Test {
 protected:
  const TestCertificate ca_ = TestCertificate::Authority();
  TlsOptions server_ = ca_.Options();
  TlsOptions nobody_ = {.trust_store = server_.trust_store};
  TlsOptions alice_ = ca_.Options({.common_name = "alice"});
};

TEST_F(TlsContextTest, ClientChecksTheHostUnlessToldNotTo) {
  const auto server = Server(server_);
  EXPECT_EQ(Client(nobody_).Connect(*server, "localhost"), kAnonymous);
  EXPECT_EQ(Client(nobody_).Connect(*server, "127.0.0.1"), kAnonymous);
  EXPECT_EQ(Client(nobody_).Connect(*server, "other"), "certificate verify failed");
  EXPECT_EQ(Client(nobody_).Connect(*server, "127.0.0.2"), "certificate verify failed");
  EXPECT_EQ(Client(nobody_).context->NewSsl(""), nullptr);
  nobody_.check_host_name = false;
  EXPECT_EQ(Client(nobody_).Connect(*server, "other"), kAnonymous);
  nobody_.trust_store = TestCertificate::Authority("other").Options().trust_store;
  EXPECT_EQ(Client(nobody_).Connect(*server), "certificate verify failed");
}

TEST_F(TlsContextTest, ClientAuthDecidesThePrincipal) {
  EXPECT_EQ(Client(alice_).Connect(*Server(server_)), kAnonymous);
  server_.client_auth = ClientAuth::kRequested;
  EXPECT_EQ(Client(alice_).Connect(*Server(server_)), "User:CN=alice");
  EXPECT_EQ(Client(nobody_).Connect(*Server(server_)), kAnonymous);
  alice_.key_store = TestCertificate::Authority("other").Options().key_store;
  EXPECT_EQ(Client(alice_).Connect(*Server(server_)), "certificate verify failed");
  server_.client_auth = ClientAuth::kRequired;
  EXPECT_EQ(Client(nobody_).Connect(*Server(server_)), "peer did not return a certificate");
}

TEST_F(TlsContextTest, TrustedIntermediateAdmitsOnlyItsOwnClients) {
  const TestCertificate middle = ca_.Issue({.common_name = "middle", .is_authority = true});
  TlsOptions bob = middle.Options({.common_name = "bob"});
  std::swap(bob.trust_store, server_.trust_store);
  server_.client_auth = ClientAuth::kRequired;
  EXPECT_EQ(Client(bob).Connect(*Server(server_)), "User:CN=bob");
  EXPECT_EQ(Client(alice_).Connect(*Server(server_)), "certificate verify failed");
}

TEST_F(TlsContextTest, IanaNameChoosesSuiteAndVersion) {
  for (const char* suite : {"TLS_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"}) {
    server_.cipher_suites = suite;
    Client client(nobody_);
    EXPECT_EQ(client.Connect(*Server(server_)), kAnonymous);
    EXPECT_EQ(client.suite, suite);
  }
}

TEST_F(TlsContextTest, SessionResumesOnlyWhereItBeganAndUntilAReload) {
  server_.client_auth = ClientAuth::kRequired;
  for (const char* protocol : {"TLSv1.2", "TLSv1.3"}) {
    server_.protocols = protocol;
    const auto server = Server(server_);
    Client client(alice_);
    EXPECT_EQ(client.Connect(*server), "User:CN=alice");
    EXPECT_EQ(client.Connect(*server), "resumed User:CN=alice");
    ASSERT_TRUE(server->Reload().ok());
    EXPECT_EQ(client.Connect(*server), "User:CN=alice");
    EXPECT_EQ(client.Connect(*Server(server_)), "User:CN=alice");
  }
}

TEST_F(TlsContextTest, TicketSurvivesOneHourlyRotationButNotTwo) {
  for (const char* protocol : {"TLSv1.2", "TLSv1.3"}) {
    server_.protocols = protocol;
    const auto server = Server(server_);
    CertificateKeeper keeper("A", *server, nullptr);
    Client client(nobody_);
    absl::Duration now;
    const auto connect_after = [&](int minutes) {
      for (int i = 0; i < minutes; ++i) {
        keeper.MaybeRotateTicketKeys(absl::ToInt64Nanoseconds(now += absl::Minutes(1)));
      }
      return client.Connect(*server);
    };
    EXPECT_EQ(connect_after(1), kAnonymous);
    EXPECT_EQ(connect_after(60), "resumed User:ANONYMOUS");
    EXPECT_EQ(connect_after(60), "resumed User:ANONYMOUS");
    EXPECT_EQ(connect_after(120), kAnonymous);
  }
}

TEST_F(TlsContextTest, ClientsCertificateOnAServerDrawsAWarning) {
  const auto server = Server(ca_.Options({.extended_key_usage = "clientAuth"}));
  EXPECT_EQ(Client(nobody_).Connect(*server), "certificate verify failed");
  EXPECT_THAT(server->Warnings("localhost"), ElementsAre(HasSubstr("serverAuth")));
  EXPECT_THAT(Server(server_)->Warnings("localhost"), IsEmpty());
}

TEST_F(TlsContextTest, SessionDoesNotOutliveTheClientsCertificate) {
  server_.client_auth = ClientAuth::kRequired;
  const auto server = Server(server_);
  // Full handshakes pass as they did before the certificate expired.
  server->Customize([](SSL_CTX* context) {
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_NO_CHECK_TIME);
  });
  Client client(ca_.Options({.common_name = "late", .first_day = -2, .last_day = -1}));
  EXPECT_EQ(client.Connect(*server), "User:CN=late");
  EXPECT_EQ(client.Connect(*server), "User:CN=late");
}

class CertificateKeeperTest : public TlsContextTest, google::LogSink {
 protected:
  CertificateKeeperTest() {
    server_.key_store = {.path = ::testing::TempDir() + "/keeper.pem"};
    Install({.last_day = 40});
    google::AddLogSink(this);
  }
  ~CertificateKeeperTest() override {
    google::RemoveLogSink(this);
    std::remove(server_.key_store.path.c_str());
  }

  void Install(const CertificateOrder& order) {
    const TestCertificate own = ca_.Issue(order);
    std::ofstream(server_.key_store.path) << own.KeyPem() << own.CertificatePem();
  }
  std::vector<std::string> TakeWarnings() { return std::exchange(warnings_, {}); }

 private:
  void send(google::LogSeverity severity, const char*, const char*, int,
            const google::LogMessageTime&, const char* text, size_t size_bytes) override {
    if (severity >= google::GLOG_WARNING) warnings_.emplace_back(text, size_bytes);
  }

  std::vector<std::string> warnings_;
};

TEST_F(CertificateKeeperTest, HealthFollowsTheDatesOfTheCertificateAndItsIssuers) {
  const TestCertificate middle =
      ca_.Issue({.common_name = "middle", .last_day = 20, .is_authority = true});
  const TestCertificate own = middle.Issue({.last_day = 40});
  const TestCertificate spare = ca_.Issue({.common_name = "spare", .last_day = 5});
  const auto server =
      Server({.key_store = {.chain_pem = own.KeyPem() + own.CertificatePem() +
                                         middle.CertificatePem() + spare.CertificatePem()}});
  const CertificateKeeper keeper("A", *server, nullptr);
  const auto health_in = [&](int days) {
    return keeper.Health(absl::Now() + absl::Hours(24 * days)).ToString();
  };
  EXPECT_THAT(health_in(-2), HasSubstr("not yet valid"));
  EXPECT_EQ(health_in(10), "OK");
  EXPECT_THAT(health_in(30), HasSubstr("CN=middle has expired"));
  EXPECT_THAT(health_in(50), HasSubstr("CN=localhost has expired"));
}

TEST_F(CertificateKeeperTest, WarningsBeginThirtyDaysAheadAndComeDaily) {
  const auto server = Server(server_);
  CertificateKeeper keeper("A", *server, nullptr);
  const auto warnings_with = [&](int hours_left) {
    keeper.WarnOfExpiry(server->chain()[0].not_after - absl::Hours(hours_left));
    return TakeWarnings();
  };
  EXPECT_THAT(warnings_with(30 * 24 + 1), IsEmpty());
  EXPECT_THAT(warnings_with(30 * 24), ElementsAre(HasSubstr("days left: 30")));
  EXPECT_THAT(warnings_with(29 * 24 + 1), IsEmpty());
  EXPECT_THAT(warnings_with(1), ElementsAre(HasSubstr("days left: 0")));
  EXPECT_THAT(warnings_with(-1), ElementsAre(HasSubstr("has expired")));
}

TEST_F(CertificateKeeperTest, UnusableFileIsCountedEachTimeAndLoggedOnce) {
  MetricRegistry metrics;
  const auto server = Server(server_);
  CertificateKeeper keeper("A", *server, &metrics);
  keeper.ReloadIfChanged();
  Install({.first_day = 1});
  keeper.ReloadIfChanged();
  keeper.ReloadIfChanged();
  EXPECT_THAT(TakeWarnings(), ElementsAre(HasSubstr("not yet valid")));
  EXPECT_EQ(metrics.Value("tls_certificate_reloads_total", R"(listener="A",result="refused")"), 2);
  EXPECT_EQ(metrics.Value("tls_certificate_reloads_total", R"(listener="A",result="loaded")"), 0);
  EXPECT_EQ(Client(nobody_).Connect(*server), kAnonymous);
}

TEST_F(CertificateKeeperTest, OptionsAllowAnotherSubjectAndFewerNames) {
  server_.allow_dn_changes = server_.allow_san_changes = true;
  const auto server = Server(server_);
  Install({.common_name = "new", .alternative_names = "DNS:new"});
  CertificateKeeper("A", *server, nullptr).ReloadIfChanged();
  EXPECT_EQ(Client(nobody_).Connect(*server, "new"), kAnonymous);
}

}  // namespace
}  // namespace gyre
