// Visits the controllers that a member's flags name, as the member's start would. Only asks.
//
// Threads: the caller's.
#ifndef GYRE_TOOLS_GYRED_DOCTOR_CONTROLLERS_H_
#define GYRE_TOOLS_GYRED_DOCTOR_CONTROLLERS_H_

#include "engine/broker/broker_options.h"
#include "engine/client/sync_client.h"
#include "tools/gyred/doctor/finding.h"

namespace gyre::doctor {

// One finding for each controller, and then those about the cluster. `client` has the security
// settings of the controllers' listener.
Findings ExamineControllers(const BrokerOptions& broker, SyncClient& client);

}  // namespace gyre::doctor

#endif  // GYRE_TOOLS_GYRED_DOCTOR_CONTROLLERS_H_
