#include "engine/client/group_client.h"

#include <cstdint>
#include <iterator>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "engine/base/random.h"
#include "engine/client/consumer_protocol.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

// A member that leads a group with one other member on four partitions, and their coordinator.
class Rig final : public GroupEvents {
 public:
  // Lets 100 ms pass, and answers the member's request with `error`.
  void Step(ErrorCode error = ErrorCode::kNone) {
    error_ = error;
    now_ns_ += 100'000'000;
    std::visit([this](const auto& request) { this->Answer(request); }, member.NextRequest(now_ns_));
  }
  void Settle() {
    for (int i = 0; i < 20; ++i) Step();
  }
  void Consume() {
    for (auto& [partition, offset] : owned) member.Advance(partition, ++offset);
  }

  GroupClient member{{.group = "g", .topic = "t", .partition_count = 4}, *this};
  PartitionOffsets owned;
  PartitionOffsets stored;
  bool is_in_group = false;

 private:
  void OnAssigned(int32_t generation, const PartitionOffsets& committed) override {
    EXPECT_TRUE(owned.empty());
    EXPECT_EQ(generation, generation_);
    owned = committed;
  }
  void OnRevoked() override {
    EXPECT_FALSE(owned.empty());
    owned.clear();
  }
  void OnCommitSent(const PartitionOffsets& offsets) override {
    for (const auto& [partition, offset] : offsets) {
      EXPECT_EQ(partition % 2, generation_ % 2) << "the partition is the other member's";
      EXPECT_GT(offset, stored[partition]);
    }
  }
  void OnCommitted(const PartitionOffsets& offsets) override {
    for (const auto& [partition, offset] : offsets) EXPECT_EQ(offset, stored[partition]);
  }

  void Answer(std::monostate) {}
  void Answer(const proto::JoinGroupRequest& request) {
    EXPECT_TRUE(owned.empty());
    is_in_group = true;
    member.OnResponse(proto::JoinGroupResponse{
        .error_code = request.member_id.empty() ? ErrorCode::kMemberIdRequired : error_,
        .generation_id = request.member_id.empty() ? -1 : ++generation_,
        .member_id = "me",
        .members = {{.member_id = "me"}, {.member_id = "other"}}});
  }
  void Answer(const proto::SyncGroupRequest& request) {
    member.OnResponse(proto::SyncGroupResponse{.error_code = error_,
                                               .assignment = request.assignments.at(0).assignment});
  }
  void Answer(const proto::OffsetFetchRequest&) {
    proto::OffsetFetchResponse response{.topics = {{.name = "t"}}, .error_code = error_};
    for (const int32_t partition : {0, 1, 2, 3}) {
      response.topics[0].partitions.push_back({partition, stored[partition]});
    }
    member.OnResponse(response);
  }
  void Answer(const proto::HeartbeatRequest&) {
    member.OnResponse(proto::HeartbeatResponse{.error_code = error_});
  }
  void Answer(const proto::OffsetCommitRequest& request) {
    EXPECT_EQ(request.generation_id_or_member_epoch, generation_);
    proto::OffsetCommitResponse response{.topics = {{.name = "t"}}};
    for (const auto& each : request.topics.at(0).partitions) {
      if (error_ == ErrorCode::kNone) stored[each.partition_index] = each.committed_offset;
      response.topics[0].partitions.push_back({each.partition_index, error_});
    }
    Consume();  // Records arrive while a commit is in flight.
    member.OnResponse(response);
  }
  void Answer(const proto::LeaveGroupRequest&) {
    is_in_group = false;
    member.OnResponse(proto::LeaveGroupResponse{.error_code = error_});
  }

  int64_t now_ns_ = 0;
  int32_t generation_ = 0;
  ErrorCode error_ = ErrorCode::kNone;
};

TEST(GroupClientTest, AStableMemberCommitsAtItsInterval) {
  Rig rig;
  rig.Settle();
  rig.Consume();
  rig.Settle();
  EXPECT_EQ(rig.stored[1], 2);
}

TEST(GroupClientTest, ARebalanceCommitsFirstAndMovesThePartitions) {
  Rig rig;
  rig.Settle();
  rig.Consume();
  rig.Step();  // A commit, during which one more record is consumed.
  rig.Step(ErrorCode::kRebalanceInProgress);
  rig.Settle();
  EXPECT_EQ(rig.stored, (PartitionOffsets{{0, 0}, {1, 2}, {2, 0}, {3, 2}}));
  EXPECT_EQ(rig.owned, (PartitionOffsets{{0, 0}, {2, 0}}));
}

TEST(GroupClientTest, AFinalErrorIsNamedAndEndsTheMembership) {
  Rig rig;
  rig.Step();
  rig.Step(ErrorCode::kInconsistentGroupProtocol);
  rig.Settle();
  EXPECT_TRUE(rig.member.is_outside());
  EXPECT_TRUE(absl::StartsWith(rig.member.failure().message(),
                               "group g: JoinGroup: INCONSISTENT_GROUP_PROTOCOL; another"));
}

TEST(GroupClientTest, AMemberRecoversFromRandomErrorsAndCommitsBeforeItLeaves) {
  constexpr ErrorCode kErrors[] = {ErrorCode::kRebalanceInProgress, ErrorCode::kIllegalGeneration,
                                   ErrorCode::kUnknownMemberId, ErrorCode::kNotCoordinator};
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Random random(seed);
    Rig rig;
    for (int step = 0; step < 200; ++step) {
      rig.member.set_wants_membership(!random.OneIn(15));
      if (random.OneIn(2)) rig.Consume();
      if (random.OneIn(15)) rig.member.OnConnectionLost();
      rig.Step(random.OneIn(6) ? kErrors[random.Below(std::size(kErrors))] : ErrorCode::kNone);
    }
    rig.member.set_wants_membership(true);
    rig.Settle();
    const PartitionOffsets positions = rig.owned;
    EXPECT_EQ(positions.size(), 2u);
    rig.member.set_wants_membership(false);
    rig.Settle();
    EXPECT_FALSE(rig.is_in_group);
    for (const auto& [partition, offset] : positions) EXPECT_EQ(rig.stored[partition], offset);
  }
}

TEST(ConsumerProtocolTest, AnAssignmentMustBeWholeAndWithinTheTopic) {
  const std::string bytes = EncodeAssignment("t", {0, 3});
  EXPECT_EQ(DecodeAssignment(bytes, "t", 4).value(), (std::vector<int32_t>{0, 3}));
  EXPECT_FALSE(DecodeAssignment(bytes, "t", 3).ok());
  EXPECT_FALSE(DecodeAssignment(bytes, "u", 4).ok());
  EXPECT_FALSE(DecodeAssignment(EncodeAssignment("t", {-1}), "t", 4).ok());
  for (size_t size = 1; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeAssignment(bytes.substr(0, size), "t", 4).ok()) << size;
  }
}

}  // namespace
}  // namespace gyre
