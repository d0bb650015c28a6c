// The served APIs of share groups' stored state. None runs inline: each may take a shard's turn.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_SHARE_STATE_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_SHARE_STATE_APIS_H_

#include "engine/broker/api/served_api.h"
#include "engine/broker/handlers/share_state/change_share_offsets.h"
#include "engine/broker/handlers/share_state/describe_share_offsets.h"
#include "engine/broker/handlers/share_state/state_calls.h"

namespace gyre {

inline constexpr ServedApi kShareStateApis[] = {
    {ApiKey::kInitializeShareGroupState, HandleInitializeShareGroupState, 0, 0, 0},
    {ApiKey::kReadShareGroupState, HandleReadShareGroupState, 0, 0, 0},
    {ApiKey::kWriteShareGroupState, HandleWriteShareGroupState, 0, 0, 1},
    {ApiKey::kDeleteShareGroupState, HandleDeleteShareGroupState, 0, 0, 0},
    {ApiKey::kReadShareGroupStateSummary, HandleReadShareGroupStateSummary, 0, 0, 1},
    {ApiKey::kDescribeShareGroupOffsets, HandleDescribeShareGroupOffsets, 0, 0, 1},
    {ApiKey::kAlterShareGroupOffsets, HandleAlterShareGroupOffsets, 0, 0, 0},
    {ApiKey::kDeleteShareGroupOffsets, HandleDeleteShareGroupOffsets, 0, 0, 0},
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_SHARE_STATE_APIS_H_
