// The checks of a streams topology, and the partition counts that follow from it.
#include "engine/broker/groups/streams/topology/resolved_topology.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/controller/creation_attempts.h"
#include "engine/broker/groups/streams/topology/task.h"
#include "engine/broker/groups/streams/topology/topology.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/consumer_groups/test_topics.h"

namespace gyre {
namespace {

class ResolvedTopologyTest : public ::testing::Test {
 protected:
  using Subtopology = StreamsTopology::Subtopology;
  using Verdict = ResolvedTopology::Verdict;

  ResolvedTopologyTest() {
    topics_.AddPartitions("two", 2);
    topics_.AddPartitions("five", 5);
  }

  static Subtopology Writer(absl::string_view id, absl::string_view source,
                            absl::string_view sink) {
    return {.subtopology_id = id, .source_topics = {source}, .repartition_sink_topics = {sink}};
  }
  static Subtopology Reader(absl::string_view id, std::vector<StreamsTopology::TopicInfo> topics) {
    return {.subtopology_id = id, .repartition_source_topics = std::move(topics)};
  }

  ResolvedTopology Resolve(std::vector<Subtopology> subtopologies) const {
    return ResolveTopology({.subtopologies = std::move(subtopologies)},
                           *topics_.metadata().Current());
  }
  std::string Counts(std::vector<Subtopology> subtopologies) const {
    return absl::StrJoin(Resolve(std::move(subtopologies)).internal_partition_counts, " ",
                         absl::PairFormatter("="));
  }

