// Describing, altering and listing the configs of groups, and the values that follow from them.
#include "engine/broker/metadata/group_configs.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/config/group_settings.h"
#include "engine/broker/controller/config_planner.h"
#include "engine/broker/controller/planned_batch.h"
#include "gtest/gtest.h"
#include "proto/list_config_resources.h"
#include "tests/unit/broker/controller/config_calls.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {
namespace {

constexpr Target kGroupG = {32, "g"};
constexpr size_t kListedGroupConfigCount = 21;  // as in Kafka 4.4
constexpr char kBrokersInterval[] = "group.consumer.assignment.interval.ms";

class GroupConfigsTest : public TopicsTest, public ConfigCalls<GroupConfigsTest> {
 protected:
  GroupConfigsTest() : ConfigCalls(this) {}

  GroupDurations Durations(absl::string_view group_id = "g") {
    return EffectiveConsumerGroupValues(broker->config().groups, 1, *broker->metadata().Current(),
                                        group_id);
  }
  ShareGroupValues Share(absl::string_view group_id = "g") {
    return EffectiveShareGroupValues(broker->config().groups, 1, *broker->metadata().Current(),
                                     group_id);
  }
  StreamsGroupValues Streams() {
    return EffectiveStreamsGroupValues(broker->config().groups, 1, *broker->metadata().Current(),
                                       "g");
  }
  void RestartWith(const ConsumerGroupConfig& config) {
    ASSERT_TRUE(Close().ok());
    options.config.groups.consumer = config;
    ASSERT_TRUE(Open().ok());
  }
  size_t CountListedGroups() {
    return Call(proto::ListConfigResourcesRequest{.resource_types = {32}}, 1)
        .config_resources.size();
  }
  // Gives a config to each group in one request, and returns the last outcome.
  ErrorCode ConfigureAll(const std::vector<std::string>& group_ids) {
    proto::IncrementalAlterConfigsRequest request;
    for (const std::string& id : group_ids) {
      request.resources.push_back({32, id, {Set(kAssignmentIntervalConfig, "0")}});
    }
    return Call(request, 1).responses.back().error_code;
  }
};

TEST_F(GroupConfigsTest, AConfigActsOnItsGroupAloneAndSurvivesAPowerLoss) {
  ASSERT_EQ(
      Alter(kGroupG, {Set(kSessionTimeoutConfig, " 50000"), Set(kHeartbeatIntervalConfig, "6000"),
                      Set(kAssignmentIntervalConfig, "0")}),
      ErrorCode::kNone);
  Crash();
  disk.PowerLoss(PowerLossMode::kDropUnsynced);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Durations(), (GroupDurations{50'000, 6'000, 0}));
  EXPECT_EQ(Durations("other"), (GroupDurations{45'000, 5'000, 1'000}));
  EXPECT_EQ(CountListedGroups(), 1u);
  ASSERT_EQ(Replace(kGroupG, {}), ErrorCode::kNone);
  EXPECT_EQ(Durations(), Durations("other"));
  EXPECT_EQ(CountListedGroups(), 0u);
}

TEST_F(GroupConfigsTest, AGroupThatDoesNotExistIsDescribedWithTheDefaults) {
  EXPECT_EQ(Describe(kGroupG).configs.size(), kListedGroupConfigCount);
  EXPECT_EQ(Value(kGroupG, kSessionTimeoutConfig), "45000 (5)");
  EXPECT_FALSE(Entry(kGroupG, kSessionTimeoutConfig).read_only);
}

TEST_F(GroupConfigsTest, TheAssignmentIntervalFallsBackThroughTheBrokersConfigs) {
  RestartWith({.assignment_interval = {4, 0, 100}});
  ASSERT_EQ(Alter(kAllBrokers, {Set(kBrokersInterval, "3")}), ErrorCode::kNone);
  EXPECT_EQ(Durations().assignment_interval_ms, 3);
  ASSERT_EQ(Alter(kThisBroker, {Set(kBrokersInterval, "2")}), ErrorCode::kNone);
  EXPECT_EQ(Durations().assignment_interval_ms, 2);
  ASSERT_EQ(Alter(kGroupG, {Set(kAssignmentIntervalConfig, "1")}), ErrorCode::kNone);
  EXPECT_EQ(Durations().assignment_interval_ms, 1);
  EXPECT_EQ(Synonyms(kGroupG, kAssignmentIntervalConfig),
            absl::StrCat(kAssignmentIntervalConfig, "=1 (8), ", kBrokersInterval, "=2 (2), ",
                         kBrokersInterval, "=3 (3), ", kBrokersInterval, "=4 (4), ",
                         kBrokersInterval, "=1000 (5)"));
  EXPECT_EQ(Value(kThisBroker, kBrokersInterval), "2 (2)");
  ExpectRefused(kAllBrokers, Set(kBrokersInterval, "101"), ErrorCode::kInvalidRequest);
}

TEST_F(GroupConfigsTest, AShareGroupHasKafkasDefaultsUntilItHasConfigs) {
  ASSERT_EQ(Alter(kGroupG, {Set("share.session.timeout.ms", "50000"),
                            Set("share.record.lock.duration.ms", "20000"),
                            Set("share.delivery.count.limit", "3"),
                            Set("share.partition.max.record.locks", "100"),
                            Set("share.auto.offset.reset", " by_duration:PT2S"),
                            Set("share.isolation.level", "read_committed"),
                            Set("share.renew.acknowledge.enable", "FALSE"),
                            Set("errors.deadletterqueue.topic.name", "dlq.g"),
                            Set("errors.deadletterqueue.copy.record.enable", "true")}),
            ErrorCode::kNone);
  const ShareOffsetReset reset = {ShareOffsetReset::Kind::kByDuration, 2'000};
  EXPECT_EQ(Share(), (ShareGroupValues{{50'000, 5'000, 1'000},
                                       20'000,
                                       3,
                                       100,
                                       reset,
                                       true,
                                       false,
                                       {"dlq.g", true, "dlq.", false}}));
  EXPECT_EQ(
      Share("other"),
      (ShareGroupValues{
          {45'000, 5'000, 1'000}, 30'000, 5, 2'000, {}, false, true, {"", false, "dlq.", false}}));
}

TEST_F(GroupConfigsTest, TheRulesForDeadLetterTopicsChangeWithoutARestart) {
  ASSERT_EQ(Alter(kAllBrokers, {Set("errors.deadletterqueue.topic.name.prefix", "dead-"),
                                Set("errors.deadletterqueue.auto.create.topics.enable", "true")}),
            ErrorCode::kNone);
  EXPECT_EQ(Share().dead_letters, (DeadLetterValues{"", false, "dead-", true}));
  EXPECT_EQ(Value(kThisBroker, "errors.deadletterqueue.topic.name.prefix"), "dead- (3)");
}

TEST_F(GroupConfigsTest, AStreamsGroupTakesItsConfigsAndItsTagsAreAList) {
  constexpr char kTags[] = "streams.rack.aware.assignment.tags";
  ASSERT_EQ(Alter(kGroupG, {Set("streams.num.standby.replicas", "2"),
                            Set("streams.initial.rebalance.delay.ms", "0"), Set(kTags, "zone")}),
            ErrorCode::kNone);
  ASSERT_EQ(Alter(kGroupG, {AddItems(kTags, "rack")}), ErrorCode::kNone);
  EXPECT_EQ(Streams(),
            (StreamsGroupValues{{45'000, 5'000, 1'000}, 0, 2, 60'000, 10'000, {"zone", "rack"}}));
}

TEST(ShareOffsetResetTest, ADurationIsReadAsIso8601) {
  const auto ms = [](const std::string& text) {
    return ParseShareOffsetReset("by_duration:" + text)
        .value_or(ShareOffsetReset{.duration_ms = -1})
        .duration_ms;
  };
  EXPECT_EQ(ms("P1DT2H3M4.5S"), 93'784'500);
  EXPECT_EQ(ms("pt0s"), 0);
  EXPECT_EQ(ms("PT1H-5M"), 3'300'000);
  for (const char* bad : {"", "P", "PT", "P1DT", "P1H", "PT1M1H", "PT1.5M", "PT-1S", "PT1e3S",
                          "PT.5S", "P1Dx", "P999999999999999999D"}) {
    EXPECT_EQ(ms(bad), -1) << bad;
  }
}

TEST_F(GroupConfigsTest, ABadConfigIsRefusedByName) {
  for (const Edit& edit :
       {Set(kSessionTimeoutConfig, "44999"), Set(kSessionTimeoutConfig, "60001"),
        Set(kHeartbeatIntervalConfig, "soon"), Set(kAssignmentIntervalConfig, "-1"),
        Set("share.isolation.level", ""), Set("share.delivery.count.limit", "11"),
        Set("share.auto.offset.reset", "none"), Set("errors.deadletterqueue.topic.name", "__x"),
        Set("streams.num.standby.replicas", "3"), Set("streams.assignor.name", "x"),
        Set("streams.rack.aware.assignment.tags", "a, a"),
        Set("streams.rack.aware.assignment.tags", "a,,b"),
        AddItems(kSessionTimeoutConfig, "50000")}) {
    ExpectRefused(kGroupG, edit, ErrorCode::kInvalidConfig);
  }
  EXPECT_EQ(Alter({32, ""}, {Set(kSessionTimeoutConfig, "50000")}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(CountListedGroups(), 0u);
}

TEST_F(GroupConfigsTest, HeartbeatsAlwaysComeBeforeTheSessionEnds) {
  RestartWith({.session_timeout = {12'000, 1'000, 60'000}});
  ExpectRefused(kGroupG, Set(kSessionTimeoutConfig, "5000"), ErrorCode::kInvalidConfig);
  ASSERT_EQ(Alter(kGroupG, {Set(kHeartbeatIntervalConfig, "10000")}), ErrorCode::kNone);
  RestartWith({.session_timeout = {9'000, 1'000, 60'000}});
  EXPECT_EQ(Durations(), (GroupDurations{9'000, 3'000, 1'000}));
}

TEST_F(GroupConfigsTest, AStoredConfigOutsideNewBoundsCountsAsTheNearestBound) {
  ASSERT_EQ(Alter(kGroupG, {Set(kSessionTimeoutConfig, "60000")}), ErrorCode::kNone);
  RestartWith({.session_timeout = {45'000, 45'000, 50'000}});
  EXPECT_EQ(Durations().session_timeout_ms, 50'000);
  EXPECT_EQ(Value(kGroupG, kSessionTimeoutConfig), "50000 (8)");
}

TEST_F(GroupConfigsTest, AnUnknownConfigThatKafkaStoredStaysUntilItIsDeleted) {
  constexpr char kKey[] = "share.of.a.later.release";
  ASSERT_TRUE(Close().ok());
  AppendToMetadataLog(
      EncodeConfigRecord({ConfigResourceType::kGroup, "g"}, kKey, "read_committed"));
  ASSERT_TRUE(Open().ok());
  ASSERT_EQ(Alter(kGroupG, {Set(kSessionTimeoutConfig, "50000")}), ErrorCode::kNone);
  EXPECT_EQ(Value(kGroupG, kKey), "read_committed (8)");
  ASSERT_EQ(Alter(kGroupG, {Unset(kKey)}), ErrorCode::kNone);
  EXPECT_EQ(Describe(kGroupG).configs.size(), kListedGroupConfigCount);
}

TEST_F(GroupConfigsTest, BeyondTheMostGroupsOnlyADeletionMakesRoom) {
  std::vector<std::string> ids = {"g"};
  while (ids.size() < ConfigPlanner::kMaxConfiguredGroups) ids.push_back(absl::StrCat(ids.size()));
  ASSERT_EQ(ConfigureAll(ids), ErrorCode::kNone);
  EXPECT_EQ(ConfigureAll({"late"}), ErrorCode::kPolicyViolation);
  EXPECT_EQ(Alter(kGroupG, {Set(kAssignmentIntervalConfig, "5")}), ErrorCode::kNone);
  EXPECT_EQ(Alter(kGroupG, {Unset(kAssignmentIntervalConfig)}), ErrorCode::kNone);
  EXPECT_EQ(ConfigureAll({"late", "later"}), ErrorCode::kPolicyViolation);
  EXPECT_EQ(Durations("late").assignment_interval_ms, 0);
}

TEST_F(GroupConfigsTest, LongGroupIdsReachTheirBoundSooner) {
  constexpr size_t kIdBytes = 16'384;
  constexpr size_t kCount = ConfigPlanner::kMaxConfiguredGroupIdBytes / kIdBytes;
  std::vector<std::string> ids;
  while (ids.size() <= kCount) {
    ids.push_back(absl::StrCat(ids.size()));
    ids.back().resize(kIdBytes, '.');
  }
  EXPECT_EQ(ConfigureAll(ids), ErrorCode::kPolicyViolation);
  EXPECT_EQ(CountListedGroups(), kCount);
}

}  // namespace
}  // namespace gyre
