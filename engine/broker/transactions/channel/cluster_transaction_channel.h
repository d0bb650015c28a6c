// The channel of a broker in a cluster. The metadata decides where a message goes: to the local
// channel by a direct call, or to another broker by WriteTxnMarkers or AddPartitionsToTxn
// (decision 0061).
//
// Threads: see TransactionChannel. After the NodeThread has stopped, a `done` that waits for
// another broker is destroyed with the channel instead of being run.
// Owns: the queues and the links.  Borrows: all that the options refer to.
#ifndef GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CLUSTER_TRANSACTION_CHANNEL_H_
#define GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CLUSTER_TRANSACTION_CHANNEL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/transactions/channel/transaction_channel.h"
#include "engine/metrics/exposition.h"
#include "engine/record/transaction_marker.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

class ClusterContacts;
class MetadataCache;
class MetadataImage;
class NodeThread;
struct MarkerProtocol;
struct MetadataChanges;
struct VerificationProtocol;
template <typename Protocol>
class PeerSender;

struct ClusterTransactionChannelOptions {
  int32_t node_id;
  TransactionChannel& local;
  NodeThread& thread;
  const ClusterContacts& contacts;
  const MetadataCache& metadata;
  // The id of the broker that coordinates a transactional id, or kNoLeader.
  std::function<int32_t(absl::string_view transactional_id)> find_coordinator;
};

class ClusterTransactionChannel final : public TransactionChannel, public MetricCollector {
 public:
  explicit ClusterTransactionChannel(ClusterTransactionChannelOptions options);
  ~ClusterTransactionChannel() override;

  // COORDINATOR_NOT_AVAILABLE while the id has no coordinator, and NETWORK_EXCEPTION when the
  // coordinator gives no answer.
  void Verify(Verification verification, Done done) override;
  // NOT_LEADER_OR_FOLLOWER for a partition without a leader, and NETWORK_EXCEPTION when the leader
  // gives no answer. Each leader gets its markers at once, whatever the other leaders do.
  void WriteMarkers(const TransactionMarker& marker, std::vector<TopicPartition> partitions,
                    Done done) override;
  TransactionChannel& local() override { return options_.local; }

  // Precondition: the metadata cache has `image`.
  void OnMetadataPublished(const MetadataChanges& changes,
                           const std::shared_ptr<const MetadataImage>& image);

  void CheckInvariants() const;

  // MetricCollector.
  void Collect(MetricSink& sink) override;

 private:
  // `pause_ms` precedes the next attempt.
  void TryVerification(Verification verification, Done done, int64_t pause_ms);

  const ClusterTransactionChannelOptions options_;
  const std::unique_ptr<PeerSender<MarkerProtocol>> markers_;
  const std::unique_ptr<PeerSender<VerificationProtocol>> verifications_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CLUSTER_TRANSACTION_CHANNEL_H_
