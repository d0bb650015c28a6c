// The topology of a streams application, as far as a broker knows it: the topics that each
// subtopology reads and writes. The value of the stored record serves as the type.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_TOPOLOGY_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_TOPOLOGY_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/streams_group_heartbeat.h"
#include "proto/streams_group_topology_record.h"

namespace gyre {

// Borrows its strings, from a request or from a record.
using StreamsTopology = proto::StreamsGroupTopologyValue;

// Sorts the subtopologies by id, so that equal topologies compare equal.
StreamsTopology TopologyOfRequest(const proto::StreamsGroupHeartbeatRequest::Topology& sent);

// The source, repartition and changelog topics, sorted and each once.
std::vector<absl::string_view> TopicsOfTopology(const StreamsTopology& topology);

// Each of these two is empty for a good topology, and else the message of STREAMS_INVALID_TOPOLOGY.
// A topic's name is illegal or that of an internal topic of Kafka. Kafka asks before the rights.
std::string WhyTopicNamesAreInvalid(const StreamsTopology& topology);
// A changelog has a partition count, or an id is repeated or longer than kMaxSubtopologyIdBytes.
std::string WhyTopologyIsInvalid(const StreamsTopology& topology);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_TOPOLOGY_H_
