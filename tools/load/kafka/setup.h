// The requests before and after a run: versions, the topic, producer ids and offsets.
#ifndef GYRE_TOOLS_LOAD_KAFKA_SETUP_H_
#define GYRE_TOOLS_LOAD_KAFKA_SETUP_H_

#include <atomic>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/client/group_client.h"
#include "tools/load/kafka/client.h"
#include "tools/load/workload.h"

namespace gyre::load {

// Fills `shared`. Bounded by --timeout for each step; the message is one line.
absl::Status SetUpKafka(Part& part, const std::atomic<bool>& interrupted, KafkaShared* shared);

// The committed offset of --group for every partition. Precondition: SetUpKafka filled `shared`.
absl::StatusOr<PartitionOffsets> FetchGroupOffsets(Part& part, const std::atomic<bool>& interrupted,
                                                   KafkaShared* shared);

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_SETUP_H_
