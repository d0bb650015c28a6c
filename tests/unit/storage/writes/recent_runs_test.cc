#include "engine/storage/direct/recent_runs.h"

#include <sys/uio.h>

#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "engine/storage/log/append_request.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

void AddRun(RecentRuns& runs, uint64_t file_id, int64_t position, std::string bytes) {
  const size_t half = bytes.size() / 2;
  const iovec parts[] = {{bytes.data(), half}, {bytes.data() + half, bytes.size() - half}};
  runs.Add(file_id, position, parts, std::ssize(bytes));
}

TEST(RecentRunsTest, FindsWholeRangesFromTheStartOfARun) {
  RecentRuns runs(1 << 20, 64 << 10);
  EXPECT_TRUE(runs.Find(0, 0, 1).empty());
  AddRun(runs, 0, 0, "first");
  AddRun(runs, 1, 0, "other");
  AddRun(runs, 0, 5, "second");
  AddRun(runs, 0, 20, "apart");
  EXPECT_EQ(runs.Find(0, 0, 3).view(), "fir");
  EXPECT_EQ(runs.Find(0, 0, 11).view(), "firstsecond");
  EXPECT_EQ(runs.Find(1, 0, 5).view(), "other");
  EXPECT_TRUE(runs.Find(0, 1, 4).empty());
  EXPECT_TRUE(runs.Find(0, 5, 20).empty());
  EXPECT_TRUE(runs.Find(2, 0, 5).empty());
}

TEST(RecentRunsTest, TakesOnlySmallRunsAndNoneWithoutCapacity) {
  const RecentRuns runs(1 << 20, 64 << 10);
  EXPECT_TRUE(runs.Takes(8 << 10, /*is_in_small_request=*/false));
  EXPECT_FALSE(runs.Takes((8 << 10) + 1, /*is_in_small_request=*/false));
  EXPECT_TRUE(runs.Takes(AppendRequest::kMaxUnblockedBytes, /*is_in_small_request=*/true));
  EXPECT_FALSE(runs.Takes(19 << 10, /*is_in_small_request=*/true));
  EXPECT_FALSE(RecentRuns(0, 64 << 10).Takes(1, /*is_in_small_request=*/true));
}

TEST(RecentRunsTest, GivesItsMemoryBackAfterAQuietPeriod) {
  RecentRuns runs(1 << 20, 64 << 10);
  EXPECT_EQ(runs.resident_bytes(), 0);
  AddRun(runs, 0, 0, "bytes");
  runs.MaybeRelease();
  EXPECT_EQ(runs.Find(0, 0, 5).view(), "bytes");
  runs.MaybeRelease();
  EXPECT_EQ(runs.resident_bytes(), 0);
  EXPECT_TRUE(runs.Find(0, 0, 5).empty());
}

TEST(RecentRunsTest, ServesOnlyTheFilesBytesAndNeverChangesThem) {
  constexpr int64_t kCapacityBytes = 8192;
  constexpr int64_t kMaxRunBytes = 597;  // a third of a block, without its slots
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Random random(seed);
    RecentRuns runs(kCapacityBytes, 2048);
    std::string files[3];
    std::vector<int64_t> starts[3];
    std::vector<std::pair<Buffer, std::string>> held;
    for (int step = 0; step < 500; ++step) {
      const auto id = static_cast<uint64_t>(random.Between(0, 2));
      std::string bytes(static_cast<size_t>(random.Between(1, kMaxRunBytes)), '\0');
      random.Fill(bytes.data(), bytes.size());
      AddRun(runs, id, starts[id].emplace_back(std::ssize(files[id])), bytes);
      files[id] += bytes;
      ASSERT_EQ(runs.Find(id, starts[id].back(), std::ssize(bytes)).view(), bytes);
      ASSERT_LE(runs.resident_bytes(), kCapacityBytes);
      if (random.OneIn(50)) {
        runs.MaybeRelease();
        runs.MaybeRelease();
      }
      const int64_t count = std::ssize(starts[id]);
      const int64_t start = starts[id][count - 1 - random.Between(0, 30) % count];
      const int64_t size_bytes = random.Between(1, std::ssize(files[id]) - start);
      Buffer found = runs.Find(id, start, size_bytes);
      if (!found.empty()) held.emplace_back(std::move(found), files[id].substr(start, size_bytes));
      if (held.size() > 40) held.erase(held.begin());
      for (const auto& [buffer, expected] : held) ASSERT_EQ(buffer.view(), expected);
    }
    EXPECT_FALSE(held.empty());
  }
}

}  // namespace
}  // namespace gyre
