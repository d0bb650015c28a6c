// One run of a cluster: the brokers start, clients work while faults come and go, the cluster
// heals, and the clients' ledgers are compared with the files of every replica. Each run has
// idempotent producers and consumers. The seed adds a group, transactions, or neither.
//
// SIMULATION_LOG=1 prints the brokers' logs, the faults and the controller's decisions; 2 adds the
// producers' answers.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_CLUSTER_RUN_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_CLUSTER_RUN_H_

#include <cstdint>
#include <functional>
#include <vector>

#include "engine/broker/config/cluster_config.h"
#include "gtest/gtest.h"
#include "tests/simulation/cluster/faults.h"
#include "tests/simulation/sim_seeds.h"

namespace gyre::sim {

struct ClusterPlan {
  std::vector<ClusterFault> faults = AllClusterFaults();
  int fault_count = 6;
  ReplicaAck ack = ReplicaAck::kDisk;
  // The clients are a share group and a streams group, and no others.
  bool has_share_and_streams_groups = false;
  // Ends the run early. A test that intercepts its failures replaces this.
  std::function<bool()> has_failed = ::testing::Test::HasFailure;
};

// For RunSeeds.
void RunCluster(uint64_t seed, const ClusterPlan& plan, Outcome& total);

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_CLUSTER_RUN_H_
