#include "engine/broker/share/state/share_state_table.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "engine/base/random.h"
#include "engine/broker/share/state/share_records.h"
#include "engine/broker/share/state/state_merge.h"
#include "gtest/gtest.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/share_state/pruned_table.h"

namespace gyre {
namespace {

class ShareStateTableTest : public ::testing::Test {
 protected:
  using Call = ShareStateRequest;
  using Ranges = std::vector<StateRange>;
  using enum DeliveryState;
  using enum ErrorCode;

  static SharePartitionKey Key(int32_t partition = 0) { return {"g", {1, 2}, partition}; }
  // `count` ranges that no merge joins.
  static Ranges Scattered(int64_t count) {
    Ranges ranges;
    for (int64_t i = 0; i < count; ++i) ranges.push_back({2 * i + 1, 2 * i + 1, kAcknowledged, 1});
    return ranges;
  }

  ErrorCode Ask(const Call& request) { return host_.table->Handle(request).error; }
  ShareState Stored(int32_t partition = 0, int32_t leader_epoch = 0) {
    return host_.table->Handle(Call::Read(Key(partition), leader_epoch)).state;
  }

  PrunedTable host_;
};

TEST_F(ShareStateTableTest, RecordsHaveKafkasLayout) {
  host_.time_ms = 9;
  Ask(Call::Initialize(Key(3), 4, 5));
  Ask(Call::Write(Key(3), {4, 0, 6, 2, {{7, 8, kArchived, 1}}}));
  Ask(Call::Delete(Key(3)));
  std::vector<std::string> log;
  log.reserve(host_.entries.size());
  for (const FakeHost::Entry& entry : host_.entries) {
    log.push_back(absl::BytesToHexString(entry.key) + " " +
                  absl::BytesToHexString(entry.value.value_or("")));
  }
  // clang-format off
  const std::string key = "0001" "67" "0000000000000001" "0000000000000002" "00000003";
  EXPECT_EQ(log, (std::vector<std::string>{
      "0000" + key + " 0000" "00000000" "00000004" "00000000" "0000000000000005"
          "0000000000000009" "0000000000000009" "01" "010004" "00000000",
      "0001" + key + " 0000" "00000000" "00000000" "0000000000000006"
          "02" "0000000000000007" "0000000000000008" "04" "0001" "00" "010004" "00000002",
      "0000" + key + " "}));
  // clang-format on
  EXPECT_LE(host_.entries[0].key.size() + host_.entries[0].value.value_or("").size(),
            MaxShareRecordBytes(Key(), 0));
}

TEST_F(ShareStateTableTest, ReadFencesEarlierLeadersAlsoAfterALoadAndAnInitialization) {
  EXPECT_EQ(Ask(Call::Read(Key(), 0)), kInvalidRequest);
  Ask(Call::Initialize(Key(), 1, 0));
  EXPECT_EQ(Ask(Call::Read(Key(), 5)), kNone);
  Ask(Call::Initialize(Key(), 2, 0));
  host_.Reload();
  EXPECT_EQ(Ask(Call::Read(Key(), 4)), kFencedLeaderEpoch);
  EXPECT_EQ(Ask(Call::Write(Key(), {2, 4})), kFencedLeaderEpoch);
  EXPECT_EQ(Ask(Call::Write(Key(), {1, 5})), kFencedStateEpoch);
  EXPECT_EQ(Ask(Call::Initialize(Key(), 1, 0)), kFencedStateEpoch);
  EXPECT_EQ(Ask(Call::Write(Key(), {2, 5})), kNone);
}

TEST_F(ShareStateTableTest, MergeReachesTheLastOffsetAndIgnoresEmptyRanges) {
  EXPECT_EQ(NormalizeRanges({{9, INT64_MAX, kAvailable, 1},
                             {4, 3, kArchived, 9},
                             {INT64_MIN, INT64_MAX - 1, kAvailable, 2}},
                            0),
            (Ranges{{0, INT64_MAX - 1, kAvailable, 2}, {INT64_MAX, INT64_MAX, kAvailable, 1}}));
}

TEST_F(ShareStateTableTest, SnapshotFollowsTheConfiguredNumberOfUpdates) {
  host_.config.updates_per_snapshot = 2;
  Ask(Call::Initialize(Key(), 0, 0));
  for (int64_t start = 1; start <= 6; ++start) Ask(Call::Write(Key(), {.start_offset = start}));
  std::string types;
  for (const FakeHost::Entry& entry : host_.entries) types += entry.key[1] == 0 ? 'S' : 'u';
  EXPECT_EQ(types, "SuuSuuS");
}

TEST_F(ShareStateTableTest, LogIsPrunedOnlyBehindCommittedSnapshotsAndRestsWhenIdle) {
  constexpr int32_t kCount = 4'000;  // two slices
  for (int32_t i = 0; i < 3 * kCount; ++i) Ask(Call::Initialize(Key(i % kCount), 0, i));
  host_.holds_answers = true;
  for (int slice = 0; slice < 2; ++slice) {
    host_.AdvanceMs(300'000);
    host_.AdvanceMs(300'000);
    EXPECT_EQ(host_.log_start_offset, 0);
    host_.ReleaseAnswers();
    host_.RunSteps();
  }
  host_.AdvanceMs(300'000);
  EXPECT_EQ(host_.entries.size(), size_t{kCount});
  EXPECT_EQ(host_.table->next_deadline_ms(), kNoDeadline);
  host_.Reload();
  EXPECT_EQ(Stored(kCount - 1).start_offset, 3 * kCount - 1);
}

TEST_F(ShareStateTableTest, StateGoesWithItsTopicAlsoIfTheTableWasNotLoadedThen) {
  Ask(Call::Initialize(Key(), 0, 0));
  Ask(Call::Initialize({"g", {3, 3}, 0}, 0, 0));
  host_.deleted_topics.insert(Key().topic_id);
  host_.Reload();
  EXPECT_EQ(Ask(Call::Summarize(Key())), kUnknownTopicOrPartition);
  host_.deleted_topics.clear();
  host_.Reload();
  EXPECT_EQ(host_.counts.share_partitions, 1);
}

TEST_F(ShareStateTableTest, FullMemoryRefusesGrowthAndLetsOrderlyConsumersGoOn) {
  host_.memory.SetLimits({.share_bytes = 4'000});
  int32_t count = 0;
  while (count < 100 && Ask(Call::Initialize(Key(count), 0, 0)) == kNone) ++count;
  EXPECT_LT(count, 20);
  EXPECT_EQ(Ask(Call::Write(Key(), {.ranges = Scattered(100)})), kCoordinatorNotAvailable);
  EXPECT_EQ(Stored().ranges, Ranges());
  EXPECT_EQ(Ask(Call::Write(Key(), {.ranges = Scattered(8)})), kNone);
  EXPECT_LE(host_.memory.used_bytes(), 4'000);
}

TEST_F(ShareStateTableTest, StateNeverOutgrowsARecord) {
  host_.record_limit_bytes = MaxShareRecordBytes(Key(), 10);
  Ask(Call::Initialize(Key(), 0, 0));
  EXPECT_EQ(Ask(Call::Write(Key(), {.ranges = Scattered(10)})), kNone);
  EXPECT_EQ(Ask(Call::Write(Key(), {.ranges = {{99, 99, kArchived, 1}}})), kMessageTooLarge);
  EXPECT_EQ(Stored().ranges, Scattered(10));
}

TEST_F(ShareStateTableTest, TooFewReplicasRefuseOnlyTheCallsThatWrite) {
  Ask(Call::Initialize(Key(), 0, 0));
  host_.is_under_min_isr = true;
  EXPECT_EQ(Ask(Call::Write(Key(), {})), kCoordinatorNotAvailable);
  EXPECT_EQ(Ask(Call::Read(Key(), 1)), kCoordinatorNotAvailable);
  EXPECT_EQ(Ask(Call::Read(Key(), 0)), kNone);
  EXPECT_EQ(Ask(Call::Summarize(Key())), kNone);
}

// A share-partition with an entry for each offset.
struct ShareStateByOffset {
  void Add(const ShareState& change) {
    if (change.start_offset > head.start_offset) head.delivery_complete_count = -1;
    if (change.start_offset >= head.start_offset) {
      head.start_offset = change.start_offset;
      head.delivery_complete_count =
          std::max(head.delivery_complete_count, change.delivery_complete_count);
    }
    for (const StateRange& range : change.ranges) {
      for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
        offsets[offset] = std::max(offsets[offset], {range.delivery_count, range.state});
      }
    }
  }
  ShareState ToState() const {
    ShareState state = head;
    for (const auto& [offset, rank] : offsets) {
      if (offset < head.start_offset) continue;
      const auto before = offsets.find(offset - 1);
      if (!state.ranges.empty() && before != offsets.end() && before->second == rank) {
        state.ranges.back().last_offset = offset;
      } else {
        state.ranges.push_back({offset, offset, rank.second, rank.first});
      }
    }
    return state;
  }

  ShareState head;
  std::map<int64_t, std::pair<int16_t, DeliveryState>> offsets;
};

ShareState RandomShareChange(const ShareState& head, Random& random) {
  ShareState change{head.state_epoch, head.leader_epoch,
                    std::max<int64_t>(head.start_offset + random.Between(-6, 3), -1),
                    static_cast<int32_t>(random.Between(-1, 9))};
  for (uint64_t count = random.Below(6); count > 0; --count) {
    const int64_t first = head.start_offset + random.Between(-5, 40);
    change.ranges.push_back({first, first + random.Between(-1, 8),
                             static_cast<DeliveryState>(random.Below(5)),
                             static_cast<int16_t>(random.Below(3))});
  }
  return change;
}

TEST_F(ShareStateTableTest, AgreesWithAModelOfEachOffsetThroughPruningsAndLoads) {
  constexpr uint64_t kSeed = 932;
  Random random(kSeed);
  host_.config = {
      .updates_per_snapshot = 7, .prune_interval_ms = 30, .cold_snapshot_interval_ms = 20};
  host_.holds_answers = true;
  std::map<int32_t, ShareStateByOffset> model;
  for (int32_t step = 0; step < 3'000; ++step) {
    const auto partition = static_cast<int32_t>(random.Below(4));
    const uint64_t choice = random.Below(100);
    if (!model.contains(partition) || choice < 2) {
      const int64_t start = random.Between(-1, 3);
      ASSERT_EQ(Ask(Call::Initialize(Key(partition), step, start)), kNone);
      model[partition] = {{step, model[partition].head.leader_epoch, start, start < 0 ? -1 : 0}};
    } else if (choice < 4) {
      ASSERT_EQ(Ask(Call::Delete(Key(partition))), kNone);
      model.erase(partition);
    } else if (choice < 8) {
      ++model[partition].head.leader_epoch;  // The next read stores the epoch.
    } else if (choice < 11) {
      host_.Reload();
    } else if (choice < 25) {
      host_.ReleaseAnswers(random.OneIn(5) ? kCoordinatorNotAvailable : kNone);
    } else if (choice < 45) {
      host_.AdvanceMs(random.Between(1, 25));
    } else {
      const ShareState change = RandomShareChange(model[partition].head, random);
      ASSERT_EQ(Ask(Call::Write(Key(partition), change)), kNone);
      model[partition].Add(change);
    }
    host_.table->CheckInvariants();
    ASSERT_EQ(host_.counts.share_partitions, std::ssize(model)) << "seed " << kSeed << ", " << step;
    for (const auto& [index, expected] : model) {
      ASSERT_EQ(Stored(index, expected.head.leader_epoch), expected.ToState())
          << "seed " << kSeed << ", step " << step;
    }
  }
  EXPECT_GT(host_.counts.prunings, 20);
}

}  // namespace
}  // namespace gyre
