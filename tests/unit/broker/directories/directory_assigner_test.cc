// The logs of a broker with two directories, under metadata that the test writes.
#include "engine/broker/directories/directory_assigner.h"

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/directories/directory_rules.h"
#include "engine/broker/metadata/metadata_record.h"
#include "gtest/gtest.h"
#include "proto/assign_replicas_to_dirs.h"
#include "proto/broker_registration_change_record.h"
#include "proto/partition_change_record.h"
#include "proto/register_broker_record.h"
#include "tests/unit/broker/broker_test_util.h"
#include "tests/unit/broker/nodes/fake_nodes.h"

namespace gyre {
namespace {

TEST(DirectoryRulesTest, OnlyAnOfflineReplicaGetsAnIdThatIsNotRegistered) {
  constexpr Uuid kA{9, 1};
  constexpr Uuid kAbsent{9, 2};
  const BrokerImage broker{.id = 1, .directories = {kA}};
  const auto assign = [&](const Uuid& recorded, const ReplicaPlace& place,
                          std::vector<int32_t> isr = {1, 2}, std::vector<int32_t> eligible = {}) {
    return DirectoryToAssign({.replicas = {2, 1},
                              .isr = std::move(isr),
                              .directories = {Uuid(), recorded},
                              .eligible_leader_replicas = std::move(eligible)},
                             broker, place);
  };
  const ReplicaPlace healthy{kA};
  const ReplicaPlace offline{.directory_id = kA, .is_log_offline = true};
  for (const Uuid& recorded : {Uuid(), kUnassignedDirectoryId, kLostDirectoryId, kAbsent}) {
    EXPECT_EQ(assign(recorded, healthy), kA);
  }
  EXPECT_EQ(assign(kA, healthy), std::nullopt);
  EXPECT_EQ(assign(kUnassignedDirectoryId, {kAbsent}), std::nullopt);
  EXPECT_EQ(assign(kUnassignedDirectoryId, {kAbsent, true, true}), kAbsent);
  EXPECT_EQ(assign(kA, offline), kLostDirectoryId);
  EXPECT_EQ(assign(kLostDirectoryId, offline), std::nullopt);
  EXPECT_EQ(assign(kA, offline, {1}), std::nullopt);
  EXPECT_EQ(assign(kA, offline, {1}, {2}), kLostDirectoryId);
  EXPECT_EQ(assign(kUnassignedDirectoryId, ReplicaPlace()), kLostDirectoryId);
  EXPECT_EQ(assign(kAbsent, ReplicaPlace()), std::nullopt);
  EXPECT_EQ(DirectoryToAssign({.replicas = {1}}, broker, healthy), std::nullopt);
}

// t-0 is in /b and t-1 in /a. The metadata names neither directory, and a second replica.
class DirectoryAssignerTest : public testing::Test, public TestBroker {
 protected:
  using Answer = proto::AssignReplicasToDirsResponse;

  void SetUp() override {
    options.log_dir = "/a,/b";
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
    image_ = broker->metadata().Current();
    topic_id_ = image_->FindTopic("t")->id;
    a_ = broker->logs().directories().front()->directory_id();
    b_ = broker->logs().directories().back()->directory_id();
    contacts_.SetController(ClusterContacts::Controller{100, {"controller", 9093}});
    contacts_.set_broker_epoch(50);
    assigner_ = std::make_unique<DirectoryAssigner>(DirectoryAssignerOptions{
        1, &clock, &thread_, &contacts_, &broker->replicas(),
        [this](std::vector<Uuid> ids) { failures_.push_back(std::move(ids)); }});
    Publish({Registration(50), Place(0, kUnassignedDirectoryId), Place(1, kUnassignedDirectoryId)});
  }
  void TearDown() override { thread_.Stop(); }

