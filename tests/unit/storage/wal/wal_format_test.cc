#include "engine/storage/wal/wal_format.h"

#include <cstdint>
#include <string>

#include "engine/base/crc32c.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre::wal {
namespace {

std::string EntryOf(const std::string& batches) {
  std::string entry(kEntryHeaderBytes, '\0');
  EncodeEntryHeader({Uuid{3, 4}, 5}, 6, std::ssize(batches), entry.data());
  return entry + batches;
}

TEST(WalFormatTest, TheChecksumsOfBatchesGiveTheChecksumOfTheirEntries) {
  Random random(1);
  std::string entries;
  uint32_t crc = 0;
  for (int round = 0; round < 40; ++round) {
    std::string batches;
    for (int i = 0; i <= round % 4; ++i) batches += MakeBatch("a", 1 + i, random.Below(3000));
    const std::string entry = EntryOf(batches);
    entries += entry;
    crc = ExtendCrcByEntry(crc, entry);
    ASSERT_EQ(crc, Crc32c(entries)) << round;
  }
}

TEST(WalFormatTest, AFramesChecksumCoversEveryByte) {
  const std::string entry = EntryOf(MakeBatch("a") + MakeBatch("b", 2));
  std::string frame = std::string(kFrameHeaderBytes, '\0') + entry;
  const size_t size_bytes = frame.size();
  frame.resize(kBlockBytes);
  FinishFrame({static_cast<int64_t>(size_bytes), 7, 8}, ExtendCrcByEntry(0, entry), frame.data());
  frame.resize(size_bytes);
  ASSERT_TRUE(IsIntact(frame));
  for (size_t at = 0; at < size_bytes; ++at) {
    std::string damaged = frame;
    damaged[at] ^= 1;
    EXPECT_FALSE(IsIntact(damaged)) << at;
  }
}

}  // namespace
}  // namespace gyre::wal
