#include "engine/memory/large_ranges.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <string>
#include <vector>

#include "engine/base/round_up.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

// Backed pages of [from, from + size).
size_t ResidentPages(char* from, size_t size_bytes) {
  std::vector<unsigned char> pages((size_bytes + getpagesize() - 1) / getpagesize());
  EXPECT_EQ(mincore(from, size_bytes, pages.data()), 0);
  size_t resident = 0;
  for (const unsigned char page : pages) resident += page & 1;
  return resident;
}

// A buffer whose bytes have all come.
Buffer AcquireOpen(LargeRanges& ranges, uint32_t size_bytes) {
  Buffer buffer = ranges.Acquire(size_bytes);
  EXPECT_TRUE(LargeRanges::TryOpen(buffer, size_bytes));
  return buffer;
}

// Of [from, from + size): what the kernel has promised memory for, where it promises no more
// than it has (vm.overcommit_memory = 2).
size_t PromisedBytes(const char* from, size_t size_bytes) {
  const auto begin = reinterpret_cast<uintptr_t>(from);
  std::ifstream maps("/proc/self/maps");
  std::string line;
  size_t promised = 0;
  while (std::getline(maps, line)) {
    uintptr_t low = 0, high = 0;
    char writable = '-';
    if (std::sscanf(line.c_str(), "%lx-%lx %*c%c", &low, &high, &writable) != 3) continue;
    low = std::max(low, begin);
    high = std::min(high, begin + size_bytes);
    if (low < high && writable == 'w') promised += high - low;
  }
  return promised;
}

TEST(LargeRangesTest, BytesThatHaveNotComeAreNotPromised) {
  constexpr uint32_t kAnnounced = 100 << 20;
  LargeRanges ranges({.capacity_bytes = 200 << 20});
  Buffer buffer = ranges.Acquire(kAnnounced);
  char* const data = buffer.data();
  EXPECT_EQ(PromisedBytes(data, kAnnounced), 0u);
  for (int64_t came = 10; came < kAnnounced; came *= 8) {
    ASSERT_TRUE(LargeRanges::TryOpen(buffer, came));
    std::memset(data, 'x', static_cast<size_t>(came));
    EXPECT_LE(PromisedBytes(data, kAnnounced),
              std::max<size_t>(2 * came + getpagesize(), 256 * 1024));
  }
  ASSERT_TRUE(LargeRanges::TryOpen(buffer, kAnnounced));
  EXPECT_EQ(PromisedBytes(data, kAnnounced), kAnnounced);
  buffer.Reset();
  EXPECT_EQ(PromisedBytes(data, kAnnounced), 0u);
}

