// Converts a topic's configs to the settings that its logs obey.
#ifndef GYRE_ENGINE_BROKER_CONFIG_LOG_SETTINGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_LOG_SETTINGS_H_

#include "engine/broker/config/topic_config.h"
#include "engine/storage/log/log_config.h"

namespace gyre {

inline LogConfig ToLogConfig(const TopicConfig& topic) { return topic; }

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_LOG_SETTINGS_H_
