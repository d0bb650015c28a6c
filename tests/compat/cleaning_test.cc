// Retention and compaction in a running broker, on new directories and on those of other programs.
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/broker.h"
#include "engine/broker/controller/retention_upgrade.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/concurrent/poll_until.h"
#include "engine/metrics/metric_registry.h"
#include "engine/storage/cleaning/log_cleaner.h"
#include "gtest/gtest.h"
#include "proto/register_broker_record.h"
#include "proto/topic_record.h"
#include "tests/integration/broker_harness.h"

namespace gyre {
namespace {

constexpr int64_t kPatienceMs = 60'000;

class BrokerCleaningTest : public testing::Test, public BrokerHarness {
 protected:
  void StartOn(absl::string_view release) {
    const std::string parent = options.broker.log_dir.substr(0, options.broker.log_dir.rfind('/'));
    const std::string command =
        absl::StrCat("tar -xzf tests/compat/", release, ".tar.gz -C ", parent);
    ASSERT_EQ(std::system(command.c_str()), 0) << command;
    ASSERT_TRUE(Start().ok());
  }
  void Restart() {
    ASSERT_TRUE(Stop().ok());
    ASSERT_TRUE(Start().ok());
  }
  LogRef LogOf(const std::string& topic) { return server->broker().logs().Find({topic, 0}); }
  // The records are years old, and have one key.
  void Fill(absl::string_view topic) {
    Client client = Connect();
    client.CreateTopic(topic);
    ASSERT_EQ(client.Produce(topic, Client::Batch("value", 100)), 0);
  }
  void Retain() {
    server->broker().cleaner().ApplyRetention([](int64_t) { return absl::OkStatus(); });
  }
  bool AwaitMetric(absl::string_view name) {
    return PollUntil([&] { return server->metrics().Value(name).value_or(0) > 0; }, kPatienceMs);
  }

  TopicConfigOverrides& flags = options.broker.config.topic_defaults.of_flags;
};

TEST_F(BrokerCleaningTest, UpgradeSparesOldTopicsButNotTopicsMadeAfterwards) {
  StartOn("gyre-1-killed");
  Fill("empty");
  Fill("new");
  Restart();
  Retain();
  EXPECT_EQ(LogOf("empty")->log_start_offset(), 0);
  EXPECT_EQ(LogOf("new")->log_start_offset(), 100);
}

TEST_F(BrokerCleaningTest, UpgradeObeysAChosenDefault) {
  flags["retention.ms"] = "604800000";
  StartOn("gyre-1-clean");
  Fill("empty");
  Retain();
  EXPECT_EQ(LogOf("empty")->log_start_offset(), 100);
}

TEST_F(BrokerCleaningTest, TopicsOfKafkaKeepTheirSevenDays) {
  StartOn("kafka-4.4-killed");
  EXPECT_EQ(LogOf("plain")->config().retention_ms, 604'800'000);
}

TEST(RetentionUpgradeTest, OffsetsTopicOfTheFirstReleaseBecomesCompacted) {
  proto::RegisterBrokerRecord broker;
  broker.broker_id = 1;
  broker.features.push_back(
      {.name = "metadata.version", .min_supported_version = 7, .max_supported_version = 33});
  proto::TopicRecord topic;
  topic.name = "__consumer_offsets";
  topic.topic_id = Uuid{1, 2};
  MetadataDelta before(std::make_shared<MetadataImage>());
  ASSERT_TRUE(before.Apply(EncodeMetadataRecord(broker, 3)).ok());
  ASSERT_TRUE(before.Apply(EncodeMetadataRecord(topic, 0)).ok());
  const std::shared_ptr<const MetadataImage> image = before.Finish(1, 1);
  MetadataDelta upgrade(image);
  for (const std::string& record : PlanRetentionUpgrade(*image, {}))
    ASSERT_TRUE(upgrade.Apply(record).ok());
  EXPECT_EQ(upgrade.Finish(2, 1)->FindTopic(topic.name)->configs,
            (TopicConfigOverrides{{"cleanup.policy", "compact"}}));
}

TEST_F(BrokerCleaningTest, RetentionRunsByItselfAndSparesTheMetadataLog) {
  flags["retention.bytes"] = "0";
  options.broker.config.cleaner.retention_check_interval_ms = 5;
  ASSERT_TRUE(Start().ok());
  Fill("t");
  ASSERT_TRUE(AwaitMetric("gyre_log_retention_deleted_segments_total"));
  Abandon();
  ASSERT_TRUE(Start().ok());
  EXPECT_EQ(LogOf("t")->log_start_offset(), 100);
  EXPECT_EQ(LogOf("__cluster_metadata")->log_start_offset(), 0);
}

TEST_F(BrokerCleaningTest, CompactionRunsByItselfAndItsProgressSurvivesARestart) {
  flags["cleanup.policy"] = "compact";
  options.broker.config.cleaner.backoff_ms = 5;
  ASSERT_TRUE(Start().ok());
  Fill("t");
  ASSERT_TRUE(AwaitMetric("gyre_log_cleaner_rounds_total"));
  options.broker.config.cleaner.compacts = false;
  Restart();
  EXPECT_EQ(RecordBatchView(Connect().Fetch("t", 0)).record_count(), 1);
  EXPECT_EQ(LogOf("t")->cleaned_offset(), 100);
}

TEST_F(BrokerCleaningTest, StartDropsACleanedOffsetBeyondTheLogEnd) {
  ASSERT_TRUE(Start().ok());
  Fill("t");
  LogOf("t")->set_cleaned_offset(101);
  Restart();
  EXPECT_EQ(
      FileSystem::Real().ReadFile(options.broker.log_dir + "/cleaner-offset-checkpoint").value(),
      "0\n0\n");
}

TEST_F(BrokerCleaningTest, StopInterruptsAThrottledRound) {
  flags["cleanup.policy"] = "compact";
  options.broker.config.cleaner.backoff_ms = 5;
  options.broker.config.cleaner.io_max_bytes_per_second = 1;
  ASSERT_TRUE(Start().ok());
  Fill("t");
  ASSERT_TRUE(AwaitMetric("kafka_log_logcleanermanager_max_dirty_percent"));
  Restart();
  EXPECT_EQ(RecordBatchView(Connect().Fetch("t", 0)).record_count(), 100);
}

}  // namespace
}  // namespace gyre
