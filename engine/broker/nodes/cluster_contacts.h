// The facts that every call to another node needs: where the active controller and the brokers are,
// and the epoch under which this broker is registered.
//
// Threads: any.
// Borrows: the config and the metadata cache.
#ifndef GYRE_ENGINE_BROKER_NODES_CLUSTER_CONTACTS_H_
#define GYRE_ENGINE_BROKER_NODES_CLUSTER_CONTACTS_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class ClusterContacts {
 public:
  struct Controller {
    int32_t id = -1;
    NodeAddress address;
    int32_t epoch = 0;  // of the quorum
  };

  ClusterContacts(const ClusterConfig& config, const MetadataCache& metadata)
      : config_(config), metadata_(metadata) {}

  // The observer of the metadata log learns the quorum's leader, so a caller that gets
  // NOT_CONTROLLER only pauses and calls again.
  void SetController(std::optional<Controller> controller) ABSL_LOCKS_EXCLUDED(mutex_);
  std::optional<Controller> controller() const ABSL_LOCKS_EXCLUDED(mutex_);

  // -1 while the broker is not registered.
  void set_broker_epoch(int64_t epoch) { broker_epoch_.store(epoch, std::memory_order_relaxed); }
  int64_t broker_epoch() const { return broker_epoch_.load(std::memory_order_relaxed); }

  // For NodeThread::Open. A link to a broker takes the broker's inter-broker listener, also while
  // the broker is fenced.
  LinkOptions ToController(std::string purpose) const;
  LinkOptions ToBroker(std::string purpose, int32_t broker_id) const;

 private:
  std::optional<NodeAddress> FindBroker(int32_t broker_id) const;

  const ClusterConfig& config_;
  const MetadataCache& metadata_;
  std::atomic<int64_t> broker_epoch_{-1};  // only a value; it orders nothing
  mutable Mutex mutex_;
  std::optional<Controller> controller_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_NODES_CLUSTER_CONTACTS_H_
