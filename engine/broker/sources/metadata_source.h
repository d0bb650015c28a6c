// The origin of a broker's metadata: the broker's own controller (SingleNode), or the controllers
// of a cluster (ClusterMember). The rest of the broker only follows the published images.
//
// Threads: Open, Register and Close the broker's controlling thread; the rest any.
#ifndef GYRE_ENGINE_BROKER_SOURCES_METADATA_SOURCE_H_
#define GYRE_ENGINE_BROKER_SOURCES_METADATA_SOURCE_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/random.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/broker_options.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/publisher/metadata_publisher.h"
#include "engine/metrics/exposition.h"
#include "engine/storage/directory/directory_set.h"

namespace gyre {

// The parts of the broker that a source borrows. They outlive the source.
struct SourceContext {
  const BrokerOptions& options;
  const BrokerConfig& config;  // with its cluster id
  const DirectorySet& directories;
  Random& random;
  MetadataCache& cache;
  ReplicaManager& replicas;
  MetadataPublisher& publisher;
  // The source fills in the services that it provides.
  BrokerServices& services;
};

class MetadataSource {
 public:
  virtual ~MetadataSource() = default;

  // The channel that reaches every leader and coordinator, given the channel to this broker's own.
  // Once, before Open.
  virtual TransactionChannel& ExtendChannel(TransactionChannel& local) = 0;

  // Opens the metadata log. Blocks. Precondition: the replica manager has its logs, and the
  // publisher has the broker's listeners.
  virtual absl::Status Open() = 0;
  // Announces where clients find this broker.
  virtual absl::Status Register(std::vector<BrokerEndpointImage> endpoints) = 0;
  // The last work of a clean stop before the logs are closed. Blocks.
  virtual void Close() = 0;
  // The epoch for the clean-stop marker; -1 if there is none.
  virtual int64_t broker_epoch() const = 0;

  // The broker calls these two periodically, on a thread that may block.
  virtual void MaintainSnapshots() = 0;
  virtual void RetryUnmadePartitions() = 0;

  // Has the metadata name the replica's LogManager::NextDirectoryOf, without waiting for that.
  virtual void RecordDirectory(const Uuid& /*topic_id*/, int32_t /*index*/) {}

  // Says in one line why the metadata may be outdated.
  virtual absl::Status Health() const = 0;
  virtual std::vector<MetricCollector*> Collectors() = 0;
  // Has the precondition of Broker::CheckInvariants.
  virtual void CheckInvariants() const = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SOURCES_METADATA_SOURCE_H_
