// Storage problems of a running broker, for /health and /metrics. Otherwise only the clients of an
// affected partition would notice them.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_PARTITIONS_STORAGE_HEALTH_H_
#define GYRE_ENGINE_BROKER_PARTITIONS_STORAGE_HEALTH_H_

#include <cstdint>

#include "absl/status/status.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/metrics/exposition.h"
#include "engine/storage/log_manager.h"

namespace gyre {

// Everything that is wrong, in one line.
absl::Status StorageHealth(const LogManager& logs, const ReplicaManager& replicas);

// The state, space and open files of each data directory.
void CollectDirectories(const LogManager& logs, bool is_metadata_log_offline, MetricSink& sink);

// Partitions of this broker that do not serve: their log is offline, or could not be made.
int64_t OfflineReplicaCount(const LogManager& logs, const ReplicaManager& replicas);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PARTITIONS_STORAGE_HEALTH_H_
