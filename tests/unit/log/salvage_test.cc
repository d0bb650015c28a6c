#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/endian.h"
#include "engine/base/random.h"
#include "engine/record/batch_builder.h"
#include "engine/record/record_batch.h"
#include "gtest/gtest.h"
#include "tests/fuzz/salvage_check.h"

namespace gyre::log_tool {
namespace {

// A batch of two records.
std::string Batch(int64_t offset, const std::string& value = "value") {
  return BatchBuilder({.base_offset = offset}).Add(1, "a", "b").Add(2, "key", value).Build();
}

TEST(SalvageTest, FlippedBitCostsOnlyItsBatch) {
  for (size_t bit = 0; bit < Batch(2).size() * 8; ++bit) {
    const size_t at = bit / 8;
    if (at >= batch::kLeaderEpochAt && at < batch::kMagicAt) continue;  // Nothing covers the epoch.
    std::string damaged = Batch(2);
    damaged[at] = static_cast<char>(damaged[at] ^ (1 << (bit % 8)));
    ASSERT_EQ(CheckSalvage(Batch(0) + damaged + Batch(4)), Batch(0) + Batch(4)) << "bit " << bit;
  }
}

TEST(SalvageTest, RaisedOffsetInCompactedLogCostsOnlyItsBatch) {
  const std::string rest = Batch(20) + Batch(30);
  EXPECT_EQ(CheckSalvage(Batch(3) + Batch(1034) + rest), Batch(3) + rest);
}

TEST(SalvageTest, RepeatedBatchIsKeptOnce) {
  EXPECT_EQ(CheckSalvage(Batch(0) + Batch(2) + Batch(2)), Batch(0) + Batch(2));
}

TEST(SalvageTest, BatchInsideDamagedValueIsNotKept) {
  std::string outer = Batch(2, Batch(2) + "more of the value");
  EXPECT_EQ(CheckSalvage(Batch(0) + outer.substr(0, outer.size() - 5)), Batch(0));
  outer[batch::kHeaderBytes] ^= 1;
  EXPECT_EQ(CheckSalvage(Batch(0) + outer + Batch(4)), Batch(0) + Batch(4));
}

TEST(SalvageTest, RaisedLengthHidesNoBatchBeforeFurtherDamage) {
  std::string first = Batch(0);
  StoreBigEndian<int32_t>(&first[batch::kLengthAt], 1 << 20);
  EXPECT_EQ(CheckSalvage(first + Batch(2) + "junk" + Batch(4)), Batch(2) + Batch(4));
}

TEST(SalvageTest, BatchLargerThanTheWindowIsFoundBehindDamage) {
  const std::string large = Batch(2, std::string(3 << 19, 'x'));
  EXPECT_TRUE(CheckSalvage("junk" + large) == large);
}

TEST(SalvageTest, OverwrittenRangeCostsOnlyTheBatchesThatItTouches) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    std::vector<std::string> batches;
    std::string log;
    for (int64_t offset = 0; offset < 24; offset += 2) {
      log += batches.emplace_back(Batch(offset, std::string(random.Below(100), 'v')));
    }
    const size_t size_bytes = 1 + random.Below(300);
    const size_t start = random.Below(log.size() - size_bytes);
    const bool writes_zeros = random.OneIn(2);
    for (size_t at = start; at < start + size_bytes; ++at) {
      log[at] = writes_zeros ? '\0' : static_cast<char>(random.Next());
    }
    const std::string kept = CheckSalvage(log);
    for (const std::string& each : batches) {
      ASSERT_EQ(kept.find(each) == std::string::npos, log.find(each) == std::string::npos)
          << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace gyre::log_tool
