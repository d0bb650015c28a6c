#include "engine/network/connection/resident_ranges.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kRangeBytes = 64 * 1024;

// The bytes before `cold_from` are resident.
class ProbedFile final : public File {
 public:
  int fd() const override { return -1; }
  const std::string& path() const override { return path_; }
  IoResult ReadAt(int64_t, void*, size_t) const override { return IoResult::Bytes(0); }
  IoResult WriteVAt(int64_t, const iovec*, int) override { return IoResult::Bytes(0); }
  absl::Status Truncate(int64_t) override { return absl::OkStatus(); }
  absl::Status Sync() override { return absl::OkStatus(); }
  absl::StatusOr<int64_t> SizeBytes() const override { return INT64_MAX; }
  bool IsResident(int64_t position, size_t size_bytes) const override {
    return position + static_cast<int64_t>(size_bytes) <= cold_from;
  }
  size_t ResidentBytes(int64_t position, size_t min_bytes, size_t max_bytes) const override {
    ++probe_count;
    if (!IsResident(position, min_bytes)) return 0;
    return std::min(max_bytes, static_cast<size_t>(cold_from - position));
  }

  int64_t cold_from = INT64_MAX;
  mutable int probe_count = 0;

 private:
  const std::string path_;
};

TEST(ResidentRangesTest, ResponsesOfATurnShareAProbe) {
  ResidentRanges ranges;
  ProbedFile file;
  for (int i = 0; i < 10; ++i) EXPECT_EQ(ranges.Find(file, 0, kRangeBytes, 1), kRangeBytes);
  EXPECT_EQ(file.probe_count, 1);
}

TEST(ResidentRangesTest, NeighbouringRangesAreProbedAhead) {
  ResidentRanges ranges;
  ProbedFile file;
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(ranges.Find(file, i * kRangeBytes, kRangeBytes, 1), kRangeBytes);
  }
  EXPECT_EQ(file.probe_count, 2);
}

TEST(ResidentRangesTest, ALongTurnProbesAgain) {
  ResidentRanges ranges;
  ProbedFile file;
  int64_t sent_bytes = ranges.Find(file, 0, kRangeBytes, 1);
  file.cold_from = 0;
  for (int i = 0; i < 1000; ++i) sent_bytes += ranges.Find(file, 0, kRangeBytes, 1);
  EXPECT_EQ(sent_bytes, ResidentRanges::kTrustedBytes);
}

TEST(ResidentRangesTest, NoByteThatWasColdBeforeItsResponseIsFound) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    ResidentRanges ranges;
    ProbedFile files[3];
    for (uint32_t turn = 0; turn < 50; ++turn) {
      for (ProbedFile& file : files) file.cold_from = random.Between(0, 20) * kRangeBytes;
      for (int i = 0; i < 30; ++i) {
        const ProbedFile& file = files[random.Below(3)];
        const int64_t position = random.Between(0, 32) * kRangeBytes / 2;
        const int64_t size_bytes = random.Between(1, 16) * kRangeBytes / 2;
        const int64_t bytes = ranges.Find(file, position, size_bytes, turn);
        ASSERT_LE(bytes, size_bytes);
        ASSERT_TRUE(bytes > 0 ? file.IsResident(position, bytes)
                              : !file.IsResident(position, size_bytes));
      }
      // A response that became ready during the turn.
      files[0].cold_from = 0;
      ASSERT_EQ(ranges.Find(files[0], 0, kRangeBytes, std::nullopt), 0);
    }
  }
}

}  // namespace
}  // namespace gyre
