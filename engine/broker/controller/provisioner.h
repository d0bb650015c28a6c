// The changes of metadata that a broker needs in the course of other requests: automatic topics and
// producer ids. A single node makes them itself (MetadataController), and a member of a cluster
// asks the active controller (ClusterProvisioner).
//
// Threads: any. `done` runs exactly once, possibly before the call returns, on a handler thread or
// the caller's.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_PROVISIONER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_PROVISIONER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "engine/broker/controller/creation_attempts.h"
#include "engine/broker/controller/requester.h"
#include "engine/broker/quotas/mutation_gate.h"

namespace gyre {

struct NewTopic {
  struct Assignment {
    int32_t partition = 0;
    std::vector<int32_t> replicas;
  };
  std::string name;
  int32_t num_partitions = -1;      // -1: the broker's default
  int16_t replication_factor = -1;  // -1: the broker's default
  std::vector<Assignment> assignments;
  // A null value is kept only so that the refusal can name its key.
  std::vector<std::pair<std::string, std::optional<std::string>>> configs;
};

class Provisioner {
 public:
  using TopicDone = absl::AnyInvocable<void(const absl::Status&)>;
  using ProducerIdDone = absl::AnyInvocable<void(std::optional<int64_t>)>;

  virtual ~Provisioner() = default;

  // Creates a topic with the broker's own rights. OK: the topic exists, or in a cluster its
  // creation is under way. An error, which is also logged, is a sentence for the client.
  virtual void CreateInternalTopic(NewTopic topic, TopicDone done) = 0;
  // Creates the topics that a client has asked for by name. The client learns the outcome by asking
  // again. A single node charges `gate`; in a cluster the controller applies the client's quota.
  // Precondition: names differ.
  virtual void CreateTopicsFor(Requester client, const MutationGate& gate,
                               std::vector<NewTopic> topics) = 0;
  // Yields an id that the cluster has never given out, or null if no id can be reserved now.
  virtual void AllocateProducerId(ProducerIdDone done) = 0;

  // Learns the outcomes of CreateTopicsFor. It is shared because an outcome may arrive during a
  // stop.
  const std::shared_ptr<CreationAttempts>& attempts() const { return attempts_; }

 private:
  const std::shared_ptr<CreationAttempts> attempts_ = std::make_shared<CreationAttempts>();
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_PROVISIONER_H_
