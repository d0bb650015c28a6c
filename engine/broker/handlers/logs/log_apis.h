// The served APIs that describe, trim, move or mark the logs of partitions.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_LOG_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_LOG_APIS_H_

#include "engine/broker/api/served_api.h"
#include "engine/broker/handlers/logs/alter_replica_log_dirs.h"
#include "engine/broker/handlers/logs/delete_records.h"
#include "engine/broker/handlers/logs/describe_log_dirs.h"
#include "engine/broker/handlers/logs/describe_producers.h"
#include "engine/broker/handlers/logs/list_offsets.h"
#include "engine/broker/handlers/logs/offset_for_leader_epoch.h"
#include "engine/broker/handlers/logs/write_txn_markers.h"

namespace gyre {

inline constexpr ServedApi kLogApis[] = {
    {ApiKey::kListOffsets, HandleListOffsets, 1, 1, 11},
    {ApiKey::kDeleteRecords, HandleDeleteRecords, 0, 0, 2},
    {ApiKey::kOffsetForLeaderEpoch, HandleOffsetForLeaderEpoch, 2, 2, 4},
    {ApiKey::kAlterReplicaLogDirs, HandleAlterReplicaLogDirs, 1, 1, 2},
    {ApiKey::kDescribeLogDirs, HandleDescribeLogDirs, 1, 1, 5},
    {ApiKey::kWriteTxnMarkers, HandleWriteTxnMarkers, 1, 1, 2},
    {ApiKey::kDescribeProducers, HandleDescribeProducers, 0, 0, 0},
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_LOG_APIS_H_
