// Snapshots of the metadata log: their content, their times, retention, damage and crashes.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "engine/broker/controller/snapshot_format.h"
#include "engine/record/batch_builder.h"
#include "gtest/gtest.h"
#include "proto/access_control_entry_record.h"
#include "proto/begin_transaction_record.h"
#include "proto/broker_registration_change_record.h"
#include "proto/clear_elr_record.h"
#include "proto/delegation_token_record.h"
#include "proto/feature_level_record.h"
#include "proto/init_producer_id.h"
#include "proto/partition_change_record.h"
#include "proto/partition_record.h"
#include "proto/register_broker_record.h"
#include "proto/register_controller_record.h"
#include "proto/remove_access_control_entry_record.h"
#include "proto/remove_user_scram_credential_record.h"
#include "proto/topic_record.h"
#include "proto/user_scram_credential_record.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/metadata_snapshots/snapshot_check.h"
#include "tests/unit/broker/quotas/quota_calls.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {
namespace {

constexpr char kLog[] = "/data/__cluster_metadata-0/";

std::vector<std::string> Files(TestBroker& node, absl::string_view suffix = ".checkpoint") {
  std::vector<std::string> paths = *node.disk.List(kLog);
  std::erase_if(paths, [suffix](const std::string& name) { return !absl::EndsWith(name, suffix); });
  for (std::string& path : paths) path.insert(0, kLog);
  return paths;
}

constexpr MetadataLogSettings kKeepsHistory = {.bytes_between_snapshots = 1};
constexpr MetadataLogSettings kKeepsNoHistory = {
    .bytes_between_snapshots = 1, .retention_bytes = 0, .segment_bytes = 400};

class MetadataSnapshotsTest : public TopicsTest {
 protected:
  void Restart(const MetadataLogSettings& settings) {
    if (broker != nullptr) {
      ASSERT_TRUE(Close().ok());
    }
    options.config.metadata_log = settings;
    ASSERT_EQ(Open(), absl::OkStatus());
  }
  // Returns the number of snapshots afterwards.
  size_t Maintain() {
    broker->WriteCheckpoints();
    return Files(*this).size();
  }
  template <typename Record>
  std::string Append(const Record& record, int16_t version = 0) {
    std::string frame = EncodeMetadataRecord(record, version);
    AppendToMetadataLog(frame);
    return frame;
  }
  std::string Newest() { return *disk.ReadFile(Files(*this).back()); }
  void ReplaceNewest(absl::string_view bytes) {
    ASSERT_TRUE(disk.WriteFileAtomically(Files(*this).back(), bytes).ok());
  }
  int64_t LogStart() { return broker->logs().Find({"__cluster_metadata", 0})->log_start_offset(); }
};

TEST_F(MetadataSnapshotsTest, ASnapshotIsDueAfterEnoughBytesOrEnoughTime) {
  Restart({.bytes_between_snapshots = 3000, .snapshot_interval_ms = 1000});
  EXPECT_EQ(Maintain(), 0u);
  CreateTopic("large", 40);
  EXPECT_EQ(Maintain(), 1u);
  AdvanceMs(5000);
  EXPECT_EQ(Maintain(), 1u) << "no new record";
  CreateTopic("small");
  AdvanceMs(999);
  EXPECT_EQ(Maintain(), 1u);
  AdvanceMs(1);
  EXPECT_EQ(Maintain(), 2u);
  EXPECT_EQ(LogStart(), 0);
  AdvanceMs(options.config.metadata_log.retention_ms - 2000);
  EXPECT_EQ(Maintain(), 2u);
  EXPECT_GT(LogStart(), 0);
  AdvanceMs(2000);
  EXPECT_EQ(Maintain(), 1u);
}

TEST_F(MetadataSnapshotsTest, EndlessChangesLeaveABoundedHistory) {
  Restart({.bytes_between_snapshots = 1, .retention_bytes = 3000, .segment_bytes = 400});
  for (int i = 0; i < 40; ++i) {
    ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
    ASSERT_EQ(Delete("t"), ErrorCode::kNone);
    ASSERT_LE(Maintain(), 6u);
  }
  EXPECT_GE(Files(*this).size(), 3u);
  EXPECT_LE(Files(*this, ".log").size(), 8u);
}

TEST_F(MetadataSnapshotsTest, ASnapshotAloneRestoresTheImage) {
  CreateTopic("t", 3, {{"retention.ms", "5"}});
  Call(QuotaRequest({{"user", std::nullopt}, {"client-id", "c"}}, "request_percentage", 1.5), 1);
  Call(proto::InitProducerIdRequest{.transactional_id = std::nullopt}, 0);
  Crash();
  SetBrokerConfig("", "message.max.bytes", "999");
  Restart(kKeepsNoHistory);
  const auto before = broker->metadata().Current();
  Restart({});
  ASSERT_GT(LogStart(), before->offset());
  const auto after = broker->metadata().Current();
  ASSERT_TRUE(Exists("t"));
  EXPECT_EQ(after->FindTopic("t")->id, before->FindTopic("t")->id);
  EXPECT_EQ(after->FindTopic("t")->partitions, before->FindTopic("t")->partitions);
  EXPECT_EQ(after->FindTopic("t")->configs, before->FindTopic("t")->configs);
  EXPECT_EQ(after->other_configs(), before->other_configs());
  EXPECT_EQ(*after->quotas(), *before->quotas());
  EXPECT_EQ(after->next_producer_id(), 1000);
  EXPECT_EQ(after->epoch(), before->epoch() + 1);
}

TEST_F(MetadataSnapshotsTest, RecordsThatOnlyKafkaUsesPassFromSnapshotToSnapshot) {
  ASSERT_TRUE(Close().ok());
  proto::RegisterBrokerRecord other{.broker_id = 7, .rack = "north"};
  const std::vector<std::string> gone = {
      Append(other),
      Append(proto::AccessControlEntryRecord{.id = {1, 1}, .principal = "User:revoked"}),
      Append(proto::UserScramCredentialRecord{.name = "ann", .mechanism = 1})};
  other.fenced = true;  // A start fences the other brokers.
  other.log_dirs = {Uuid{5, 5}};
  const std::vector<std::string> kept = {
      EncodeMetadataRecord(other, 3),
      Append(proto::AccessControlEntryRecord{.id = {2, 2}, .principal = "User:ann"}),
      Append(proto::UserScramCredentialRecord{.name = "ann", .mechanism = 2}),
      Append(proto::DelegationTokenRecord{.token_id = "token"}),
      Append(proto::RegisterControllerRecord{.controller_id = 7}),
      Append(proto::FeatureLevelRecord{.name = "group.version", .feature_level = 1}),
      "the voters"};
  Append(
      proto::BrokerRegistrationChangeRecord{
          .broker_id = 7, .fenced = -1, .log_dirs = other.log_dirs},
      2);
  Append(proto::RemoveAccessControlEntryRecord{.id = {1, 1}});
  Append(proto::RemoveUserScramCredentialRecord{.name = "ann", .mechanism = 1});
  Restart(kKeepsNoHistory);
  ASSERT_EQ(Maintain(), 1u);
  ReplaceNewest(EncodeMetadataSnapshot(*broker->metadata().Current(),
                                       {{MetadataControl::kVoters, "the voters"}}, kTestNow));
  Restart(kKeepsNoHistory);
  ASSERT_EQ(Maintain(), 1u);
  const std::string snapshot = Newest();
  for (const std::string& frame : kept) EXPECT_TRUE(absl::StrContains(snapshot, frame)) << frame;
  for (const std::string& frame : gone) EXPECT_FALSE(absl::StrContains(snapshot, frame)) << frame;
  EXPECT_LT(snapshot.find("metadata.version"), snapshot.find("group.version"));
}

TEST_F(MetadataSnapshotsTest, EligibleReplicasStayUntilKafkaClearsThem) {
  CreateTopic("cleared");
  CreateTopic("kept");
  const auto topics = broker->metadata().Current()->Topics();
  ASSERT_TRUE(Close().ok());
  const std::vector<int32_t> eligible = {2};
  for (const auto& topic : topics) {
    Append(
        proto::PartitionChangeRecord{
            .partition_id = 0, .topic_id = topic->id, .eligible_leader_replicas = eligible},
        2);
  }
  Append(proto::ClearElrRecord{.topic_name = "cleared"});
  Restart(kKeepsNoHistory);
  Restart({});
  const auto image = broker->metadata().Current();
  EXPECT_TRUE(image->FindTopic("cleared")->partitions[0].eligible_leader_replicas.empty());
  EXPECT_EQ(image->FindTopic("kept")->partitions[0].eligible_leader_replicas, eligible);
}

TEST_F(MetadataSnapshotsTest, AStartAbortsATransactionThatKafkaLeftOpen) {
  ASSERT_TRUE(Close().ok());
  Append(proto::BeginTransactionRecord());
  Restart({});
  CreateTopic("t");
  Restart({});
  EXPECT_TRUE(Exists("t"));
}

TEST_F(MetadataSnapshotsTest, AStartFallsBackFromADamagedSnapshotOrRefuses) {
  Restart(kKeepsHistory);
  Maintain();
  CreateTopic("t");
  ASSERT_TRUE(Close().ok());
  ReplaceNewest(Newest().replace(200, 3, "bad"));
  Restart(kKeepsNoHistory);
  EXPECT_TRUE(Exists("t"));
  EXPECT_EQ(Files(*this, ".damaged").size(), 1u);
  ASSERT_TRUE(Close().ok());
  ReplaceNewest(Newest().replace(200, 3, "bad"));
  EXPECT_TRUE(absl::IsDataLoss(Open()));
  EXPECT_EQ(Files(*this).size(), 1u);
}

TEST_F(MetadataSnapshotsTest, NoHistoryIsRemovedForADamagedOrUnwrittenSnapshot) {
  Restart({.bytes_between_snapshots = 1, .retention_ms = 10});
  ASSERT_EQ(Maintain(), 1u);
  ReplaceNewest("");
  AdvanceMs(11);
  EXPECT_EQ(Maintain(), 0u);
  disk.InjectFault({.operation = Fault::Operation::kWrite, .path_contains = ".checkpoint"});
  EXPECT_EQ(Maintain(), 0u);
  EXPECT_TRUE(Files(*this, ".tmp").empty());
  EXPECT_EQ(LogStart(), 0);
  EXPECT_EQ(Maintain(), 1u);
  EXPECT_GT(LogStart(), 0);
}

TEST_F(MetadataSnapshotsTest, EveryCutIsFoundAndChangedBytesAreHarmless) {
  CreateTopic("t", 1, {{"retention.ms", "5"}});
  const std::string snapshot = EncodeMetadataSnapshot(*broker->metadata().Current(), {}, 0);
  Random random(1);
  for (size_t position = 0; position < snapshot.size(); ++position) {
    EXPECT_FALSE(CheckMetadataSnapshot(snapshot.substr(0, position)).ok()) << position;
    std::string changed = snapshot;
    changed[position] = static_cast<char>(random.Next());
    CheckSnapshotBytes(changed);
  }
}

// Returns the image of the records, which must survive a snapshot.
std::shared_ptr<const MetadataImage> CheckedImageOf(const std::vector<std::string>& records) {
  BatchBuilder builder;
  for (const std::string& record : records) builder.Add(0, std::nullopt, record);
  const std::string batch = builder.Build();
  CheckSnapshotBytes(batch);
  MetadataReplayer replayer;
  EXPECT_EQ(replayer.Apply(batch), absl::OkStatus());
  return replayer.Finish();
}

TEST(OddMetadataTest, AnUnknownTagDoesNotBecomeAFieldOfALaterVersion) {
  std::string registration = EncodeMetadataRecord(proto::RegisterBrokerRecord{.broker_id = 1}, 0);
  registration.pop_back();
  registration += {/*count=*/1, /*tag=*/0, /*size=*/1, 'x'};
  const proto::BrokerRegistrationChangeRecord change{.broker_id = 1, .log_dirs = {{7, 7}}};
  const auto image = CheckedImageOf({registration, EncodeMetadataRecord(change, 2)});
  EXPECT_EQ(image->brokers().at(1).directories, change.log_dirs);
}

TEST(OddMetadataTest, ThePartitionsEpochsWrapAsInJava) {
  const Uuid id{1, 1};
  const proto::PartitionRecord partition{.partition_id = 0,
                                         .topic_id = id,
                                         .replicas = {1},
                                         .leader_epoch = INT32_MAX,
                                         .partition_epoch = INT32_MAX};
  const proto::PartitionChangeRecord change{.partition_id = 0, .topic_id = id, .leader = 1};
  const auto image =
      CheckedImageOf({EncodeMetadataRecord(proto::TopicRecord{"t", id}, 0),
                      EncodeMetadataRecord(partition, 0), EncodeMetadataRecord(change, 0)});
  EXPECT_EQ(image->FindTopic(id)->partitions.at(0).leader_epoch, INT32_MIN);
  EXPECT_EQ(image->FindTopic(id)->partitions.at(0).partition_epoch, INT32_MIN);
}

// Cuts the power at the `nth` disk operation of a snapshot and of the removal of history.
void CrashAt(uint64_t nth, PowerLossMode mode, bool& was_cut) {
  TestBroker node;
  node.options.config.metadata_log = kKeepsNoHistory;
  ASSERT_TRUE(node.Open().ok());
  node.CreateTopic("first");
  node.broker->WriteCheckpoints();
  for (const char* name : {"a", "b", "c"}) node.CreateTopic(name);
  node.disk.PowerOffAt(nth);
  node.broker->WriteCheckpoints();
  was_cut = node.disk.powered_off();
  for (size_t topic_count = 4; topic_count <= 5; ++topic_count) {
    const int32_t epoch = node.broker->metadata().Current()->epoch();
    node.Crash();
    node.disk.PowerLoss(std::exchange(mode, PowerLossMode::kDropUnsynced));
    ++node.options.seed;  // The same seed would repeat topic ids.
    ASSERT_EQ(node.Open(), absl::OkStatus());
    ASSERT_EQ(node.broker->metadata().Current()->topic_count(), topic_count);
    ASSERT_EQ(node.broker->metadata().Current()->epoch(), epoch + 1);
    node.CreateTopic("later");
    node.broker->WriteCheckpoints();
    ASSERT_EQ(Files(node).size(), 1u);
    ASSERT_EQ(Files(node, ".log").size(), 1u);
    ASSERT_TRUE(Files(node, ".tmp").empty());
  }
}

TEST(MetadataSnapshotCrashTest, ACrashAtAnyStepLosesNothingAndLeavesNoLitter) {
  for (const PowerLossMode mode :
       {PowerLossMode::kKeepEverything, PowerLossMode::kDropUnsynced, PowerLossMode::kKeepSubset}) {
    uint64_t nth = 1;
    for (bool was_cut = true; was_cut; ++nth) {
      SCOPED_TRACE(absl::StrCat("mode ", static_cast<int>(mode), ", operation ", nth));
      ASSERT_NO_FATAL_FAILURE(CrashAt(nth, mode, was_cut));
    }
    EXPECT_GT(nth, 15u);
  }
}

}  // namespace

}  // namespace gyre
