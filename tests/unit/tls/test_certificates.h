// Makes keys and certificates for tests, so that the tree holds no private key.
#ifndef GYRE_TESTS_UNIT_TLS_TEST_CERTIFICATES_H_
#define GYRE_TESTS_UNIT_TLS_TEST_CERTIFICATES_H_

#include <string>

#include "engine/tls/openssl_ptr.h"
#include "engine/tls/tls_options.h"

namespace gyre {

struct CertificateOrder {
  std::string common_name = "localhost";
  std::string alternative_names = "DNS:localhost,IP:127.0.0.1";  // may be empty
  int first_day = -1;                                            // counted from now
  int last_day = 365;
  bool is_authority = false;
  std::string extended_key_usage;  // may be empty
};

struct TestCertificate {
  // A self-signed authority.
  static TestCertificate Authority(const std::string& common_name = "Test CA");

  TestCertificate Issue(const CertificateOrder& order = {}) const;
  // Options for a server or a client that trust this authority and hold a new certificate from it.
  TlsOptions Options(const CertificateOrder& order = {}) const;

  std::string CertificatePem() const;
  std::string KeyPem(const std::string& password = "") const;

  KeyPtr key;
  X509Ptr certificate;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_TLS_TEST_CERTIFICATES_H_
