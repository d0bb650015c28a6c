// A threadless broker with the requests of group members, and a fixture that has topic "t".
#ifndef GYRE_TESTS_UNIT_BROKER_GROUPS_GROUP_TEST_BROKER_H_
#define GYRE_TESTS_UNIT_BROKER_GROUPS_GROUP_TEST_BROKER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "proto/delete_topics.h"
#include "proto/describe_groups.h"
#include "proto/find_coordinator.h"
#include "proto/heartbeat.h"
#include "proto/join_group.h"
#include "proto/leave_group.h"
#include "proto/offset_commit.h"
#include "proto/offset_fetch.h"
#include "proto/sync_group.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {

// A client's view of its membership. The requests point into the member.
struct TestMember {
  using Shares = std::map<std::string, std::string>;  // by member id

  proto::JoinGroupRequest JoinRequest() const {
    proto::JoinGroupRequest request{group, session_ms, rebalance_ms, id, instance, type};
    for (const std::string& name : protocols) request.protocols.push_back({name, metadata});
    return request;
  }
  proto::OffsetCommitRequest CommitRequest(int64_t offset, int32_t partition = 0,
                                           absl::string_view topic = "t") const {
    proto::OffsetCommitRequest request{group, generation, id, instance};
    request.topics.push_back({.name = topic, .partitions = {{partition, offset}}});
    return request;
  }

  // Reads the answer to the last Join, and takes over id and generation.
  proto::JoinGroupResponse Joined() {
    auto response = join->As<proto::JoinGroupResponse>(join_version);
    if (!response.member_id.empty()) id = std::string(response.member_id);
    if (response.error_code == ErrorCode::kNone) generation = response.generation_id;
    return response;
  }
  proto::SyncGroupResponse Synced() const { return sync->As<proto::SyncGroupResponse>(4); }

  std::string group = "g";
  std::optional<std::string> instance;
  std::string id;
  int32_t generation = -1;
  std::string type = "consumer";
  std::vector<std::string> protocols = {"range"};
  std::string metadata = absl::HexStringToBytes("000000000001000174ffffffff");  // subscribes to t
  int32_t session_ms = 10'000;
  int32_t rebalance_ms = 20'000;
  int16_t join_version = 9;
  std::shared_ptr<Exchange> join;
  std::shared_ptr<Exchange> sync;
};

class GroupTestBroker : public TestBroker {
 public:
  GroupTestBroker() { options.config.offsets_topic.num_partitions = 1; }

  ErrorCode FindCoordinator() { return Call(proto::FindCoordinatorRequest{"g"}, 3).error_code; }

  void SendJoin(TestMember& member) {
    member.join = Send(member.JoinRequest(), member.join_version);
  }
  // Joins a second time if the broker asks for a member id.
  void Join(TestMember& member) {
    SendJoin(member);
    if (!member.join->answered()) return;
    if (member.Joined().error_code == ErrorCode::kMemberIdRequired) SendJoin(member);
  }
  ErrorCode JoinError(TestMember member) {
    Join(member);
    return member.Joined().error_code;
  }
  void Sync(TestMember& member, const TestMember::Shares& shares = {}) {
    proto::SyncGroupRequest request{member.group, member.generation, member.id, member.instance};
    for (const auto& [id, share] : shares) request.assignments.push_back({id, share});
    member.sync = Send(request, 4);
  }
  // Makes a stable group that the first member leads. The shares are "0", "1", ...
  void Form(const std::vector<TestMember*>& members) {
    for (TestMember* member : members) Join(*member);
    for (int i = 0; i < 2 && !members[0]->join->answered(); ++i) AdvanceMs(3'000);
    TestMember::Shares shares;
    for (TestMember* member : members) {
      ASSERT_EQ(member->Joined().error_code, ErrorCode::kNone);
      shares.emplace(member->id, absl::StrCat(shares.size()));
    }
    for (TestMember* member : members) {
      Sync(*member, shares);
      ASSERT_EQ(member->Synced().assignment, shares[member->id]);
    }
  }
  ErrorCode Heartbeat(const TestMember& member) {
    return Call(
               proto::HeartbeatRequest{member.group, member.generation, member.id, member.instance},
               4)
        .error_code;
  }
  ErrorCode Leave(const TestMember& member) {
    const proto::LeaveGroupRequest request{member.group, "", {{member.id, member.instance}}};
    return Call(request, 5).members.at(0).error_code;
  }

  static ErrorCode CommitError(Exchange& exchange, int16_t version = 9) {
    return exchange.As<proto::OffsetCommitResponse>(version)
        .topics.at(0)
        .partitions.at(0)
        .error_code;
  }
  ErrorCode Commit(const TestMember& member, int64_t offset, absl::string_view topic = "t") {
    return CommitError(*Send(member.CommitRequest(offset, 0, topic), 9));
  }
  static proto::OffsetFetchRequest FetchRequest(absl::string_view group = "g",
                                                absl::string_view topic = "t") {
    proto::OffsetFetchRequest request{group};
    request.topics.emplace().push_back({topic, {0}});
    return request;
  }
  int64_t Committed(absl::string_view group = "g", absl::string_view topic = "t") {
    const auto partition = Call(FetchRequest(group, topic), 1).topics.at(0).partitions.at(0);
    EXPECT_EQ(partition.error_code, ErrorCode::kNone);
    return partition.committed_offset;
  }

  proto::DescribeGroupsResponse::Group Describe(absl::string_view group = "g") {
    return Call(proto::DescribeGroupsRequest{.groups = {group}}, 5).groups.at(0);
  }
  ErrorCode DeleteTopic(absl::string_view name) {
    return Call(proto::DeleteTopicsRequest{.topic_names = {name}}, 5).responses.at(0).error_code;
  }
  void RestartAfter(PowerLossMode mode = PowerLossMode::kDropUnsynced) {
    disk.PowerOffAt(1);
    Crash();
    disk.PowerLoss(mode);
    file_io.set_immediate(true);
    ASSERT_EQ(Open(), absl::OkStatus());
  }
};

class GroupTest : public ::testing::Test, public GroupTestBroker {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
    ASSERT_EQ(FindCoordinator(), ErrorCode::kNone);
  }

  TestMember a_;
  TestMember b_;
  TestMember c_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_GROUPS_GROUP_TEST_BROKER_H_
