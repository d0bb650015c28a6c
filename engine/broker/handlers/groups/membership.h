// JoinGroup (11), SyncGroup (14), Heartbeat (12) and LeaveGroup (13). The handlers know the
// versions of the messages; groups/classic_group.h has the rules.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_MEMBERSHIP_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_MEMBERSHIP_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleJoinGroup(const BrokerServices& services, RequestContext context);
void HandleSyncGroup(const BrokerServices& services, RequestContext context);
void HandleHeartbeat(const BrokerServices& services, RequestContext context);
void HandleLeaveGroup(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_MEMBERSHIP_H_
