// The rows of FlagSettings that concern logs and disks.
#ifndef GYRE_ENGINE_BROKER_CONFIG_STORAGE_FLAGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_STORAGE_FLAGS_H_

#include <vector>

#include "engine/broker/config/setting.h"

namespace gyre {

std::vector<Setting> StorageFlags();
std::vector<Setting> CleanerFlags();

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_STORAGE_FLAGS_H_
