#include "engine/tls/stores.h"

#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "engine/tls/certificate.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/tls/test_certificates.h"
#include "tests/unit/tls/test_jks.h"

namespace gyre {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string Subjects(const std::vector<X509Ptr>& certificates) {
  std::string text;
  for (const X509Ptr& each : certificates) text += CertificateInfo::Of(*each).subject + ";";
  return text;
}

// The subjects, or the error.
std::string Chain(const KeyStoreOptions& store) {
  const absl::StatusOr<Identity> identity = LoadIdentity(store);
  EXPECT_EQ(ERR_peek_error(), 0);
  return identity.ok() ? Subjects(identity->chain) : identity.status().ToString();
}

std::string Trusted(const TrustStoreOptions& store) {
  const auto trusted = LoadTrusted(store);
  return trusted.ok() ? Subjects(*trusted) : trusted.status().ToString();
}

class StoresTest : public ::testing::Test {
 protected:
  // Holds `own_` with its key, under the password "secret".
  std::string Pkcs12(std::initializer_list<const TestCertificate*> others) const {
    STACK_OF(X509)* stack = sk_X509_new_null();
    for (const TestCertificate* other : others) sk_X509_push(stack, other->certificate.get());
    const OpenSslPtr<PKCS12, PKCS12_free> store(PKCS12_create(
        "secret", "own", own_.key.get(), own_.certificate.get(), stack, 0, 0, 0, 0, 0));
    sk_X509_free(stack);
    std::string bytes(i2d_PKCS12(store.get(), nullptr), '\0');
    auto* cursor = reinterpret_cast<unsigned char*>(bytes.data());
    i2d_PKCS12(store.get(), &cursor);
    return bytes;
  }

  const TestCertificate root_ = TestCertificate::Authority("root");
  const TestCertificate middle_ = root_.Issue({.common_name = "middle", .is_authority = true});
  const TestCertificate own_ = middle_.Issue({.common_name = "own"});
  const std::string pem_ = own_.KeyPem() + own_.CertificatePem();
};

TEST_F(StoresTest, PemBlocksComeInAnyOrder) {
  EXPECT_EQ(Chain({.chain_pem = root_.CertificatePem() + "Bag Attributes\n" +
                                own_.CertificatePem() + middle_.CertificatePem() + own_.KeyPem()}),
            "CN=own;CN=middle;CN=root;");
}

TEST_F(StoresTest, PemSurvivesEditorsAndPropertiesFiles) {
  for (const char* line_end : {"\r\n", " ", "", "\n    ", R"(\r\n)"}) {
    EXPECT_EQ(Chain({.chain_pem = "\xef\xbb\xbf" + absl::StrReplaceAll(pem_, {{"\n", line_end}})}),
              "CN=own;");
  }
}

TEST_F(StoresTest, HeadersOfATraditionalKeySurviveEveryLineEnd) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey_traditional(bio.get(), own_.key.get(), EVP_aes_128_cbc(), nullptr, 0,
                                       nullptr, const_cast<char*>("secret"));
  std::string key(BIO_pending(bio.get()), '\0');
  BIO_read(bio.get(), key.data(), key.size());
  for (const char* line_end : {"\n", "\r", " ", "", "\n    ", R"(\r\n)"}) {
    EXPECT_EQ(Chain({.key_password = "secret",
                     .key_pem = absl::StrReplaceAll(key, {{"\n", line_end}}),
                     .chain_pem = own_.CertificatePem()}),
              "CN=own;");
  }
}

TEST_F(StoresTest, DashesAndCaseOfPemLinesDoNotMatter) {
  const std::string pem = pem_ + middle_.CertificatePem();
  for (const auto& [right, typed] : std::vector<std::pair<std::string, std::string>>{
           {"-----BEGIN", "----BEGIN"},
           {"-----END", "-END"},
           {"-----\n", "----\n"},
           {"-----\n", "\n"},
           {"-----", "------"},
           {"-----", "—–"},
           {"-----", " ----- "},
           {" ", "\u00a0"},
           {" ", "  "},
           {"BEGIN CERTIFICATE", "Begin Certificate"}}) {
    EXPECT_EQ(Chain({.chain_pem = absl::StrReplaceAll(pem, {{right, typed}})}), "CN=own;CN=middle;")
        << typed;
  }
  EXPECT_EQ(Trusted({.pem = root_.CertificatePem() + middle_.CertificatePem().substr(1)}),
            "CN=root;CN=middle;");
}

