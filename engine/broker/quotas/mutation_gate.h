// The controller's view of a client's controller_mutation_rate.
#ifndef GYRE_ENGINE_BROKER_QUOTAS_MUTATION_GATE_H_
#define GYRE_ENGINE_BROKER_QUOTAS_MUTATION_GATE_H_

#include <cstdint>
#include <functional>

namespace gyre {

// Asked once for each valid topic of a request, before the controller's operation returns. False
// refuses the topic with THROTTLING_QUOTA_EXCEEDED. An empty gate admits every topic.
using MutationGate = std::function<bool(int64_t partition_count)>;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUOTAS_MUTATION_GATE_H_
