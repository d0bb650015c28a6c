// Writes JKS stores for unit tests and fuzzing. The interop tests read the stores of Java's
// keytool.
#ifndef GYRE_TESTS_UNIT_TLS_TEST_JKS_H_
#define GYRE_TESTS_UNIT_TLS_TEST_JKS_H_

#include <string>
#include <vector>

#include "tests/unit/tls/test_certificates.h"

namespace gyre {

struct JksEntry {
  std::vector<const TestCertificate*> chain;
  std::string key_password;  // of the first certificate's key; empty for a trusted entry
};

// Passwords are ASCII.
std::string JksOf(const std::vector<JksEntry>& entries, const std::string& password,
                  int version = 2);

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_TLS_TEST_JKS_H_
