// Writes the seed corpus of batch_filter_fuzz.
#include <string>
#include <vector>

#include "glog/logging.h"
#include "tests/fuzz/batch_filter_check.h"
#include "tests/fuzz/record_check.h"
#include "tests/fuzz/write_seeds.h"

int main(int argc, char** argv) {
  const std::vector<std::string> seeds = gyre::BatchesOfEveryCodec();
  for (const std::string& seed : seeds) CHECK(gyre::CheckBatchFilter(seed));
  return gyre::WriteSeeds(argc, argv, seeds);
}
