// The faults of a cluster. Each fault ends by itself after a drawn time, so faults overlap. A
// broker that has stopped or crashed is started again; a broker that stops unasked fails the test.
//
// Threads: one.  Borrows: the cluster and the counts.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_FAULTS_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_FAULTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "tests/simulation/cluster/kraft_cluster.h"

namespace gyre::sim {

enum class ClusterFault : uint8_t {
  kOneWayCut,
  kTwoWayCut,
  kPause,
  kSlowDisk,
  kKill,
  kPowerLoss,
  kPowerLossEverywhere,
  kCleanRestart,
  kControllerFailOver,
  kReassignment,
  kPreferredElection,
};

std::vector<ClusterFault> AllClusterFaults();
// The name under which the fault is counted.
absl::string_view ClusterFaultName(ClusterFault fault);

class ClusterFaults {
 public:
  // Plans `count` faults of these kinds, and adds an actor that carries them out.
  ClusterFaults(KraftCluster& cluster, const std::vector<ClusterFault>& kinds, int count,
                Outcome& total);

  // Every fault has ended, and every broker has a process.
  bool done() const { return events_.empty() && stopping_.empty(); }
  // From now on the test may stop brokers itself.
  void StopWatching() { watches_ = false; }

 private:
  bool Step();
  void After(int64_t delay_ms, std::function<void()> event);
  // Some durations end within a session, and others beyond it.
  int64_t DrawDurationMs();
  int32_t DrawBroker();
  void Inject(ClusterFault fault);

  void Cut(int32_t id, bool is_one_way);
  void Pause(int32_t id);
  void SlowDisk(int32_t id);
  void Restart(int32_t id);
  void LosePowerSoon(int32_t id);
  void LosePowerEverywhere();
  void Crash(int32_t id, PowerLossMode mode);
  void StartLater(int32_t id);
  void FailOver();
  void Reassign();

  KraftCluster& cluster_;
  Random random_;
  Outcome& total_;
  std::multimap<int64_t, std::function<void()>> events_;  // by their time in ms
  std::set<int32_t> stopping_;
  bool watches_ = true;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_FAULTS_H_