TEST(LargeRangesTest, GivesExactlyTheAskedBytes) {
  LargeRanges ranges({.capacity_bytes = 16 << 20});
  Buffer buffer = AcquireOpen(ranges, 300'001);
  ASSERT_NE(buffer.block(), nullptr);
  EXPECT_EQ(buffer.size_bytes(), 300'001u);
  std::memset(buffer.data(), 'x', buffer.size_bytes());
  EXPECT_EQ(buffer.block()->registered_index, -1);
  EXPECT_EQ(ranges.lent_bytes(), RoundUp(300'001, getpagesize()));
  buffer.Reset();
  EXPECT_EQ(ranges.lent_bytes(), 0);
}

TEST(LargeRangesTest, PagesAreBackedOnlyAsTheyAreWritten) {
  LargeRanges ranges({.capacity_bytes = 200 << 20});
  Buffer buffer = AcquireOpen(ranges, 100 << 20);
  EXPECT_EQ(ResidentPages(buffer.data(), buffer.size_bytes()), 0u);
  buffer.data()[0] = 'x';
  EXPECT_EQ(ResidentPages(buffer.data(), buffer.size_bytes()), 1u);
}

// Where the kernel makes huge pages unasked, a byte would cost 2 MiB.
TEST(LargeRangesTest, NoHugePagesAreMadeForASmallPart) {
  LargeRanges ranges({.capacity_bytes = 200 << 20});
  const Buffer buffer = ranges.Acquire(100 << 20);
  std::ifstream maps("/proc/self/smaps");
  std::string line;
  bool found = false;
  while (std::getline(maps, line)) {
    uintptr_t from = 0, to = 0;
    if (std::sscanf(line.c_str(), "%lx-%lx ", &from, &to) == 2) {
      const auto data = reinterpret_cast<uintptr_t>(buffer.data());
      found = from <= data && data < to;
    } else if (found && line.rfind("VmFlags:", 0) == 0) {
      EXPECT_NE(line.find(" nh"), std::string::npos) << line;
      return;
    }
  }
  GTEST_SKIP() << "the kernel does not tell";
}

TEST(LargeRangesTest, TheCapacityIsAStrictBound) {
  LargeRanges ranges({.capacity_bytes = 1 << 20});
  Buffer first = ranges.Acquire(600'000);
  EXPECT_NE(first.block(), nullptr);
  EXPECT_EQ(ranges.Acquire(600'000).block(), nullptr);
  EXPECT_EQ(ranges.Acquire(1 << 20).block(), nullptr);
  first.Reset();
  EXPECT_NE(ranges.Acquire(1 << 20).block(), nullptr);
  EXPECT_EQ(ranges.Acquire((1 << 20) + 1).block(), nullptr);
}

TEST(LargeRangesTest, RefusesNothingAndTooMuch) {
  LargeRanges ranges({.capacity_bytes = int64_t{8} << 30});
  EXPECT_EQ(ranges.Acquire(0).block(), nullptr);
  EXPECT_EQ(ranges.Acquire(LargeRanges::kMaxRangeBytes + 1).block(), nullptr);
  EXPECT_NE(ranges.Acquire(LargeRanges::kMaxRangeBytes).block(), nullptr);
}

TEST(LargeRangesTest, PagesBeyondTheCacheGoBackToTheKernel) {
  LargeRanges ranges({.capacity_bytes = 64 << 20, .cache_bytes = 1 << 20});
  Buffer buffer = AcquireOpen(ranges, 2 << 20);
  char* data = buffer.data();
  std::memset(data, 'x', 2 << 20);
  buffer.Reset();
  EXPECT_EQ(ranges.cached_bytes(), 0);
  // The address space is kept for the next frame of this class.
  Buffer again = AcquireOpen(ranges, 2 << 20);
  ASSERT_EQ(again.data(), data);
  EXPECT_EQ(ResidentPages(data, 2 << 20), 0u);
  EXPECT_EQ(data[0], 0);
}

TEST(LargeRangesTest, PagesWithinTheCacheAreKept) {
  LargeRanges ranges({.capacity_bytes = 64 << 20, .cache_bytes = 4 << 20});
  Buffer first = AcquireOpen(ranges, 3 << 20);
  Buffer second = AcquireOpen(ranges, 3 << 20);
  char* first_data = first.data();
  std::memset(first_data, 'x', 3 << 20);
  std::memset(second.data(), 'y', 3 << 20);
  first.Reset();
  EXPECT_EQ(ranges.cached_bytes(), 3 << 20);
  second.Reset();  // does not fit beside it
  EXPECT_EQ(ranges.cached_bytes(), 3 << 20);
  Buffer again = ranges.Acquire(3 << 20);
  EXPECT_EQ(again.data(), first_data);
  EXPECT_EQ(again.data()[0], 'x');
}

// As when large requests alternate with such as are announced and never come.
TEST(LargeRangesTest, WhoSendsLittleHoldsFewOfThePagesThatWereKept) {
  LargeRanges ranges({.capacity_bytes = 256 << 20, .cache_bytes = 4 << 20});
  std::vector<Buffer> slow;
  size_t resident = 0;
  for (int i = 0; i < 10; ++i) {
    Buffer quick = AcquireOpen(ranges, 4 << 20);
    std::memset(quick.data(), 'x', quick.size_bytes());
    quick.Reset();
    slow.push_back(ranges.Acquire(4 << 20));
    resident += ResidentPages(slow.back().data(), slow.back().size_bytes());
  }
  EXPECT_LE(resident * getpagesize(), size_t{4} << 20);
  EXPECT_EQ(ranges.cached_bytes(), 4 << 20);
  slow.clear();
  EXPECT_EQ(ranges.cached_bytes(), 4 << 20);
}

TEST(LargeRangesTest, APageBackedByAnEarlierUseStillCountsAfterASmallerOne) {
  LargeRanges ranges({.capacity_bytes = 64 << 20, .cache_bytes = 1 << 20});
  // Same class of address space: 512 KiB + 1 … 1 MiB.
  Buffer large = AcquireOpen(ranges, 1 << 20);
  std::memset(large.data(), 'x', 1 << 20);
  large.Reset();
  Buffer small = ranges.Acquire(600'000);
  small.Reset();
  EXPECT_EQ(ranges.cached_bytes(), 1 << 20);
}

// Fails only where a page has more than 4 KiB (tools/dev/guest --arm64).
TEST(LargeRangesTest, ACachedRangeOpensFurtherFromAnySize) {
  LargeRanges ranges({});
  for (uint32_t size_bytes = 300'001; size_bytes < 500'000; size_bytes += 4096) {
    Buffer buffer = ranges.Acquire(size_bytes);
    ASSERT_TRUE(LargeRanges::TryOpen(buffer, size_bytes)) << size_bytes;
    std::memset(buffer.data(), 'x', size_bytes);
  }
}

// Fills the cache with `count` ranges of 1 MiB.
void UseAtOnce(LargeRanges& ranges, int count) {
  std::vector<Buffer> buffers(count);
  for (Buffer& buffer : buffers) buffer = AcquireOpen(ranges, 1 << 20);
}

void TrimWhenDue(LargeRanges& ranges) { ranges.Trim(ranges.next_trim_ns()); }

TEST(LargeRangesTest, TrimsKeepOnlyTheRangesInUse) {
  LargeRanges ranges({.cache_bytes = 64 << 20});
  UseAtOnce(ranges, 8);
  for (int i = 0; i <= LargeRanges::kKeptTrimCount; ++i) {
    EXPECT_EQ(ranges.cached_bytes(), 8 << 20);
    UseAtOnce(ranges, 3);
    TrimWhenDue(ranges);
  }
  EXPECT_EQ(ranges.cached_bytes(), 3 << 20);
}

TEST(LargeRangesTest, ALargeCacheEmptiesInSteps) {
  LargeRanges ranges({.cache_bytes = 64 << 20});
  UseAtOnce(ranges, 40);
  for (int i = 0; i <= LargeRanges::kKeptTrimCount; ++i) TrimWhenDue(ranges);
  EXPECT_EQ(ranges.cached_bytes(), (40 << 20) - LargeRanges::kTrimBytes);
  TrimWhenDue(ranges);
  TrimWhenDue(ranges);
  EXPECT_EQ(ranges.cached_bytes(), 0);
  EXPECT_EQ(ranges.next_trim_ns(), INT64_MAX);
}

TEST(LargeRangesTest, ARangeThatWouldHoldUpATrimIsNotCached) {
  LargeRanges ranges({.cache_bytes = 64 << 20});
  AcquireOpen(ranges, LargeRanges::kTrimBytes + 1).Reset();
  EXPECT_EQ(ranges.cached_bytes(), 0);
}

// Every processor sees the same deadline.
TEST(LargeRangesTest, ATrimThatIsNotDueCountsNothing) {
  LargeRanges ranges({});
  UseAtOnce(ranges, 1);
  for (int i = 0; i <= LargeRanges::kKeptTrimCount; ++i) ranges.Trim(7);
  EXPECT_EQ(ranges.cached_bytes(), 1 << 20);
  EXPECT_EQ(ranges.next_trim_ns(), 7 + LargeRanges::kTrimIntervalNs);
}

// A handler releases the range, and tells no processor.
TEST(LargeRangesTest, TrimsGoOnWhileARangeIsLent) {
  LargeRanges ranges({});
  EXPECT_EQ(ranges.next_trim_ns(), INT64_MAX);
  const Buffer held = AcquireOpen(ranges, 1 << 20);
  for (int i = 0; i <= LargeRanges::kKeptTrimCount; ++i) TrimWhenDue(ranges);
  EXPECT_LT(ranges.next_trim_ns(), INT64_MAX);
}

}  // namespace
}  // namespace gyre
