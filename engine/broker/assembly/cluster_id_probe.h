// Asks the controllers in turn for the id of their cluster, with which a member formats its empty
// data directories. A random id would be refused by the controllers at every later start.
//
// Threads: result any; the work runs on the NodeThread, which must stop before the destructor.
// Borrows: the config, the clock and the thread.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_CLUSTER_ID_PROBE_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_CLUSTER_ID_PROBE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class ClusterIdProbe {
 public:
  ClusterIdProbe(const BrokerConfig& config, const Clock& clock, NodeThread& thread);

  // Null while the probe goes on. An error names the remedy. The probe gives up after
  // initial_registration_timeout_ms.
  std::optional<absl::StatusOr<std::string>> result() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Ask();
  void AskNext(const absl::Status& failure);
  void Finish(absl::StatusOr<std::string> result) ABSL_LOCKS_EXCLUDED(mutex_);

  const BrokerConfig& config_;
  const Clock& clock_;
  NodeThread& thread_;
  const int64_t deadline_ms_;
  size_t controller_index_ = 0;
  std::shared_ptr<NodeLink> link_;
  mutable Mutex mutex_;
  std::optional<absl::StatusOr<std::string>> result_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_CLUSTER_ID_PROBE_H_
