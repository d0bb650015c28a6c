#include "engine/broker/share/leader/share_sessions.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

class ShareSessionsTest : public ::testing::Test {
 protected:
  static constexpr int32_t kMaxSessions = 4;

  CoordinatorMemory memory_{{"test", "group", "groups", "delete groups"}};
  ShareSessions sessions_{kMaxSessions, memory_};
  uint32_t tag_ = 0;
};

TEST_F(ShareSessionsTest, TheEpochAfterTheLargestIsOne) {
  ShareSession& session = *sessions_.TryOpen({"g", "m"}, tag_);
  session.next_epoch = INT32_MAX;
  EXPECT_TRUE(session.TryAdvance(INT32_MAX));
  EXPECT_FALSE(session.TryAdvance(kOpeningShareEpoch));
  EXPECT_TRUE(session.TryAdvance(1));
}

TEST_F(ShareSessionsTest, WithoutMemoryASessionKeepsItsPartitionsButGetsNoMore) {
  ShareSession& session = *sessions_.TryOpen({"g", "m"}, tag_);
  ASSERT_TRUE(sessions_.TryChange(session, {{Uuid(), 0}}, {}));
  memory_.SetLimits({.share_bytes = 80'000});
  memory_.Add(70'000 - memory_.used_bytes());  // The last eighth is not for sessions.
  EXPECT_TRUE(sessions_.TryChange(session, {{Uuid(), 0}}, {}));
  EXPECT_FALSE(sessions_.TryChange(session, {{Uuid(), 1}}, {}));
  EXPECT_EQ(sessions_.partition_count(), 1);
  EXPECT_EQ(sessions_.TryOpen({"g", "other"}, tag_), nullptr);
  EXPECT_NE(sessions_.TryOpen({"g", "m"}, tag_), nullptr);
}

TEST_F(ShareSessionsTest, OneSessionTakesAtMostAQuarterOfTheMemory) {
  memory_.SetLimits({.share_bytes = 64'000});
  ShareSession& session = *sessions_.TryOpen({"g", "m"}, tag_);
  int32_t count = 0;
  while (sessions_.TryChange(session, {{Uuid(), count}}, {})) ++count;
  EXPECT_EQ(count, 100);
  EXPECT_TRUE(sessions_.TryChange(session, {{Uuid(), 0}}, {}));
  ShareSession* const other = sessions_.TryOpen({"g", "other"}, tag_);
  ASSERT_NE(other, nullptr);
  EXPECT_TRUE(sessions_.TryChange(*other, {{Uuid(), 0}}, {}));
}

TEST_F(ShareSessionsTest, RandomStepsAgreeWithAPlainModel) {
  struct Expected {
    size_t connection = 0;
    int32_t next_epoch = 1;
    std::set<int32_t> partitions;
  };
  for (uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    Random random(seed);
    const auto below = [&random](uint64_t bound) {
      return static_cast<int32_t>(random.Below(bound));
    };
    std::map<std::pair<std::string, std::string>, Expected> model;
    std::vector<uint32_t> tags(3, 0);
    for (int step = 0; step < 300; ++step) {
      // One group's id is the start of the other's.
      const std::pair ids(std::string(1 + random.Below(2), 'g'), std::to_string(below(3)));
      const ShareSessionKey key{ids.first, ids.second};
      const size_t connection = random.Below(tags.size());
      ShareSession* const session = sessions_.Find(key);
      ASSERT_EQ(session != nullptr, model.contains(ids));
      const int32_t choice = below(10);
      if (choice < 3) {
        const bool has_room = session != nullptr || std::ssize(model) < kMaxSessions;
        ASSERT_EQ(sessions_.TryOpen(key, tags[connection]) != nullptr, has_room);
        if (has_room) model[ids] = {connection};
      } else if (choice == 3) {
        while (ShareSession* each = sessions_.FindOpenedBy(tags[connection]))
          sessions_.Remove(*each);
        tags[connection] = 0;
        std::erase_if(model,
                      [&](const auto& each) { return each.second.connection == connection; });
      } else if (session != nullptr) {
        Expected& expected = model[ids];
        const int32_t epoch = expected.next_epoch + below(2);
        ASSERT_EQ(session->TryAdvance(epoch), epoch == expected.next_epoch);
        if (epoch == expected.next_epoch) ++expected.next_epoch;
        const TopicIdPartition added{Uuid(), below(4)};
        const TopicIdPartition forgotten{Uuid(), below(8)};
        ASSERT_TRUE(sessions_.TryChange(*session, {added, added}, {forgotten}));
        expected.partitions.insert(added.index);
        expected.partitions.erase(forgotten.index);
        std::set<int32_t> indexes;
        for (const auto& [id, must_answer] : session->partitions) indexes.insert(id.index);
        EXPECT_EQ(indexes, expected.partitions);
      }
      sessions_.CheckInvariants();
      EXPECT_EQ(sessions_.count(), std::ssize(model));
      const auto is_of_group = [&](const auto& each) { return each.first.first == ids.first; };
      EXPECT_EQ(sessions_.HasSessionOf(ids.first), std::ranges::any_of(model, is_of_group));
    }
    sessions_.Clear();
    EXPECT_EQ(memory_.used_bytes(), 0);
  }
}

}  // namespace
}  // namespace gyre
