// The deltas of a replayer that follows a log, and the changes that they name.
#include "engine/broker/metadata/metadata_changes.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/metadata/metadata_replayer.h"
#include "gtest/gtest.h"
#include "proto/abort_transaction_record.h"
#include "proto/begin_transaction_record.h"
#include "proto/end_transaction_record.h"
#include "proto/no_op_record.h"
#include "tests/unit/broker/publisher/records.h"

namespace gyre::records {
namespace {

using Texts = std::vector<std::string>;

// "-removed t[0,2] config"
std::string TextOf(const MetadataChanges& changes) {
  Texts words;
  for (const auto& topic : changes.removed_topics) words.push_back("-" + topic->name);
  for (const auto& [topic, partitions] : changes.topics) {
    words.push_back(absl::StrCat(topic->name, "[", absl::StrJoin(partitions, ","), "]"));
  }
  for (const auto& [resource, name] : changes.configs) words.push_back(name);
  return absl::StrJoin(words, " ");
}

class MetadataChangesTest : public ::testing::Test {
 protected:
  MetadataChangesTest() {
    replayer_.Listen([this](const MetadataDelta& delta, const auto& image) {
      EXPECT_EQ(delta.base(), image_);
      image->CheckInvariants();
      yielded_.push_back(TextOf(MetadataChanges::Of(delta)));
      image_ = image;
    });
  }

  // Returns the changes of each delta that the batch yields.
  Texts Commit(const Texts& values) {
    yielded_.clear();
    EXPECT_EQ(replayer_.Apply(BatchAt(next_offset_, values)), absl::OkStatus());
    next_offset_ += std::ssize(values);
    image_ = replayer_.Finish();
    return yielded_;
  }
  void MakeTopic() {
    Commit({Topic("t"), Replicas(0, {2}), Replicas(1, {2, 3}), Replicas(2, {3})});
  }

