#include "engine/broker/transactions/channel/peer_sender.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/metrics/exposition.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

bool IsUnfencedPeer(const MetadataImage& image, int32_t broker_id) {
  const auto found = image.brokers().find(broker_id);
  return found != image.brokers().end() && !found->second.fenced;
}

template <typename Message>
void FailUnanswered(Message& message) {
  message.done(std::vector(message.partitions.size(), ErrorCode::kNetworkException));
}

bool LacksClusterAction(const std::vector<ErrorCode>& errors) {
  return std::ranges::count(errors, ErrorCode::kClusterAuthorizationFailed) > 0;
}

}  // namespace

template <typename Protocol>
void PeerSender<Protocol>::Send(int32_t broker_id, Message message) {
  if (!TryEnqueue(broker_id, message)) FailUnanswered(message);
}

template <typename Protocol>
bool PeerSender<Protocol>::TryEnqueue(int32_t broker_id, Message& message) {
  MutexLock lock(mutex_);
  // Under the lock, so that no message gets behind the DropFencedPeers of its broker.
  if (!IsUnfencedPeer(*metadata_.Current(), broker_id)) return false;
  PeerPtr& peer = peers_[broker_id];
  if (peer == nullptr) {
    peer = std::make_shared<Peer>();
    peer->broker_id = broker_id;
  }
  if (!peer->queue.TryAdd(message)) {
    ++overflow_count_;
    LOG_EVERY_T(WARNING, 10) << "broker " << broker_id << " does not keep up with the "
                             << Protocol::kPurpose << " of transactions, of which "
                             << peer->queue.waiting_bytes() << " bytes wait; further ones are "
                             << "repeated later; check that broker and its replicas";
    return false;
  }
  StartCalls(peer);
  return true;
}

template <typename Protocol>
void PeerSender<Protocol>::StartCalls(const PeerPtr& peer) {
  for (Connection& connection : peer->connections) {
    if (!connection.batch.empty()) continue;
    connection.batch = peer->queue.TakeBatch();
    if (connection.batch.empty()) return;
    sent_count_ += std::ssize(connection.batch);
    if (connection.link == nullptr) {
      connection.link =
          thread_.Open(contacts_.ToBroker(std::string(Protocol::kPurpose), peer->broker_id));
    }
    // The link owns its callbacks, so they must not keep the link's owner alive.
    const std::weak_ptr<Peer> weak = peer;
    connection.link->template Ask<typename Protocol::Request>(
        Protocol::kCall,
        [this, weak, &connection](int16_t version) {
          MutexLock lock(mutex_);
          return weak.expired() ? Protocol::Encode({}, version)
                                : Protocol::Encode(connection.batch, version);
        },
        [this, weak, &connection](const Answer& answer) {
          if (const PeerPtr alive = weak.lock()) OnAnswer(alive, connection, answer);
        });
  }
}

template <typename Protocol>
void PeerSender<Protocol>::OnAnswer(const PeerPtr& peer, Connection& connection,
                                    const Answer& answer) {
  Batch batch;
  {
    MutexLock lock(mutex_);
    batch.swap(connection.batch);
    peer->queue.Finish(batch);
    // The waiting messages would only fail in the same way, one request after the other.
    if (!answer.ok()) peer->queue.MoveWaitingTo(batch);
    StartCalls(peer);
  }
  std::optional<ErrorsByMessage> errors;
  if (answer.ok()) {
    errors = Protocol::Read(batch, answer->response);
    CheckAnswer(peer->broker_id, errors);
  }
  for (size_t i = 0; i < batch.size(); ++i) {
    if (errors.has_value()) {
      batch[i].done(std::move((*errors)[i]));
    } else {
      FailUnanswered(batch[i]);
    }
  }
}

template <typename Protocol>
void PeerSender<Protocol>::CheckAnswer(int32_t broker_id,
                                       const std::optional<ErrorsByMessage>& errors) {
  if (!errors.has_value()) {
    LOG_EVERY_T(ERROR, 10) << "broker " << broker_id << " leaves partitions out of its answer to "
                           << Protocol::kPurpose << " of transactions; see that broker's log";
  } else if (std::ranges::any_of(*errors, LacksClusterAction)) {
    LOG_EVERY_T(ERROR, 10) << "broker " << broker_id << " refuses the " << Protocol::kPurpose
                           << " of transactions; allow this broker's principal CLUSTER_ACTION on "
                              "the cluster, or add the principal to super.users";
  } else {
    return;
  }
  MutexLock lock(mutex_);
  ++bad_answer_count_;
}

template <typename Protocol>
void PeerSender<Protocol>::DropFencedPeers(const MetadataImage& image) {
  Batch dropped;
  {
    MutexLock lock(mutex_);
    std::erase_if(peers_, [&](const auto& entry) {
      if (IsUnfencedPeer(image, entry.first)) return false;
      for (Connection& connection : entry.second->connections) {
        if (connection.link != nullptr) connection.link->Close();
        std::ranges::move(std::exchange(connection.batch, {}), std::back_inserter(dropped));
      }
      entry.second->queue.MoveWaitingTo(dropped);
      return true;
    });
  }
  for (Message& message : dropped) FailUnanswered(message);
}

template <typename Protocol>
void PeerSender<Protocol>::Collect(MetricSink& sink) const {
  const std::string prefix = "gyre_transaction_channel_";
  const std::string kind = MetricLabel("kind", Protocol::kPurpose);
  MutexLock lock(mutex_);
  int64_t waiting_bytes = 0;
  for (const auto& [id, peer] : peers_) waiting_bytes += peer->queue.waiting_bytes();
  sink.Gauge(prefix + "waiting_bytes",
             "Memory of the markers and verifications that wait for a link to another broker.",
             kind, static_cast<double>(waiting_bytes));
  sink.Counter(prefix + "messages_total",
               "Markers and verifications that went into a request to another broker.", kind,
               static_cast<double>(sent_count_));
  sink.Counter(prefix + "overflows_total",
               "Markers and verifications that found the queue of their broker full.", kind,
               static_cast<double>(overflow_count_));
  sink.Counter(prefix + "bad_answers_total",
               "Answers of other brokers that were incomplete, or refused this broker's principal.",
               kind, static_cast<double>(bad_answer_count_));
}

template class PeerSender<MarkerProtocol>;
template class PeerSender<VerificationProtocol>;

}  // namespace gyre