TEST_F(StoresTest, BlockWithADamagedLineIsNeverDropped) {
  for (const auto& [right, typed] :
       std::vector<std::pair<std::string, std::string>>{{"-----BEGIN", "BEGIN"},
                                                        {"BEGIN", "BEGN"},
                                                        {"BEGIN CERTIFICATE", "BEGIN CERTIFICAT"},
                                                        {"-----BEGIN CERTIFICATE-----", ""},
                                                        {"-----END CERTIFICATE-----", ""}}) {
    const std::string damaged = absl::StrReplaceAll(middle_.CertificatePem(), {{right, typed}});
    EXPECT_THAT(Trusted({.pem = root_.CertificatePem() + damaged}), HasSubstr("a PEM block"));
    EXPECT_THAT(Trusted({.pem = damaged + root_.CertificatePem()}), HasSubstr("a PEM block"));
  }
}

TEST_F(StoresTest, CommentsAndOtherBlocksAreSkipped) {
  EXPECT_EQ(Chain({.chain_pem = "# --- BEGIN OUR CERTIFICATE ---\n# BEGIN CERTIFICATE\n"
                                "-----BEGIN EC PARAMETERS-----\nAA==\n-----END EC PARAMETERS-----\n"
                                "-----BEGIN CERTIFICATE REQUEST-----\nAA==\n"
                                "-----END CERTIFICATE REQUEST-----\n" +
                                pem_}),
            "CN=own;");
}

TEST_F(StoresTest, JksYieldsTheChainOfItsKey) {
  for (const int version : {1, 2}) {
    const std::string jks = JksOf({{{&root_}}, {{&own_, &middle_}, "secret"}}, "secret", version);
    EXPECT_EQ(Chain({.password = "secret", .chain_pem = jks}), "CN=own;CN=middle;");
    EXPECT_EQ(Chain({.password = "secret", .chain_pem = jks + "\n"}), "CN=own;CN=middle;");
  }
}

TEST_F(StoresTest, JksNamesThePasswordThatIsWrong) {
  KeyStoreOptions store = {.chain_pem = JksOf({{{&own_}, "of the key"}}, "of the store")};
  EXPECT_THAT(Chain(store), HasSubstr("set ssl.keystore.password"));
  store.password = "wrong";
  EXPECT_THAT(Chain(store), HasSubstr("ssl.keystore.password is wrong"));
  store.password = "of the store";
  EXPECT_THAT(Chain(store), HasSubstr("set ssl.key.password"));
  store.key_password = "wrong";
  EXPECT_THAT(Chain(store), HasSubstr("ssl.key.password does not decrypt"));
  store.key_password = "of the key";
  EXPECT_EQ(Chain(store), "CN=own;");
}

TEST_F(StoresTest, JksTrustsItsEntriesButNotTheIssuersOfAKey) {
  const std::string jks = JksOf({{{&own_, &middle_}, "of the key"}, {{&root_}}}, "secret");
  EXPECT_EQ(Trusted({.password = "secret", .pem = jks}), "CN=own;CN=root;");
  EXPECT_EQ(Trusted({.pem = jks}), "CN=own;CN=root;");
  EXPECT_THAT(Trusted({.password = "wrong", .pem = jks}),
              HasSubstr("ssl.truststore.password is wrong"));
}

TEST_F(StoresTest, EveryCutAndEveryChangedByteOfAJksStoreIsRefused) {
  const std::string jks = JksOf({{{&own_}, "secret"}, {{&root_}}}, "secret");
  for (size_t i = 4; i < jks.size(); ++i) {
    EXPECT_THAT(Trusted({.pem = jks.substr(0, i)}), HasSubstr("cut short")) << i;
    std::string changed = jks;
    changed[i] ^= 0x40;
    EXPECT_THAT(Chain({.password = "secret", .chain_pem = changed}), HasSubstr("damaged")) << i;
  }
}

TEST_F(StoresTest, RepeatedCertificateIsServedOnce) {
  EXPECT_EQ(Chain({.chain_pem = pem_ + own_.CertificatePem() + middle_.CertificatePem()}),
            "CN=own;CN=middle;");
}

