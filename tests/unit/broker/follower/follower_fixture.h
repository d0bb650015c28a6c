// Broker 3 with real logs and a WAL on a disk in memory. It follows the partitions of topic "t",
// which the model brokers 1 and 2 lead.
#ifndef GYRE_TESTS_UNIT_BROKER_FOLLOWER_FOLLOWER_FIXTURE_H_
#define GYRE_TESTS_UNIT_BROKER_FOLLOWER_FOLLOWER_FIXTURE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/follower/replica_fetchers.h"
#include "engine/broker/leader/replication_throttle.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/partitions/partition.h"
#include "proto/fetch.h"
#include "tests/unit/broker/follower/model_leader.h"
#include "tests/unit/broker/nodes/fake_nodes.h"
#include "tests/unit/storage/wal/wal_fixture.h"

namespace gyre {

class FollowerFixture : public WalFixture {
 protected:
  static constexpr int32_t kFollowerId = 3;
  static constexpr int64_t kBrokerEpoch = 77;

  FollowerFixture();
  ~FollowerFixture() override { StopFetchers(); }

  // Starts the broker. The first call also makes the model's partitions.
  void Follow(size_t partition_count);
  // Stops the broker without closing its logs.
  void StopFetchers();
  // Publishes the model's leaders and epochs.
  void Publish();
  void SetMetadataVersion(int16_t level);
  void SetThrottleRate(int64_t bytes_per_second);

  // Null while no link to the broker is open.
  FakeNodeLink* LinkTo(int32_t leader_id);
  // The request that waits at broker 1.
  proto::FetchRequest Waiting();
  // Answers the broker's waiting request if a leader would do so now. Returns whether it has.
  bool Serve(int32_t leader_id = 1);
  // Runs disk, leaders and clock until the time has passed.
  void RunFor(int64_t ms);

  // The follower's batches that end beyond `offset`.
  std::string StoredFrom(int partition, int64_t offset);
  void ExpectEqualLogs();
  FollowerStatus StatusOf(int partition);
  double Metric(absl::string_view name, absl::string_view labels = "");

  BrokerConfig config_;
  int64_t memory_bytes_ = INT64_MAX;
  TopicConfigOverrides topic_configs_;
  bool is_in_sync_ = true;
  bool is_eligible_ = false;
  std::deque<ModelLog> model_;
  std::map<int32_t, ModelLeader> leaders_;
  // Changes each answer to a Fetch before it is sent.
  std::function<void(proto::FetchResponse&)> falsify_;
  std::vector<PartitionRef> partitions_;
  std::unique_ptr<FakeNodeThread> thread_;
  std::unique_ptr<ReplicaFetchers> fetchers_;

 private:
  // The request that a leader has taken, and the end of its wait.
  struct Taken {
    const FakeNodeLink::Sent* sent = nullptr;
    int64_t until_ms = 0;
  };

  void ApplyRecord(const std::string& record);
  void CheckAcknowledgesOnlyDurable(const proto::FetchRequest& request);

  MetadataCache metadata_;
  ClusterContacts contacts_{config_.cluster, metadata_};
  std::unique_ptr<ReplicationThrottle> throttle_;
  std::map<int32_t, Taken> taken_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BROKER_FOLLOWER_FOLLOWER_FIXTURE_H_
