// Rules for the topics that hold the broker's own state (offsets of groups, transactions, share
// groups): the settings with which they are created, and the clients that may write to them.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_INTERNAL_TOPICS_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_INTERNAL_TOPICS_H_

#include "absl/strings/string_view.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/provisioner.h"

namespace gyre {

// Describes a topic that is created automatically. An ordinary topic gets the broker's defaults; an
// internal topic gets the settings that Kafka gives it.
NewTopic AutoCreatedTopic(absl::string_view name, const BrokerConfig& config);

// Whether a Produce request of `client_id` may write to the topic.
bool MayProduceTo(absl::string_view topic, absl::string_view client_id);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_INTERNAL_TOPICS_H_