  const std::string begin_ = EncodeMetadataRecord(proto::BeginTransactionRecord(), 0);
  const std::string end_ = EncodeMetadataRecord(proto::EndTransactionRecord(), 0);
  const std::string abort_ = EncodeMetadataRecord(proto::AbortTransactionRecord(), 0);
  int64_t next_offset_ = 0;
  Texts yielded_;
  MetadataReplayer::ImagePtr image_ = std::make_shared<const MetadataImage>();
  MetadataReplayer replayer_{image_};
};

TEST_F(MetadataChangesTest, BatchesUpToFinishYieldOneDelta) {
  ASSERT_TRUE(replayer_.Apply(BatchAt(0, {Topic("t")}) + BatchAt(1, {Replicas(0, {2})})).ok());
  const MetadataReplayer::ImagePtr finished = replayer_.Finish();
  EXPECT_EQ(yielded_, Texts{"t[0]"});
  EXPECT_EQ(finished, image_);
  EXPECT_EQ(image_->offset(), 1);
}

TEST_F(MetadataChangesTest, NoOpMovesTheOffsetWithoutADelta) {
  MakeTopic();
  EXPECT_EQ(Commit({EncodeMetadataRecord(proto::NoOpRecord(), 0)}), Texts{});
  EXPECT_EQ(image_->offset(), 4);
}

TEST_F(MetadataChangesTest, DeltaNamesOnlyThePartitionsThatChanged) {
  MakeTopic();
  EXPECT_EQ(Commit({Election(1, 3)}), Texts{"t[1]"});
  EXPECT_EQ(Commit({Replicas(3, {2}), Isr(0, {2})}), Texts{"t[0,3]"});
}

TEST_F(MetadataChangesTest, ConfigOfATopicNamesAllItsPartitions) {
  MakeTopic();
  EXPECT_EQ(Commit({Config(ConfigResourceType::kTopic, "t", "retention.ms", "5")}),
            Texts{"t[0,1,2]"});
}

TEST_F(MetadataChangesTest, TopicThatIsMadeAnewIsRemovedAndWhole) {
  MakeTopic();
  EXPECT_EQ(Commit({Removal(), Topic("t"), Replicas(0, {2})}), Texts{"-t t[0]"});
}

TEST_F(MetadataChangesTest, BrokerConfigIsNamedEvenWithItsOldValue) {
  EXPECT_EQ(Commit({BrokerSets("1", "a", "1")}), Texts{"a"});
  EXPECT_EQ(Commit({BrokerSets("1", "a", "1")}), Texts{"a"});
}

TEST_F(MetadataChangesTest, TransactionYieldsOneDeltaAtItsEnd) {
  EXPECT_EQ(Commit({begin_, Topic("t")}), Texts{});
  EXPECT_EQ(Commit({Replicas(0, {2})}), Texts{});
  EXPECT_EQ(replayer_.Finish()->FindTopic("t"), nullptr);
  EXPECT_EQ(Commit({Replicas(1, {2}), end_}), Texts{"t[0,1]"});
}

TEST_F(MetadataChangesTest, AbortKeepsOnlyTheRecordsBeforeTheTransaction) {
  EXPECT_EQ(Commit({Topic("a", kOtherId), begin_, Topic("t")}), Texts{"a[]"});
  EXPECT_EQ(Commit({abort_}), Texts{});
  EXPECT_EQ(image_->topic_count(), 1u);
  EXPECT_EQ(image_->offset(), 3);
}

TEST_F(MetadataChangesTest, TwoImagesGiveTheChangesOfAllDeltasBetweenThem) {
  MakeTopic();
  Commit({Topic("a", kOtherId), BrokerSets("", "kept", "1"), BrokerSets("", "gone", "1")});
  const MetadataReplayer::ImagePtr before = image_;
  Commit({Election(2, 3), Removal(kOtherId), BrokerSets("", "gone", std::nullopt)});
  Commit({Topic("a", {9, 9}), Replicas(0, {2}, {9, 9}), BrokerSets("2", "new", "1")});
  EXPECT_EQ(TextOf(MetadataChanges::Between(*before, *image_)), "-a a[0] t[2] gone new");
  EXPECT_EQ(TextOf(MetadataChanges::Between(*image_, *image_)), "");
}

TEST_F(MetadataChangesTest, ReplayerOfAStartGoesOnAfterFinish) {
  MetadataReplayer replayer;
  ASSERT_TRUE(replayer.Apply(BatchAt(0, {Topic("t")})).ok());
  const auto first = replayer.Finish();
  ASSERT_TRUE(replayer.Apply(BatchAt(1, {Replicas(0, {2})})).ok());
  EXPECT_EQ(replayer.Finish()->FindTopic("t")->partitions.size(), 1u);
  EXPECT_TRUE(first->FindTopic("t")->partitions.empty());
}

TEST_F(MetadataChangesTest, ControlledShutdownLastsUntilTheNextRegistration) {
  Commit({LiveBroker(2), BrokerChange({.broker_id = 2, .in_controlled_shutdown = 1})});
  Commit({BrokerChange({.broker_id = 2, .fenced = 1})});
  EXPECT_TRUE(image_->brokers().at(2).in_controlled_shutdown);
  Commit({LiveBroker(2)});
  EXPECT_FALSE(image_->brokers().at(2).in_controlled_shutdown);
}

TEST_F(MetadataChangesTest, BrokerKeepsItsDirectoriesUntilAChangeNamesOthers) {
  Commit({LiveBroker(2), BrokerChange({.broker_id = 2, .fenced = 1})});
  EXPECT_EQ(image_->brokers().at(2).directories, std::vector<Uuid>{DirectoryOf(2)});
  Commit({BrokerChange({.broker_id = 2, .log_dirs = {kOtherId}})});
  EXPECT_EQ(image_->brokers().at(2).directories, std::vector<Uuid>{kOtherId});
}

}  // namespace
}  // namespace gyre::records
