// Derives the partition counts of a topology's internal topics, and its tasks, from the topics that
// exist.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_RESOLVED_TOPOLOGY_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_RESOLVED_TOPOLOGY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/groups/streams/topology/topology.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

struct SubtopologyTasks {
  int32_t task_count = 0;
  bool has_changelog = false;
};
using TasksBySubtopology = std::map<absl::string_view, SubtopologyTasks>;

// Borrows ids and names from the topology.
struct ResolvedTopology {
  enum class Verdict : uint8_t {
    kReady,
    kInvalid,  // The heartbeat is refused with STREAMS_INVALID_TOPOLOGY.
    kMissingSourceTopics,
    kWrongPartitionCounts,
    kMissingInternalTopics,
  };

  bool is_ready() const { return verdict == Verdict::kReady; }

  Verdict verdict = Verdict::kReady;
  std::string detail;  // for the client; empty when ready
  // These two are complete when ready.
  TasksBySubtopology subtopologies;
  std::map<absl::string_view, int32_t> internal_partition_counts;
  std::vector<NewTopic> missing_topics;  // only with kMissingInternalTopics; names differ
};

// Takes any topology, since a stored one has passed no check of this broker.
ResolvedTopology ResolveTopology(const StreamsTopology& topology, const MetadataImage& image);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_RESOLVED_TOPOLOGY_H_
