// Writes the seed corpus of jks_fuzz.
#include "tests/fuzz/write_seeds.h"
#include "tests/unit/tls/test_certificates.h"
#include "tests/unit/tls/test_jks.h"

int main(int argc, char** argv) {
  const gyre::TestCertificate root = gyre::TestCertificate::Authority();
  const gyre::TestCertificate own = root.Issue();
  const auto store = [&](int version) {
    return gyre::JksOf({{{&root}}, {{&own, &root}, "secret"}}, "secret", version);
  };
  return gyre::WriteSeeds(argc, argv, {store(1), store(2)});
}
