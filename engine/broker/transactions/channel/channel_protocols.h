// The two requests that brokers exchange for transactions, as PeerSender needs them.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CHANNEL_PROTOCOLS_H_
#define GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CHANNEL_PROTOCOLS_H_

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/transactions/channel/transaction_channel.h"
#include "engine/record/transaction_marker.h"
#include "engine/storage/directory/topic_partition.h"
#include "proto/add_partitions_to_txn.h"
#include "proto/wire/error_code.h"
#include "proto/write_txn_markers.h"

namespace gyre {

using ErrorsByMessage = std::vector<std::vector<ErrorCode>>;

template <typename Protocol>
struct ChannelMessage {
  // An estimate of the message's memory, which exceeds its size in a request.
  int64_t size_bytes() const {
    int64_t bytes = int64_t{sizeof(*this)} + Protocol::ExtraBytesOf(subject);
    for (const TopicPartition& each : partitions) {
      bytes += int64_t{sizeof(each)} + std::ssize(each.topic);
    }
    return bytes;
  }

  Protocol::Subject subject;
  std::vector<TopicPartition> partitions;
  TransactionChannel::Done done;
};

// The part that both protocols share. A message's result has an error for each of its partitions.
template <typename Protocol>
struct TransactionProtocol {  // NOLINT(bugprone-crtp-constructor-accessibility): all is static.
  using Message = ChannelMessage<Protocol>;
  using Batch = std::vector<Message>;
  using Result = std::vector<ErrorCode>;

  static constexpr absl::string_view kMetricPrefix = "gyre_transaction_channel_";

  static bool MayShareRequest(const auto& /*one*/, const auto& /*other*/) { return true; }
  static Result Unanswered(const Message& message) {
    return Result(message.partitions.size(), ErrorCode::kNetworkException);
  }
  static bool IsRefusal(const Result& errors) {
    return std::ranges::count(errors, ErrorCode::kClusterAuthorizationFailed) > 0;
  }
};

// From a transaction's coordinator to the leaders of the transaction's partitions.
struct MarkerProtocol : TransactionProtocol<MarkerProtocol> {
  using Request = proto::WriteTxnMarkersRequest;
  using Subject = TransactionMarker;
  using Key = int64_t;

  static constexpr absl::string_view kPurpose = "markers";
  static constexpr absl::string_view kDescription = "markers of transactions";
  // A leader gives up on a commit after 30 s, and its answer is worth waiting for.
  static constexpr CallOptions kCall = {.min_version = 1, .max_version = 2, .timeout_ms = 40'000};

  static const Key& KeyOf(const Subject& marker) { return marker.producer.id; }
  static int64_t ExtraBytesOf(const Subject&) { return 0; }
  static std::string Encode(const Batch& batch, int16_t version);
  static std::optional<ErrorsByMessage> Read(const Batch& batch, const Request::Response& answer);
};

// From the leader of a partition to the coordinator of a transaction that writes there.
struct VerificationProtocol : TransactionProtocol<VerificationProtocol> {
  using Request = proto::AddPartitionsToTxnRequest;
  struct Subject {
    std::string transactional_id;
    ProducerIdAndEpoch producer;
    TransactionVersion version = TransactionVersion::k1;

    bool operator==(const Subject&) const = default;
  };
  using Key = std::string;

  static constexpr absl::string_view kPurpose = "verifications";
  static constexpr absl::string_view kDescription = "verifications of transactions";
  // A producer waits for the answer, by default for 30 s.
  static constexpr CallOptions kCall = {.min_version = 4, .max_version = 5, .timeout_ms = 20'000};

  static const Key& KeyOf(const Subject& subject) { return subject.transactional_id; }
  static int64_t ExtraBytesOf(const Subject& subject) { return std::ssize(KeyOf(subject)); }
  static std::string Encode(const Batch& batch, int16_t version);
  static std::optional<ErrorsByMessage> Read(const Batch& batch, const Request::Response& answer);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_CHANNEL_PROTOCOLS_H_
