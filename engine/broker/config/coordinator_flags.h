// The rows of the flags for groups and transactions, which FlagSettings lists.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_CONFIG_COORDINATOR_FLAGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_COORDINATOR_FLAGS_H_

#include <vector>

#include "engine/broker/config/setting.h"

namespace gyre {

std::vector<Setting> GroupFlags();
std::vector<Setting> ConsumerProtocolFlags();
std::vector<Setting> ShareGroupFlags();
std::vector<Setting> StreamsGroupFlags();
std::vector<Setting> TransactionFlags();

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_COORDINATOR_FLAGS_H_
