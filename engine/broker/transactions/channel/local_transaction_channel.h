// The channel between the coordinators and the partitions of one broker.
//
// Threads: see TransactionChannel. Callers are handlers or processors.
// Borrows: the objects that the constructor gets. Once the produce purgatory has shut down, a
// marker that would have to wait gets NOT_LEADER_OR_FOLLOWER.
#ifndef GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_LOCAL_TRANSACTION_CHANNEL_H_
#define GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_LOCAL_TRANSACTION_CHANNEL_H_

#include <functional>
#include <utility>
#include <vector>

#include "engine/broker/transactions/channel/transaction_channel.h"
#include "engine/record/transaction_marker.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

class Clock;
class CoordinatorRuntime;
class ReplicaManager;

class LocalTransactionChannel final : public TransactionChannel {
 public:
  // Hands a verification to the transaction coordinator, which is made after its channel.
  using Verifier = std::function<void(Verification verification, Done done)>;

  LocalTransactionChannel(ReplicaManager& replicas, const CoordinatorRuntime& group_runtime,
                          const Clock& clock, Verifier verifier)
      : replicas_(replicas),
        group_runtime_(group_runtime),
        clock_(clock),
        verifier_(std::move(verifier)) {}

  void Verify(Verification verification, Done done) override {
    verifier_(std::move(verification), std::move(done));
  }
  // The markers share one write of the write-ahead log. A partition of another coordinator than
  // that of the groups is never in a transaction, and gets INVALID_TOPIC_EXCEPTION.
  void WriteMarkers(const TransactionMarker& marker, std::vector<TopicPartition> partitions,
                    Done done) override;

 private:
  ReplicaManager& replicas_;
  const CoordinatorRuntime& group_runtime_;
  const Clock& clock_;
  const Verifier verifier_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_LOCAL_TRANSACTION_CHANNEL_H_
