#include "tests/unit/tls/test_certificates.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <atomic>

#include "glog/logging.h"

namespace gyre {
namespace {

void AddExtension(X509* certificate, int nid, const std::string& value) {
  const OpenSslPtr<X509_EXTENSION, X509_EXTENSION_free> extension(
      X509V3_EXT_conf_nid(nullptr, nullptr, nid, value.c_str()));
  CHECK(extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1) << value;
}

// Without an issuer the certificate signs itself.
TestCertificate Make(const CertificateOrder& order, const TestCertificate* issuer) {
  static std::atomic<int> serial = 0;
  TestCertificate made = {KeyPtr(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")),
                          X509Ptr(X509_new())};
  const TestCertificate& signer = issuer != nullptr ? *issuer : made;
  X509* certificate = made.certificate.get();
  X509_set_version(certificate, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate), ++serial);
  X509_time_adj_ex(X509_getm_notBefore(certificate), order.first_day, 0, nullptr);
  X509_time_adj_ex(X509_getm_notAfter(certificate), order.last_day, 0, nullptr);
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(order.common_name.c_str()), -1,
                             -1, 0);
  X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate.get()));
  X509_set_pubkey(certificate, made.key.get());
  if (order.is_authority) {
    AddExtension(certificate, NID_basic_constraints, "critical,CA:TRUE");
  } else if (!order.alternative_names.empty()) {
    AddExtension(certificate, NID_subject_alt_name, order.alternative_names);
  }
  if (!order.extended_key_usage.empty()) {
    AddExtension(certificate, NID_ext_key_usage, order.extended_key_usage);
  }
  CHECK(X509_sign(certificate, signer.key.get(), EVP_sha256()) > 0) << TakeOpenSslError();
  return made;
}

std::string TextOf(BIO* memory) {
  char* text = nullptr;
  const size_t size_bytes = BIO_get_mem_data(memory, &text);
  return {text, size_bytes};
}

}  // namespace

TestCertificate TestCertificate::Authority(const std::string& common_name) {
  return Make({.common_name = common_name, .is_authority = true}, nullptr);
}

TestCertificate TestCertificate::Issue(const CertificateOrder& order) const {
  return Make(order, this);
}

TlsOptions TestCertificate::Options(const CertificateOrder& order) const {
  const TestCertificate own = Issue(order);
  return {.key_store = {.key_pem = own.KeyPem(), .chain_pem = own.CertificatePem()},
          .trust_store = {.pem = CertificatePem()}};
}

std::string TestCertificate::CertificatePem() const {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  CHECK(PEM_write_bio_X509(memory.get(), certificate.get()) == 1);
  return TextOf(memory.get());
}

std::string TestCertificate::KeyPem(const std::string& password) const {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  CHECK(PEM_write_bio_PKCS8PrivateKey(memory.get(), key.get(),
                                      password.empty() ? nullptr : EVP_aes_128_cbc(),
                                      password.data(), password.size(), nullptr, nullptr) == 1);
  return TextOf(memory.get());
}

}  // namespace gyre
