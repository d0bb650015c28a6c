// The identity and the settings of the log in `__cluster_metadata-0`.
#ifndef GYRE_ENGINE_BROKER_METADATA_METADATA_LOG_H_
#define GYRE_ENGINE_BROKER_METADATA_METADATA_LOG_H_

#include <string>

#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/log/log_config.h"

namespace gyre {

// Kafka's.
inline constexpr Uuid kMetadataTopicId{0, 1};

inline TopicPartition MetadataLogPartition() { return {std::string(kMetadataTopicName), 0}; }

inline LogConfig ConfigOfMetadataLog(const MetadataLogSettings& settings) {
  LogConfig config;
  config.segment_bytes = settings.segment_bytes;
  // Kafka's bound on a batch of the metadata log is 8 MiB; the rest is room for its header.
  config.max_message_bytes = (8 << 20) + (1 << 20);
  return config;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_METADATA_LOG_H_