TEST_F(StoresTest, RenewalBesideItsPredecessorIsServed) {
  const TestCertificate renewal = middle_.Issue({.common_name = "own", .last_day = 900});
  X509_set_pubkey(renewal.certificate.get(), own_.key.get());
  X509_sign(renewal.certificate.get(), middle_.key.get(), EVP_sha256());
  for (const std::string& pem :
       {pem_ + renewal.CertificatePem(), renewal.CertificatePem() + pem_}) {
    const Identity identity = LoadIdentity({.chain_pem = pem}).value();
    ASSERT_EQ(identity.chain.size(), 1u);
    EXPECT_EQ(X509_cmp(identity.chain[0].get(), renewal.certificate.get()), 0);
  }
}

TEST_F(StoresTest, KeyMayBeDer) {
  std::string der(i2d_PrivateKey(own_.key.get(), nullptr), '\0');
  auto* cursor = reinterpret_cast<unsigned char*>(der.data());
  i2d_PrivateKey(own_.key.get(), &cursor);
  EXPECT_EQ(Chain({.key_pem = der, .chain_pem = own_.CertificatePem()}), "CN=own;");
}

TEST_F(StoresTest, EncryptedKeyNeedsItsPassword) {
  KeyStoreOptions store = {.key_pem = own_.KeyPem("secret"), .chain_pem = own_.CertificatePem()};
  EXPECT_THAT(Chain(store), HasSubstr("set ssl.key.password"));
  store.key_password = "wrong";
  EXPECT_THAT(Chain(store), HasSubstr("does not decrypt"));
  store.key_password = "secret";
  EXPECT_EQ(Chain(store), "CN=own;");
}

TEST_F(StoresTest, Pkcs12YieldsOnlyTheChainOfItsKey) {
  const TestCertificate stranger = TestCertificate::Authority("stranger");
  KeyStoreOptions store = {.chain_pem = Pkcs12({&stranger, &middle_})};
  EXPECT_THAT(Chain(store), HasSubstr("ssl.keystore.password is not set"));
  store.password = "wrong";
  EXPECT_THAT(Chain(store), HasSubstr("ssl.keystore.password is wrong"));
  store.password = "secret";
  EXPECT_EQ(Chain(store), "CN=own;CN=middle;");
}

TEST_F(StoresTest, IssuersOfAKeyEntryAreTrustedOnlyWithAnEntryOfTheirOwn) {
  EXPECT_EQ(Trusted({.password = "secret", .pem = Pkcs12({&middle_, &root_})}), "CN=own;");
  EXPECT_EQ(Trusted({.password = "secret", .pem = Pkcs12({&middle_, &root_, &root_})}),
            "CN=root;CN=own;");
}

TEST_F(StoresTest, MistakesAreNamed) {
  EXPECT_THAT(Chain({.chain_pem = own_.KeyPem()}), HasSubstr("holds no certificate"));
  EXPECT_THAT(Chain({.chain_pem = own_.CertificatePem()}), HasSubstr("holds no private key"));
  EXPECT_THAT(Chain({.key_pem = own_.KeyPem()}), HasSubstr("has no certificate"));
  EXPECT_THAT(Chain({.chain_pem = pem_ + root_.KeyPem()}), HasSubstr("several private keys"));
  EXPECT_THAT(Chain({.chain_pem = pem_ + middle_.CertificatePem().substr(0, 200)}),
              HasSubstr("cut short"));
  EXPECT_THAT(Chain({.key_pem = root_.KeyPem(), .chain_pem = own_.CertificatePem()}),
              HasSubstr("does not belong to the certificate of CN=own"));
  EXPECT_THAT(Chain({.path = "a.pem", .chain_pem = pem_}), HasSubstr("both set"));
  EXPECT_THAT(Chain({.path = pem_}), HasSubstr("must name a file"));
  EXPECT_THAT(Chain({.path = ::testing::TempDir()}), HasSubstr("regular file"));
  EXPECT_THAT(Trusted({.pem = pem_}), HasSubstr("holds a private key"));
  EXPECT_THAT(Trusted({.pem = "\xff\xfe-"}), HasSubstr("iconv"));
  EXPECT_THAT(Trusted({.pem = "-----BEGIN PKCS7-----\n-----END PKCS7-----"}),
              HasSubstr("openssl pkcs7"));
}

TEST_F(StoresTest, CertificateListsItsNamesAndAddresses) {
  const TestCertificate named = root_.Issue({.alternative_names = "DNS:a,IP:::1,URI:spiffe://b"});
  EXPECT_THAT(CertificateInfo::Of(*named.certificate).alternative_names,
              ElementsAre("DNS:a", "IP:::1", "URI:spiffe://b"));
}

}  // namespace
}  // namespace gyre
