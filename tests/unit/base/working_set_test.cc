#include "engine/base/working_set.h"

#include <cstddef>
#include <numeric>
#include <vector>

#include "engine/base/limits.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

class WorkingSetTest : public testing::Test {
 protected:
  using Lines = std::vector<size_t>;

  static Lines FirstLines(size_t count) {
    Lines lines(count);
    std::iota(lines.begin(), lines.end(), 0);
    return lines;
  }
  const char* At(size_t line, size_t byte = 0) const {
    return memory_ + line * kCacheLineBytes + byte;
  }
  Lines Recorded() const {
    Lines lines;
    set_.ForEachLine([&](const void* address) {
      const auto position = static_cast<size_t>(static_cast<const char*>(address) - memory_);
      EXPECT_EQ(position % kCacheLineBytes, 0u);
      lines.push_back(position / kCacheLineBytes);
    });
    return lines;
  }

  alignas(kCacheLineBytes) char memory_[100 * kCacheLineBytes] = {};
  WorkingSet set_;
};

TEST_F(WorkingSetTest, ARangeHasEveryLineThatItsBytesTouch) {
  EXPECT_EQ(Recorded(), Lines());
  {
    WorkingSet::Recorder recorder(set_);
    recorder.Add(At(1), kCacheLineBytes);
    recorder.Add(At(3, kCacheLineBytes - 1), 2);
    recorder.Add(At(9, 1), 2 * kCacheLineBytes);
    recorder.Add(At(20, 5));
  }
  EXPECT_EQ(Recorded(), (Lines{1, 3, 4, 9, 10, 11, 20}));
}

TEST_F(WorkingSetTest, NullAndEmptyRangesDoNotEndTheList) {
  {
    WorkingSet::Recorder recorder(set_);
    recorder.Add(nullptr, 8);
    recorder.Add(At(1, 1), 0);
    recorder.Add(At(2), 1);
  }
  EXPECT_EQ(Recorded(), Lines{2});
}

TEST_F(WorkingSetTest, ALongRangeIsCut) {
  WorkingSet::Recorder(set_).Add(At(0), sizeof(memory_));
  EXPECT_EQ(Recorded(), FirstLines(WorkingSet::kMaxRangeLines));
}

TEST_F(WorkingSetTest, SurplusRangesAreLeftOutAndTheNextRecordingReplacesAll) {
  {
    WorkingSet::Recorder recorder(set_);
    for (size_t line = 0; line <= WorkingSet::kMaxRanges; ++line) recorder.Add(At(line));
  }
  EXPECT_EQ(Recorded(), FirstLines(WorkingSet::kMaxRanges));
  WorkingSet::Recorder(set_).Add(At(50));
  EXPECT_EQ(Recorded(), Lines{50});
}

}  // namespace
}  // namespace gyre
