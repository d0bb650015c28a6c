// The configs that protect the topics of a release without retention (decision 0023). The broker
// stores these configs at its first start, and gyre_log foresees them.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_METADATA_UPGRADE_CONFIGS_H_
#define GYRE_ENGINE_BROKER_METADATA_UPGRADE_CONFIGS_H_

#include <cstdint>

#include "engine/broker/config/topic_config.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// True when the node's last registration comes from a Gyre that deleted nothing.
bool WasRunWithoutRetention(const MetadataImage& image, int32_t node_id);

// The topic's own configs after the upgrade from such a release.
TopicConfigOverrides UpgradedConfigs(const TopicImage& topic, const TopicConfigDefaults& defaults);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_UPGRADE_CONFIGS_H_
