// Writes the seed corpus of sasl_fuzz into an existing directory.
#include <cstdio>
#include <fstream>
#include <string>

#include "tests/unit/broker/sasl/sasl_check.h"

int main(int argc, char** argv) {
  int number = 0;
  for (const std::string& seed : gyre::SaslSeeds()) {
    const std::string name = "/seed-" + std::to_string(number++);
    if (argc == 2 && (std::ofstream(argv[1] + name) << seed).flush()) continue;
    std::fprintf(stderr, "usage: sasl_seeds WRITABLE_DIRECTORY\n");
    return 2;
  }
  return 0;
}
