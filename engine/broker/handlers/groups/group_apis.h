// The served APIs that concern consumer groups. None runs inline: each may write to a log.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_GROUP_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_GROUP_APIS_H_

#include "engine/broker/api/served_api.h"
#include "engine/broker/handlers/groups/administration.h"
#include "engine/broker/handlers/groups/consumer_groups.h"
#include "engine/broker/handlers/groups/find_coordinator.h"
#include "engine/broker/handlers/groups/membership.h"
#include "engine/broker/handlers/groups/offset_fetch.h"
#include "engine/broker/handlers/groups/offsets.h"
#include "engine/broker/handlers/groups/share_groups.h"
#include "engine/broker/handlers/groups/streams_groups.h"

namespace gyre {

inline constexpr ServedApi kGroupApis[] = {
    {ApiKey::kFindCoordinator, HandleFindCoordinator, 0, 0, 6, BrokerLane::kControl},
    {ApiKey::kJoinGroup, HandleJoinGroup, 0, 0, 9, BrokerLane::kControl},
    {ApiKey::kSyncGroup, HandleSyncGroup, 0, 0, 5, BrokerLane::kControl},
    {ApiKey::kHeartbeat, HandleHeartbeat, 0, 0, 4, BrokerLane::kControl},
    {ApiKey::kLeaveGroup, HandleLeaveGroup, 0, 0, 5, BrokerLane::kControl},
    {ApiKey::kConsumerGroupHeartbeat, HandleConsumerGroupHeartbeat, 0, 0, 1, BrokerLane::kControl},
    {ApiKey::kShareGroupHeartbeat, HandleShareGroupHeartbeat, 1, 1, 1, BrokerLane::kControl},
    {ApiKey::kStreamsGroupHeartbeat, HandleStreamsGroupHeartbeat, 0, 0, 1, BrokerLane::kControl},
    // A consumer that commits without waiting would otherwise get one commit through for each sync,
    // and its heartbeats would queue behind the rest. A shard keeps the order of the commits.
    {ApiKey::kOffsetCommit, HandleOffsetCommit, 2, 2, 10, BrokerLane::kOther,
     Pipelining::kBesideOthers},
    {ApiKey::kTxnOffsetCommit, HandleTxnOffsetCommit, 0, 0, 6},
    {ApiKey::kOffsetFetch, HandleOffsetFetch, 1, 1, 10},
    {ApiKey::kOffsetDelete, HandleOffsetDelete, 0, 0, 0},
    {ApiKey::kListGroups, HandleListGroups, 0, 0, 5},
    {ApiKey::kDescribeGroups, HandleDescribeGroups, 0, 0, 6},
    {ApiKey::kConsumerGroupDescribe, HandleConsumerGroupDescribe, 0, 0, 1},
    {ApiKey::kShareGroupDescribe, HandleShareGroupDescribe, 1, 1, 1},
    {ApiKey::kStreamsGroupDescribe, HandleStreamsGroupDescribe, 0, 0, 1},
    {ApiKey::kStreamsGroupTopologyDescriptionUpdate, HandleStreamsGroupTopologyDescriptionUpdate, 0,
     0, 0},
    {ApiKey::kDeleteGroups, HandleDeleteGroups, 0, 0, 3},
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_GROUP_APIS_H_