  TestTopics topics_;
};

TEST_F(ResolvedTopologyTest, InternalTopicsAreAskedForUntilTheyExist) {
  Subtopology counter = Reader("1", {{"words"}});
  counter.state_changelog_topics = {{"store", 0, 3, {{"cleanup.policy", "compact"}}}};
  const std::vector<Subtopology> topology = {Writer("0", "five", "words"), counter};
  const ResolvedTopology first = Resolve(topology);
  EXPECT_EQ(first.detail, "Internal topics are missing: store,words");
  ASSERT_EQ(first.missing_topics.size(), 2u);
  EXPECT_EQ(first.missing_topics[0].num_partitions, 5);
  EXPECT_EQ(first.missing_topics[0].replication_factor, 3);
  EXPECT_EQ(first.missing_topics[0].configs.at(0).second, "compact");
  EXPECT_EQ(first.missing_topics[1].replication_factor, -1);

  topics_.AddPartitions("store", 5);
  topics_.AddPartitions("words", 5);
  const ResolvedTopology ready = Resolve(topology);
  ASSERT_TRUE(ready.is_ready());
  EXPECT_EQ(ready.subtopologies.at("1").task_count, 5);
  EXPECT_TRUE(ready.subtopologies.at("1").has_changelog);
  EXPECT_FALSE(ready.subtopologies.at("0").has_changelog);

  topics_.AddPartitions("five", 1);
  EXPECT_EQ(Resolve(topology).detail,
            "Existing topic words has different number of partitions: expected 6, found 5");
}

TEST_F(ResolvedTopologyTest, MissingSourceTopicsComeBeforeEveryOtherVerdict) {
  const ResolvedTopology resolved =
      Resolve({{"0", {"d", "c", "two", "b", "a"}}, Reader("1", {{"unwritten"}})});
  EXPECT_EQ(resolved.verdict, Verdict::kMissingSourceTopics);
  EXPECT_EQ(resolved.detail, "Source topics a,b,c and 1 additional topics are missing.");
}

TEST_F(ResolvedTopologyTest, ACountIsTheFixedOneOrTheLargestInputOfTheWriter) {
  Subtopology merge = Reader("2", {{"a"}, {"b", 3}});
  merge.repartition_sink_topics = {"c"};
  EXPECT_EQ(
      Counts({Writer("0", "two", "a"), Writer("1", "five", "b"), merge, Reader("3", {{"c"}})}),
      "a=2 b=3 c=3");
}

TEST_F(ResolvedTopologyTest, CopartitionedTopicsTakeTheCountOfTheirSourceOrElseTheLargest) {
  Subtopology join = Reader("2", {{"a"}, {"b"}});
  join.copartition_groups = {{.repartition_source_topics = {0, 1}}};
  const auto topology = [&join] {
    return std::vector{Writer("0", "two", "a"), Writer("1", "five", "b"), join};
  };
  EXPECT_EQ(Counts(topology()), "a=5 b=5");
  join.repartition_source_topics[0].partitions = 3;
  EXPECT_EQ(Counts(topology()), "a=3 b=3");
  join.source_topics = {"two"};
  join.copartition_groups[0].source_topics = {0};
  EXPECT_EQ(Resolve(topology()).verdict, Verdict::kWrongPartitionCounts);
  join.repartition_source_topics[0].partitions = 0;
  EXPECT_EQ(Counts(topology()), "a=2 b=2");
  join.source_topics = {"two", "five"};
  join.copartition_groups[0].source_topics = {0, 1};
  EXPECT_EQ(Resolve(topology()).verdict, Verdict::kWrongPartitionCounts);
}

TEST_F(ResolvedTopologyTest, ATopologyWithoutDerivableCountsIsInvalid) {
  Subtopology loop = Reader("0", {{"a"}});
  loop.repartition_sink_topics = {"a"};
  const auto with_index = [](int16_t index) {
    return Subtopology{.source_topics = {"two"}, .copartition_groups = {{{index}}}};
  };
  for (const Subtopology& each : {loop, Reader("0", {{"a"}}), Reader("0", {{"a", -1}}),
                                  Reader("0", {}), with_index(1), with_index(-1)}) {
    EXPECT_EQ(Resolve({each}).verdict, Verdict::kInvalid);
  }
  EXPECT_EQ(Resolve({{"0", {"two"}}, {"0", {"five"}}}).verdict, Verdict::kInvalid);
}

// A pass over all subtopologies for each link would take 10^8 steps.
TEST_F(ResolvedTopologyTest, ALongChainInReverseOrderWithAHugeCountResolves) {
  constexpr size_t kLength = 10'000;
  std::vector<std::string> names;
  while (names.size() <= kLength) names.push_back(absl::StrCat(names.size()));
  std::vector<Subtopology> chain;
  for (size_t index = 1; index <= kLength; ++index) {
    chain.push_back(Reader(names[index], {{names[index], index == kLength ? INT32_MAX : 0}}));
    chain.back().repartition_sink_topics = {names[index - 1]};
  }
  EXPECT_EQ(Resolve(chain).subtopologies.at("1").task_count, INT32_MAX);
}

TEST_F(ResolvedTopologyTest, BadNamesIdsAndChangelogsAreNamed) {
  const auto why = [](const std::vector<Subtopology>& subtopologies) {
    const StreamsTopology topology = {.subtopologies = subtopologies};
    return WhyTopicNamesAreInvalid(topology) + WhyTopologyIsInvalid(topology);
  };
  const std::string long_id(kMaxSubtopologyIdBytes + 1, '0');
  EXPECT_EQ(why({Writer("0", "two", "a"), Reader("1", {{"a"}})}), "");
  EXPECT_TRUE(absl::StrContains(why({Writer("0", "__consumer_offsets", "a")}), "prohibited"));
  EXPECT_TRUE(absl::StrContains(why({Writer("0", "two", "a\n")}), "'a\\n' is not valid"));
  EXPECT_TRUE(absl::StrContains(why({{.state_changelog_topics = {{"a", 1}}}}), "is set to 1"));
  EXPECT_TRUE(absl::StrContains(why({{"0"}, {"0"}}), "the id '0'"));
  EXPECT_TRUE(absl::StrContains(why({{long_id}}), "the limit is 255"));
}

TEST(CreationAttemptsTest, AttemptsAreSpacedAndBoundedAndTheLastFailureIsKept) {
  constexpr int64_t kRestMs = CreationAttempts::kRestMs;
  CreationAttempts attempts;
  attempts.End("unasked", "no room");
  EXPECT_EQ(attempts.LastFailure("unasked"), "");
  ASSERT_TRUE(attempts.TryBegin("t", 0));
  attempts.End("t", "no room");
  EXPECT_FALSE(attempts.TryBegin("t", kRestMs - 1));
  ASSERT_TRUE(attempts.TryBegin("t", kRestMs));
  EXPECT_EQ(attempts.LastFailure("t"), "no room");
  for (size_t count = 1; count < CreationAttempts::kMaxTopics; ++count) {
    ASSERT_TRUE(attempts.TryBegin(absl::StrCat(count), kRestMs + 1));
  }
  EXPECT_FALSE(attempts.TryBegin("late", kRestMs + 1));
  EXPECT_TRUE(attempts.TryBegin("late", 2 * kRestMs));
  EXPECT_EQ(attempts.LastFailure("t"), "");
}

}  // namespace
}  // namespace gyre
