// The threads on which a member of a cluster calls other nodes. The thread "nodes" carries the
// control traffic and never blocks. The threads "fetcher-N" replicate, and may wait for the disk.
//
// Threads: one controlling thread.
// Owns: the clients and their threads.  Borrows: the platform and the metrics.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_NODE_THREADS_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_NODE_THREADS_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/broker/assembly/assembly_options.h"
#include "engine/broker/assembly/broker_platform.h"
#include "engine/broker/nodes/node_client.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/nodes/node_metrics.h"
#include "engine/concurrent/thread_factory.h"

namespace gyre {

class NodeThreads {
 public:
  // Starts no thread, so the owners of links can be built first.
  static absl::StatusOr<std::unique_ptr<NodeThreads>> Make(const BrokerAssemblyOptions& options,
                                                           int32_t fetcher_count,
                                                           BrokerPlatform& platform,
                                                           NodeMetrics& metrics);

  NodeThread& control() { return *clients_.front(); }
  std::vector<NodeThread*> fetchers() const;

  absl::Status Start(ThreadFactory& factory);
  // No callback of a link runs afterwards.
  void Stop() { threads_.clear(); }
  bool running() const { return !threads_.empty(); }

 private:
  std::vector<std::unique_ptr<NodeClient>> clients_;
  std::vector<std::unique_ptr<RunningThread>> threads_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_NODE_THREADS_H_