  std::string Registration(int64_t epoch) const {
    return EncodeMetadataRecord(
        proto::RegisterBrokerRecord{.broker_id = 1, .broker_epoch = epoch, .log_dirs = {a_, b_}},
        3);
  }
  std::string Place(int32_t index, const Uuid& directory) const {
    proto::PartitionChangeRecord record{.partition_id = index, .topic_id = topic_id_};
    record.replicas = record.isr = std::vector<int32_t>{1, 2};
    record.directories = std::vector<Uuid>{directory, Uuid()};
    return EncodeMetadataRecord(record, 1);
  }
  void Publish(const std::vector<std::string>& values) {
    MetadataDelta delta(image_);
    for (const std::string& value : values) ASSERT_TRUE(delta.Apply(value).ok());
    image_ = delta.Finish(image_->offset() + 1, 1);
    assigner_->OnMetadataPublished(MetadataChanges::Of(delta), image_);
    thread_.Run();
  }
  FakeNodeLink& link() { return thread_.Link("directories"); }
  // "0=b 1=a ", or "" without a request.
  std::string Asked() {
    if (!link().has_request()) return "";
    std::string names[2];
    for (const auto& each : link().Request<proto::AssignReplicasToDirsRequest>().directories) {
      const char* name = each.id == a_ ? "a" : each.id == b_ ? "b" : "other";
      for (const auto& partition : each.topics.at(0).partitions) {
        names[partition.partition_index] = absl::StrCat(
            partition.partition_index, "=", each.id == kLostDirectoryId ? "lost" : name, " ");
      }
    }
    return names[0] + names[1];
  }
  void Settle() {
    link().Answer(Answer());
    Publish({Place(0, b_), Place(1, a_)});
    thread_.AdvanceMs(DirectoryAssigner::kCheckIntervalMs);
    ASSERT_TRUE(assigner_->has_assigned_all());
    ASSERT_EQ(Asked(), "");
  }
  // Lets a write to t-0 fail. With `lasts` the whole disk stays broken.
  void BreakPartitionInB(bool lasts) {
    disk.InjectFault({Fault::Operation::kSync, 1, EIO, true, "/b"});
    ASSERT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kKafkaStorageError);
    if (!lasts) disk.ClearFaults();
    broker->CheckDisks();
    thread_.AdvanceMs(DirectoryAssigner::kCheckIntervalMs);
  }

  ClusterConfig cluster_;
  MetadataCache cache_;
  ClusterContacts contacts_{cluster_, cache_};
  FakeNodeThread thread_{clock};
  std::unique_ptr<DirectoryAssigner> assigner_;
  std::shared_ptr<const MetadataImage> image_;
  Uuid topic_id_;
  Uuid a_;
  Uuid b_;
  std::vector<std::vector<Uuid>> failures_;
};

TEST_F(DirectoryAssignerTest, AssignmentsAreRepeatedUntilTheImageShowsThem) {
  EXPECT_EQ(Asked(), "0=b 1=a ");
  link().Fail();
  EXPECT_EQ(Asked(), "");
  thread_.AdvanceMs(DirectoryAssigner::kCheckIntervalMs);
  link().Answer(Answer{.error_code = ErrorCode::kNotController});
  Publish({Place(1, a_)});
  thread_.AdvanceMs(DirectoryAssigner::kCheckIntervalMs);
  EXPECT_EQ(Asked(), "0=b ");
  EXPECT_FALSE(assigner_->has_assigned_all());
  Settle();
  MetricSink sink;
  assigner_->Collect(sink);
  EXPECT_EQ(sink.Value("gyre_directory_assignment_failures_total", ""), 2);
  EXPECT_EQ(sink.Value("kafka_server_assignmentsmanager_queuedreplicatodirassignments", ""), 0);
}

TEST_F(DirectoryAssignerTest, NothingIsSentUntilTheImageHasTheCurrentRegistration) {
  Settle();
  contacts_.set_broker_epoch(60);
  Publish({Place(0, a_)});
  thread_.AdvanceMs(5000);
  EXPECT_EQ(Asked(), "");
  Publish({Registration(60)});
  EXPECT_EQ(Asked(), "0=b ");
  EXPECT_EQ(link().Request<proto::AssignReplicasToDirsRequest>().broker_epoch, 60);
}

TEST_F(DirectoryAssignerTest, ASingleOfflineLogIsAssignedToTheLostDirectory) {
  Settle();
  BreakPartitionInB(/*lasts=*/false);
  EXPECT_EQ(Asked(), "0=lost ");
  EXPECT_TRUE(failures_.empty());
}

TEST_F(DirectoryAssignerTest, AFailedDirectoryIsReportedOnceAndItsReplicasKeepItsId) {
  Settle();
  BreakPartitionInB(/*lasts=*/true);
  Publish({EncodeMetadataRecord(
      proto::BrokerRegistrationChangeRecord{.broker_id = 1, .broker_epoch = 50, .log_dirs = {a_}},
      2)});
  thread_.AdvanceMs(5000);
  EXPECT_EQ(failures_, std::vector<std::vector<Uuid>>{{b_}});
  EXPECT_EQ(Asked(), "");
}

TEST_F(DirectoryAssignerTest, TheTargetOfAMoveIsAssignedUntilTheMoveIsCancelled) {
  Settle();
  const PartitionLog& log = broker->replicas().Find("t", 0)->log();
  broker->logs().SetNextDirectory(log, broker->logs().directories().front());
  assigner_->OnDirectoryChanged(topic_id_);
  thread_.Run();
  EXPECT_EQ(Asked(), "0=a ");
  link().Answer(Answer());
  broker->logs().SetNextDirectory(log, nullptr);
  assigner_->OnDirectoryChanged(topic_id_);
  thread_.AdvanceMs(DirectoryAssigner::kCheckIntervalMs);
  // The controller's record comes after the cancellation.
  Publish({Place(0, a_)});
  EXPECT_EQ(Asked(), "0=b ");
}

}  // namespace
}  // namespace gyre
