// The two requests that brokers exchange for transactions, as PeerQueue and PeerSender need them.
//
// Encode takes a batch of PeerQueue::TakeBatch. Read returns, for each message of the batch, the
// errors of its partitions; none if the answer leaves out a partition.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CHANNEL_PROTOCOLS_H_
#define GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CHANNEL_PROTOCOLS_H_

#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/transactions/channel/peer_queue.h"
#include "engine/record/transaction_marker.h"
#include "proto/add_partitions_to_txn.h"
#include "proto/wire/error_code.h"
#include "proto/write_txn_markers.h"

namespace gyre {

using ErrorsByMessage = std::vector<std::vector<ErrorCode>>;

// From a transaction's coordinator to the leaders of the transaction's partitions.
struct MarkerProtocol {
  using Request = proto::WriteTxnMarkersRequest;
  using Subject = TransactionMarker;
  using Key = int64_t;
  using Batch = std::vector<ChannelMessage<MarkerProtocol>>;

  static constexpr absl::string_view kPurpose = "markers";
  // A leader gives up on a commit after 30 s, and its answer is worth waiting for.
  static constexpr CallOptions kCall = {.min_version = 1, .max_version = 2, .timeout_ms = 40'000};

  static const Key& KeyOf(const Subject& marker) { return marker.producer.id; }
  static int64_t ExtraBytesOf(const Subject&) { return 0; }
  static std::string Encode(const Batch& batch, int16_t version);
  static std::optional<ErrorsByMessage> Read(const Batch& batch, const Request::Response& answer);
};

// From the leader of a partition to the coordinator of a transaction that writes there.
struct VerificationProtocol {
  using Request = proto::AddPartitionsToTxnRequest;
  struct Subject {
    std::string transactional_id;
    ProducerIdAndEpoch producer;
    TransactionVersion version = TransactionVersion::k1;

    bool operator==(const Subject&) const = default;
  };
  using Key = std::string;
  using Batch = std::vector<ChannelMessage<VerificationProtocol>>;

  static constexpr absl::string_view kPurpose = "verifications";
  // A producer waits for the answer, by default for 30 s.
  static constexpr CallOptions kCall = {.min_version = 4, .max_version = 5, .timeout_ms = 20'000};

  static const Key& KeyOf(const Subject& subject) { return subject.transactional_id; }
  static int64_t ExtraBytesOf(const Subject& subject) { return std::ssize(KeyOf(subject)); }
  static std::string Encode(const Batch& batch, int16_t version);
  static std::optional<ErrorsByMessage> Read(const Batch& batch, const Request::Response& answer);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CHANNEL_PROTOCOLS_H_
