// The Provisioner of a member of a cluster. The broker's own requests have a link of their own, so
// the clients' requests cannot delay them.
//
// Threads: any, without blocking. `done` runs before the call returns.
// Borrows: the objects in its options.
#ifndef GYRE_ENGINE_BROKER_FORWARDING_CLUSTER_PROVISIONER_H_
#define GYRE_ENGINE_BROKER_FORWARDING_CLUSTER_PROVISIONER_H_

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "engine/base/clock.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/forwarding/auto_topic_creator.h"
#include "engine/broker/forwarding/forwarder.h"
#include "engine/broker/forwarding/producer_id_blocks.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/metrics/exposition.h"

namespace gyre {

struct ClusterProvisionerOptions {
  int32_t node_id = -1;
  const Clock* clock = nullptr;
  NodeThread* nodes = nullptr;
  const ClusterContacts* contacts = nullptr;
  const MetadataCache* metadata = nullptr;
  Forwarder* forwarder = nullptr;
};

class ClusterProvisioner final : public Provisioner, public MetricCollector {
 public:
  explicit ClusterProvisioner(const ClusterProvisionerOptions& options)
      : link_(options.nodes->Open(options.contacts->ToController("provisioning"))),
        topics_(*options.clock, *options.metadata, *options.nodes, *link_, *options.forwarder,
                *attempts()),
        producer_ids_(options.node_id, *options.clock, *options.nodes, *options.contacts, *link_) {}

  // Once, at any time. Fetches the first producer ids ahead of the first producer.
  void Start() { producer_ids_.Start(); }

  void CreateInternalTopic(NewTopic topic, TopicDone done) override {
    done(topics_.CreateInternal(topic));
  }
  void CreateTopicsFor(Requester client, const MutationGate& /*gate*/,
                       std::vector<NewTopic> topics) override {
    topics_.CreateFor(std::move(client), std::move(topics));
  }
  void AllocateProducerId(ProducerIdDone done) override { done(producer_ids_.TryTake()); }

  void Collect(MetricSink& sink) override {
    topics_.Collect(sink);
    producer_ids_.Collect(sink);
  }

 private:
  const std::shared_ptr<NodeLink> link_;
  AutoTopicCreator topics_;
  ProducerIdBlocks producer_ids_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FORWARDING_CLUSTER_PROVISIONER_H_
