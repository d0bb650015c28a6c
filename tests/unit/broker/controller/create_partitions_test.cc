// Adding partitions to a topic.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "proto/create_partitions.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {
namespace {

using Assignments = std::vector<proto::CreatePartitionsRequest::Assignment>;

class CreatePartitionsTest : public TopicsTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
  }
  ErrorCode Grow(absl::string_view topic, int32_t count,
                 const std::optional<Assignments>& assignments = std::nullopt,
                 int16_t version = 3) {
    proto::CreatePartitionsRequest request;
    request.topics.push_back({topic, count, assignments});
    return Call(request, version).results.at(0).error_code;
  }
  int64_t ProduceTo(int32_t partition) {
    return Call(MakeProduce("t", MakeBatch("x"), -1, partition), 9)
        .responses.at(0)
        .partition_responses.at(0)
        .base_offset;
  }
  size_t Count() { return broker->metadata().Current()->FindTopic("t")->partitions.size(); }
};

TEST_F(CreatePartitionsTest, NewPartitionsServeAtOnceAndSurviveAPowerLoss) {
  ASSERT_EQ(ProduceTo(0), 0);
  for (int16_t version = 0; version <= 3; ++version) {
    ASSERT_EQ(Grow("t", 3 + version, std::nullopt, version), ErrorCode::kNone);
    EXPECT_EQ(ProduceTo(2 + version), 0);
  }
  Crash();
  disk.PowerLoss(PowerLossMode::kDropUnsynced);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(ProduceTo(0), 1);
  EXPECT_EQ(ProduceTo(5), 1);
}

TEST_F(CreatePartitionsTest, BadCountsAndTopicsAreRefused) {
  for (const int32_t count : {2, 1, 0, INT32_MIN})
    EXPECT_EQ(Grow("t", count), ErrorCode::kInvalidPartitions);
  for (const int32_t count : {10'003, INT32_MAX})
    EXPECT_EQ(Grow("t", count), ErrorCode::kPolicyViolation);
  EXPECT_EQ(Grow("missing", 3), ErrorCode::kUnknownTopicOrPartition);
  ASSERT_EQ(CreateTopic("__transaction_state"), ErrorCode::kNone);
  EXPECT_EQ(Grow("__transaction_state", 3), ErrorCode::kInvalidTopic);
  EXPECT_EQ(Count(), 2u);
}

TEST_F(CreatePartitionsTest, EachNewPartitionIsAssignedToThisBrokerAlone) {
  constexpr ErrorCode kRefused = ErrorCode::kInvalidReplicaAssignment;
  EXPECT_EQ(Grow("t", 3, Assignments(1)), kRefused);
  EXPECT_EQ(Grow("t", 3, Assignments(1, {.broker_ids = {2}})), kRefused);
  EXPECT_EQ(Grow("t", 3, Assignments(1, {.broker_ids = {1, 1}})), kRefused);
  EXPECT_EQ(Grow("t", 3, Assignments(2, {.broker_ids = {1}})), kRefused);
  EXPECT_EQ(Grow("t", 4, Assignments(2, {.broker_ids = {1}})), ErrorCode::kNone);
}

TEST_F(CreatePartitionsTest, AValidationOrARepeatedTopicChangesNothing) {
  proto::CreatePartitionsRequest request;
  request.topics.assign(2, {"t", 3, std::nullopt});
  EXPECT_EQ(Call(request, 3).results.at(0).error_code, ErrorCode::kInvalidRequest);
  request.topics.pop_back();
  request.validate_only = true;
  EXPECT_EQ(Call(request, 3).results.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(Count(), 2u);
}

}  // namespace
}  // namespace gyre
