#include "engine/base/prefetch_list.h"

#include <array>
#include <cstddef>
#include <vector>

#include "engine/base/limits.h"
#include "engine/base/working_set.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

class PrefetchListTest : public testing::Test {
 protected:
  using Indexes = std::vector<size_t>;
  struct alignas(kCacheLineBytes) Object {};
  static constexpr size_t kMaxCount = 100;

  void Add(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      WorkingSet::Recorder(sets_[i]).Add(&objects_[i]);
      list_.Add(sets_[i]);
    }
  }
  // Returns the objects that one step prefetches. Their sets must have been prefetched before.
  Indexes Advance() {
    Indexes indexes;
    list_.Advance([&](const void* line) {
      for (size_t i = 0; i < kMaxCount; ++i) {
        is_set_prefetched_[i] |= line == &sets_[i];
        if (line != &objects_[i]) continue;
        EXPECT_TRUE(i == 0 || is_set_prefetched_[i]) << i;
        indexes.push_back(i);
      }
    });
    return indexes;
  }

  std::array<Object, kMaxCount> objects_;
  std::array<WorkingSet, kMaxCount> sets_;
  std::array<bool, kMaxCount> is_set_prefetched_ = {};
  PrefetchList list_;
};

TEST_F(PrefetchListTest, EachObjectIsPrefetchedOneStepBeforeItsTurn) {
  Add(kMaxCount);
  EXPECT_EQ(Advance(), (Indexes{0, 1}));
  for (size_t turn = 1; turn + 1 < kMaxCount; ++turn) EXPECT_EQ(Advance(), Indexes{turn + 1});
  EXPECT_EQ(Advance(), Indexes());
  EXPECT_EQ(Advance(), Indexes());
}

TEST_F(PrefetchListTest, ALoneObjectIsLeftAlone) {
  EXPECT_EQ(Advance(), Indexes());
  Add(1);
  EXPECT_EQ(Advance(), Indexes());
}

}  // namespace
}  // namespace gyre
