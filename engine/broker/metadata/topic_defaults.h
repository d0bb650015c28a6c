// Values for topics that have none of their own: the broker's flags, and before them what was
// set for brokers at run time (Kafka's `kafka-configs.sh --entity-type brokers`), which
// the metadata log keeps.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_METADATA_TOPIC_DEFAULTS_H_
#define GYRE_ENGINE_BROKER_METADATA_TOPIC_DEFAULTS_H_

#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

TopicConfigDefaults TopicDefaults(const BrokerConfig& config, const MetadataImage& image);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_TOPIC_DEFAULTS_H_
