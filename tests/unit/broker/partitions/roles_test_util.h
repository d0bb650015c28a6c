// A whole broker, number 1, under metadata that names other brokers.
#ifndef GYRE_TESTS_UNIT_BROKER_PARTITIONS_ROLES_TEST_UTIL_H_
#define GYRE_TESTS_UNIT_BROKER_PARTITIONS_ROLES_TEST_UTIL_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_state.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/register_broker_record.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {

class RolesTest : public BrokerTest {
 protected:
  using Ids = std::vector<int32_t>;
  static constexpr ErrorCode kNotLeader = ErrorCode::kNotLeaderOrFollower;

  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
    topic_ = *broker->metadata().Current()->FindTopic("t");
    broker->replicas().SetStandalone(false);
  }
  void TearDown() override {
    if (broker != nullptr) broker->replicas().CheckInvariants();
  }

  // Changes partition 0 as a controller would. No handler runs.
  void Reassign(int32_t leader, Ids replicas, Ids isr) {
    PartitionImage& image = topic_.partitions[0];
    if (std::exchange(image.leader, leader) != leader) ++image.leader_epoch;
    ++image.partition_epoch;
    image.replicas = std::move(replicas);
    image.isr = std::move(isr);
    broker->replicas().Apply({}, {std::make_shared<const TopicImage>(topic_)});
    broker->replicas().CheckInvariants();
  }
  // Applies a record to the image that handlers see. The partitions do not follow.
  template <typename Record>
  MetadataChanges Publish(const Record& record, int16_t version = 0) {
    MetadataDelta delta(image());
    EXPECT_TRUE(delta.Apply(EncodeMetadataRecord(record, version)).ok());
    MetadataChanges changes = MetadataChanges::Of(delta);
    broker->metadata().Publish(delta.Finish(delta.base()->offset() + 1, delta.base()->epoch()));
    return changes;
  }
  std::shared_ptr<const MetadataImage> image() { return broker->metadata().Current(); }
  void Register(int32_t id, int64_t epoch, bool is_fenced = false, absl::string_view rack = "") {
    proto::RegisterBrokerRecord record{.broker_id = id, .broker_epoch = epoch};
    record.end_points.push_back({.name = "PLAINTEXT", .host = "other", .port = 9093});
    record.rack = rack;
    record.fenced = is_fenced;
    Publish(record);
  }
  PartitionRef partition() { return broker->replicas().Find("t", 0); }
  void FollowerFetches(int32_t id, int64_t offset) {
    const PartitionRef led = partition();
    led->Update([&](ReplicaState& state) {
      state.OnFollowerFetch(id, led->leader_epoch(), Offset(offset),
                            Offset(led->log().log_end_offset()), 0);
    });
  }

  std::shared_ptr<Exchange> SendProduce(int32_t timeout_ms = 1000) {
    proto::ProduceRequest request = MakeProduce("t", batch_);
    request.timeout_ms = timeout_ms;
    return Send(request, 9);
  }
  ErrorCode ProduceError(Exchange& exchange) {
    Pump();
    return exchange.As<proto::ProduceResponse>(9)
        .responses.at(0)
        .partition_responses.at(0)
        .error_code;
  }
  proto::FetchRequest MakeFetch(int32_t max_wait_ms) {
    proto::FetchRequest request{.max_wait_ms = max_wait_ms, .min_bytes = 1, .max_bytes = 1 << 20};
    request.topics.push_back({.topic = "t", .topic_id = topic_.id});
    request.topics[0].partitions.push_back({.partition_max_bytes = 1 << 20});
    return request;
  }
  proto::FetchResponse::Partition FetchNow() {
    return Call(MakeFetch(0), 17).responses.at(0).partitions.at(0);
  }
  ErrorCode FetchError(Exchange& exchange) {
    Pump();
    return exchange.As<proto::FetchResponse>(17).responses.at(0).partitions.at(0).error_code;
  }

  TopicImage topic_;
  const std::string batch_ = MakeBatch("x");
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_PARTITIONS_ROLES_TEST_UTIL_H_
