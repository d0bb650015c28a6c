// The messages between transaction coordinators and the leaders of partitions. Neither side calls
// the other directly, so either side may be on another broker.
//
// Threads: any. No call blocks. `done` runs exactly once, before or after the call returns, and
// must not block. Calls with the same transactional id are not ordered.
#ifndef GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_TRANSACTION_CHANNEL_H_
#define GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_TRANSACTION_CHANNEL_H_

#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/record/transaction_marker.h"
#include "engine/storage/directory/topic_partition.h"
#include "proto/wire/error_code.h"

namespace gyre {

// A leader's question before the first write of a transaction to each of `partitions`.
struct Verification {
  std::string transactional_id;
  ProducerIdAndEpoch producer;
  // Version 1 asks whether the transaction has the partitions. Version 2 adds them.
  TransactionVersion version = TransactionVersion::k1;
  std::vector<TopicPartition> partitions;
};

class TransactionChannel {
 public:
  // Gets one error for each partition, in the order of the call.
  using Done = absl::AnyInvocable<void(std::vector<ErrorCode> errors)>;

  virtual ~TransactionChannel() = default;

  // Asks the transaction's coordinator. The errors are those of AddPartitionsToTxn 4. kNone: the
  // coordinator's log durably has the partition in the open transaction.
  virtual void Verify(Verification verification, Done done) = 0;

  // Has the leaders append `marker`. The errors are those of WriteTxnMarkers, and the caller
  // repeats what failed. kNone: the marker is committed, and its offsets are visible.
  virtual void WriteMarkers(const TransactionMarker& marker, std::vector<TopicPartition> partitions,
                            Done done) = 0;

  // The part of the channel that stays on this broker. A marker from outside goes there: its sender
  // looks for the next leader, and a marker that was passed on could travel in a circle.
  virtual TransactionChannel& local() { return *this; }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_TRANSACTION_CHANNEL_H_
