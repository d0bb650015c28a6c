// Brokers, each gyred's assembly on a machine of its own, and their quorum. The seed draws the
// number of brokers, min.insync.replicas, and whether the cluster has eligible leader replicas.
// Every timeout is about a thirtieth of Kafka's.
//
// Threads: one.  Borrows: the counts.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_KRAFT_CLUSTER_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_KRAFT_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/config/cluster_config.h"
#include "gtest/gtest.h"
#include "tests/simulation/cluster/ledger.h"
#include "tests/simulation/cluster/sim_quorum.h"
#include "tests/simulation/sim_cluster.h"

namespace gyre::sim {

class KraftCluster : public Cluster {
 public:
  static constexpr int64_t kSessionTimeoutMs = 300;
  static constexpr int16_t kReplicationFactor = 3;

  // Begins the start of every broker.
  KraftCluster(uint64_t seed, ReplicaAck ack, Outcome& total);

  int32_t broker_count() const { return static_cast<int32_t>(machines_.size()); }
  // Broker ids count from 1.
  Machine& machine(int32_t broker_id) { return *machines_.at(static_cast<size_t>(broker_id - 1)); }

  // Precondition: the quorum has an active controller.
  void CreateTopic(absl::string_view name, int32_t partition_count,
                   const std::map<std::string, std::string>& configs);
  // False when the test has failed. The test fails, with `what` and the cluster's state, unless
  // `done` holds within half a simulated minute.
  [[nodiscard]] bool AwaitThat(absl::string_view what, const std::function<bool()>& done);
  // Every broker serves and is unfenced, every replica is in sync, and no reassignment is left.
  bool IsHealthy();
  // Stops all brokers cleanly and at once.
  void StopBrokers();
  // The batches in a replica's segment files. Precondition: the broker has stopped.
  Batches ReadReplica(int32_t broker_id, const std::string& partition_name);

  SimQuorum quorum;
  std::function<bool()> has_failed = ::testing::Test::HasFailure;

 private:
  std::string Describe();

  std::vector<std::unique_ptr<Machine>> machines_;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_KRAFT_CLUSTER_H_
