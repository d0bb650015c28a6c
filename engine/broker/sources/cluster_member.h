// The metadata source of a broker in a KRaft cluster, with every part that only such a broker has.
// No call waits for another node: the assembly polls membership() and observer(), and takes the
// next step of a start or a stop when they allow it (decision 0059).
//
// Threads: as MetadataSource. The NodeThreads start after Open, and stop before Close.
// Owns: the parts.  Borrows: the context.
#ifndef GYRE_ENGINE_BROKER_SOURCES_CLUSTER_MEMBER_H_
#define GYRE_ENGINE_BROKER_SOURCES_CLUSTER_MEMBER_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "engine/broker/directories/directory_assigner.h"
#include "engine/broker/follower/replica_fetchers.h"
#include "engine/broker/forwarding/authorizer_probe.h"
#include "engine/broker/forwarding/cluster_provisioner.h"
#include "engine/broker/forwarding/forwarder.h"
#include "engine/broker/leader/isr_reporter.h"
#include "engine/broker/leader/replication_throttle.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/quorum/membership.h"
#include "engine/broker/quorum/metadata_observer.h"
#include "engine/broker/sources/metadata_source.h"

namespace gyre {

class ClusterTransactionChannel;

class ClusterMember final : public MetadataSource {
 public:
  explicit ClusterMember(const SourceContext& context);
  ~ClusterMember() override;

  MetadataObserver& observer() { return observer_; }
  Membership& membership() { return membership_; }
  const ClusterContacts& contacts() const { return contacts_; }
  const ReplicaFetchers& fetchers() const { return fetchers_; }

  // The reason why the broker cannot stay in its cluster, or OK. Never waits for a disk.
  absl::Status Failure() const;
  // True when the controller knows the directory of every replica, and so may elect each.
  bool has_assigned_directories() const { return directory_assigner_.has_assigned_all(); }
  // Answers the forwarded requests that still wait. Precedes the stop of the NodeThreads.
  void EndForwarding() { forwarder_.Shutdown(); }

  TransactionChannel& ExtendChannel(TransactionChannel& local) override;
  absl::Status Open() override;
  absl::Status Register(std::vector<BrokerEndpointImage> endpoints) override;
  void Close() override { observer_.Close(); }
  // Before a registration: the epoch of the last clean stop.
  int64_t broker_epoch() const override;
  void MaintainSnapshots() override { observer_.MaintainSnapshots(); }
  void RetryUnmadePartitions() override { observer_.RetryUnmadePartitions(); }
  void RecordDirectory(const Uuid& topic_id, int32_t /*index*/) override {
    directory_assigner_.OnDirectoryChanged(topic_id);
  }
  absl::Status Health() const override;
  std::vector<MetricCollector*> Collectors() override;
  void CheckInvariants() const override;

 private:
  const SourceContext context_;
  ClusterContacts contacts_;
  MetadataObserver observer_;
  Membership membership_;
  IsrReporter isr_reporter_;
  ReplicationThrottle leader_throttle_;
  ReplicationThrottle follower_throttle_;
  ReplicaFetchers fetchers_;
  Forwarder forwarder_;
  AuthorizerProbe authorizer_probe_;
  ClusterProvisioner provisioner_;
  DirectoryAssigner directory_assigner_;
  std::unique_ptr<ClusterTransactionChannel> transaction_channel_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SOURCES_CLUSTER_MEMBER_H_
