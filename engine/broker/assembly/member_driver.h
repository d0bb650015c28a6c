// The share of a BrokerAssembly that only a member of a cluster has: the threads towards other
// nodes, and the waits for the controller during a start and a stop (decision 0059).
//
// Threads: the assembly's controlling thread.
// Owns: the threads and their clients, so this object outlives the broker.
// Borrows: the arguments of the constructor and of Start.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_MEMBER_DRIVER_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_MEMBER_DRIVER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "engine/broker/assembly/assembly_options.h"
#include "engine/broker/assembly/broker_lifecycle.h"
#include "engine/broker/assembly/broker_platform.h"
#include "engine/broker/assembly/cluster_id_probe.h"
#include "engine/broker/assembly/node_threads.h"
#include "engine/broker/nodes/node_metrics.h"
#include "engine/broker/sources/cluster_member.h"
#include "engine/concurrent/thread_factory.h"
#include "engine/metrics/metric_registry.h"

namespace gyre {

class MemberDriver {
 public:
  MemberDriver(const BrokerAssemblyOptions& options, BrokerPlatform& platform,
               MetricRegistry& metrics);
  ~MemberDriver();
  MemberDriver(const MemberDriver&) = delete;
  MemberDriver& operator=(const MemberDriver&) = delete;

  // False while the transition to `state` must wait for the controller. A long wait logs its cause.
  bool MayEnter(BrokerState state);
  // The time at which MayEnter is worth another call.
  int64_t NextAttemptNs(BrokerState state) const;
  // The reason why the broker cannot join or stay in its cluster, or OK.
  absl::Status Poll();
  int64_t NextCheckNs() const;

  // Gives `broker` its cluster id and its threads. Precondition: MayEnter(kIdentified) was true.
  absl::Status Equip(BrokerOptions& broker);
  absl::Status Start(ClusterMember& member);
  void BeginLeaving();
  // Stops every thread. Valid in any state.
  void Stop();

 private:
  bool TryIdentify();
  bool TryFinishLeaving();
  // Empty if `state` may be entered.
  std::string DescribeWait(BrokerState state);

  const BrokerAssemblyOptions& options_;
  BrokerPlatform& platform_;
  const Clock& clock_;
  MetricRegistry& metrics_;
  NodeMetrics node_metrics_;
  std::unique_ptr<NodeThreads> threads_;  // the probe's, then the broker's
  std::unique_ptr<ClusterIdProbe> probe_;
  std::unique_ptr<RunningThread> metadata_thread_;
  ClusterMember* member_ = nullptr;  // from Start to Stop

  std::optional<std::string> learned_cluster_id_;
  absl::Status failure_;
  BrokerState awaited_ = BrokerState::kNew;
  int64_t awaited_since_ms_ = 0;
  int64_t polled_ms_ = 0;
  int64_t next_report_ms_ = 0;
  int64_t leaving_since_ms_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_MEMBER_DRIVER_H_
