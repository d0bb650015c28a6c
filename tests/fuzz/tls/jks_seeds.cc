// Writes the seed corpus of jks_fuzz into a directory that exists.
//
//   jks_seeds DIRECTORY
#include <fstream>
#include <string>

#include "glog/logging.h"
#include "tests/unit/tls/test_certificates.h"
#include "tests/unit/tls/test_jks.h"

int main(int argc, char** argv) {
  CHECK_EQ(argc, 2) << "usage: jks_seeds DIRECTORY";
  const gyre::TestCertificate root = gyre::TestCertificate::Authority();
  const gyre::TestCertificate own = root.Issue();
  for (const int version : {1, 2}) {
    std::ofstream file(std::string(argv[1]) + "/seed-" + std::to_string(version), std::ios::binary);
    file << gyre::JksOf({{{&root}}, {{&own, &root}, "secret"}}, "secret", version);
    CHECK(file.flush()) << "cannot write into " << argv[1];
  }
  return 0;
}
