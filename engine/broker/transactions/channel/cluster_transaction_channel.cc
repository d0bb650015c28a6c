#include "engine/broker/transactions/channel/cluster_transaction_channel.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <iterator>
#include <map>
#include <utility>

#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/nodes/peer_sender.h"
#include "engine/broker/transactions/channel/channel_protocols.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

// Kafka's coordinator refuses a new transaction while the markers of the one before are on their
// way. A few quick attempts spare the producer its own, longer pause.
constexpr int64_t kFirstVerificationPauseMs = 4;
constexpr int64_t kLastVerificationPauseMs = 64;

int32_t LeaderInImage(const MetadataImage& image, const TopicPartition& partition) {
  const MetadataImage::TopicPtr topic = image.FindTopic(partition.topic);
  const int32_t index = partition.partition;
  if (topic == nullptr || index < 0 || index >= std::ssize(topic->partitions)) return kNoLeader;
  return topic->partitions[static_cast<size_t>(index)].leader;
}

// The error of another broker's coordinator, as the producer may hear it.
ErrorCode VerdictOfPeer(ErrorCode error) {
  // The coordinator's metadata lacks another partition of the same request.
  if (error == ErrorCode::kOperationNotAttempted) return ErrorCode::kCoordinatorNotAvailable;
  // As in Kafka, since this broker lacks the right and not the producer.
  if (error == ErrorCode::kClusterAuthorizationFailed) return ErrorCode::kInvalidTxnState;
  return error;
}

// The partitions of a marker that one broker leads.
struct MarkerShare {
  std::vector<TopicPartition> partitions;
  std::vector<size_t> positions;  // in the caller's list
};

// Gathers the answers of a marker's leaders. Each leader writes only its own positions.
struct MarkerOutcome {
  void OnAnswered(const std::vector<size_t>& positions, const std::vector<ErrorCode>& answered) {
    for (size_t i = 0; i < positions.size(); ++i) errors[positions[i]] = answered[i];
    // acq_rel lets the last leader see the errors of the others.
    if (open_count.fetch_sub(1, std::memory_order_acq_rel) == 1) done(std::move(errors));
  }

  std::vector<ErrorCode> errors;
  std::atomic<size_t> open_count;
  TransactionChannel::Done done;
};

}  // namespace

ClusterTransactionChannel::ClusterTransactionChannel(ClusterTransactionChannelOptions options)
    : options_(std::move(options)),
      markers_(std::make_unique<PeerSender<MarkerProtocol>>(options_.thread, options_.contacts,
                                                            options_.metadata)),
      verifications_(std::make_unique<PeerSender<VerificationProtocol>>(
          options_.thread, options_.contacts, options_.metadata)) {}

ClusterTransactionChannel::~ClusterTransactionChannel() = default;

void ClusterTransactionChannel::Verify(Verification verification, Done done) {
  TryVerification(std::move(verification), std::move(done), kFirstVerificationPauseMs);
}

void ClusterTransactionChannel::TryVerification(Verification verification, Done done,
                                                int64_t pause_ms) {
  const int32_t coordinator = options_.find_coordinator(verification.transactional_id);
  if (coordinator == options_.node_id) {
    return options_.local.Verify(std::move(verification), std::move(done));
  }
  if (coordinator == kNoLeader) {
    return done(std::vector(verification.partitions.size(), ErrorCode::kCoordinatorNotAvailable));
  }
  ChannelMessage<VerificationProtocol> message{
      {verification.transactional_id, verification.producer, verification.version},
      verification.partitions};
  message.done = [this, verification = std::move(verification), done = std::move(done),
                  pause_ms](std::vector<ErrorCode> errors) mutable {
    // A write of version 1 that waited could join the producer's next transaction.
    if (verification.version == TransactionVersion::k1 || pause_ms > kLastVerificationPauseMs ||
        std::ranges::count(errors, ErrorCode::kConcurrentTransactions) == 0) {
      std::ranges::transform(errors, errors.begin(), VerdictOfPeer);
      return done(std::move(errors));
    }
    options_.thread.PostAfter(pause_ms, [this, verification = std::move(verification),
                                         done = std::move(done), pause_ms]() mutable {
      TryVerification(std::move(verification), std::move(done), 2 * pause_ms);
    });
  };
  verifications_->Send(coordinator, std::move(message));
}

void ClusterTransactionChannel::WriteMarkers(const TransactionMarker& marker,
                                             std::vector<TopicPartition> partitions, Done done) {
  if (partitions.empty()) return done({});
  const std::shared_ptr<const MetadataImage> image = options_.metadata.Current();
  std::map<int32_t, MarkerShare> by_leader;
  for (size_t i = 0; i < partitions.size(); ++i) {
    MarkerShare& share = by_leader[LeaderInImage(*image, partitions[i])];
    share.partitions.push_back(std::move(partitions[i]));
    share.positions.push_back(i);
  }
  const auto outcome = std::make_shared<MarkerOutcome>();
  outcome->errors.resize(partitions.size());
  outcome->open_count.store(by_leader.size(), std::memory_order_relaxed);
  outcome->done = std::move(done);
  for (auto& [leader, share] : by_leader) {
    Done answered = [outcome,
                     positions = std::move(share.positions)](const std::vector<ErrorCode>& errors) {
      outcome->OnAnswered(positions, errors);
    };
    if (leader == options_.node_id) {
      options_.local.WriteMarkers(marker, std::move(share.partitions), std::move(answered));
    } else if (leader == kNoLeader) {
      answered(std::vector(share.partitions.size(), ErrorCode::kNotLeaderOrFollower));
    } else {
      markers_->Send(leader, {marker, std::move(share.partitions), std::move(answered)});
    }
  }
}

void ClusterTransactionChannel::OnMetadataPublished(
    const MetadataChanges& /*changes*/, const std::shared_ptr<const MetadataImage>& image) {
  markers_->DropFencedPeers(*image);
  verifications_->DropFencedPeers(*image);
}

void ClusterTransactionChannel::CheckInvariants() const {
  markers_->CheckInvariants();
  verifications_->CheckInvariants();
}

void ClusterTransactionChannel::Collect(MetricSink& sink) {
  markers_->Collect(sink);
  verifications_->Collect(sink);
}

}  // namespace gyre
