// The checks of snapshot_fuzz on seeded inputs, for builds without libFuzzer.
#include <cstdint>
#include <string>

#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/fuzz/snapshot_check.h"

namespace gyre {
namespace {

TEST(SnapshotReplayTest, MutatedEntriesAreRefusedOrSurviveARoundTrip) {
  Random random(1);
  int accepted_count = 0;
  for (int round = 0; round < 5000; ++round) {
    // Zeros are valid entries of one producer.
    std::string entries(46 * (1 + random.Below(9)), '\0');
    for (uint64_t left = random.Below(24); left > 0; --left) {
      entries[random.Below(entries.size())] = static_cast<char>(random.Next());
    }
    if (random.OneIn(10)) entries.resize(random.Below(entries.size()));
    if (CheckSnapshot(entries)) ++accepted_count;
  }
  EXPECT_GT(accepted_count, 1000);
  EXPECT_LT(accepted_count, 4000);
}

}  // namespace
}  // namespace gyre
