// Sends the messages of one protocol to other brokers. Every broker has its own queue and its own
// links, so a broker that hangs holds up only its own messages.
//
// An answer may wait for a commit, which is why a broker gets a further link while its links are
// busy. The sender repeats nothing: a message that has no answer gets NETWORK_EXCEPTION.
//
// Threads: any. `done` runs under no lock.
// Owns: the queues and the links.  Borrows: the objects that the constructor gets.
#ifndef GYRE_ENGINE_BROKER_NODES_PEER_SENDER_H_
#define GYRE_ENGINE_BROKER_NODES_PEER_SENDER_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "engine/base/limited_log.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/nodes/peer_queue.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "glog/logging.h"

namespace gyre {

// `Protocol` has:
//   Request, kCall   the API and its versions
//   Message          with `subject`, `size_bytes()`, and `done`, which takes a Result
//   Key, KeyOf       the name by which an answer refers to a subject
//   MayShareRequest  whether one request can hold two subjects; true for equal keys
//   Encode           the request for a batch of PeerQueue::TakeBatch
//   Read             a Result for each message of the batch; none if the answer is incomplete
//   Unanswered       the Result of a message that has no answer
//   IsRefusal        whether a Result says that this broker lacks CLUSTER_ACTION
//   kPurpose         names the links, and is the metrics' label
//   kDescription     names the messages in log lines
//   kMetricPrefix
template <typename Protocol>
class PeerSender {
 public:
  using Message = Protocol::Message;

  static constexpr size_t kMaxLinks = 4;  // to one broker

  PeerSender(NodeThread& thread, const ClusterContacts& contacts, const MetadataCache& metadata)
      : thread_(thread), contacts_(contacts), metadata_(metadata) {}

  void Send(int32_t broker_id, Message message) ABSL_LOCKS_EXCLUDED(mutex_);
  // Fails the messages of the brokers that are fenced or gone. Their partitions have other leaders
  // by now, and a call to a broker that hangs would last until its timeout.
  void DropFencedPeers(const MetadataImage& image) ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) const ABSL_LOCKS_EXCLUDED(mutex_);
  // Ends the process if a queue is inconsistent, or if no answer will move its messages on.
  void CheckInvariants() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  using Batch = std::vector<Message>;
  using Results = std::optional<std::vector<typename Protocol::Result>>;
  using Answer = absl::StatusOr<Answered<typename Protocol::Request::Response>>;

  struct Connection {
    std::shared_ptr<NodeLink> link;  // null until its first call
    Batch batch;                     // of the call under way
  };
  // Shared with the callbacks of its calls. mutex_ guards the members.
  struct Peer {
    int32_t broker_id = -1;
    PeerQueue<Protocol> queue;
    std::array<Connection, kMaxLinks> connections;
  };
  using PeerPtr = std::shared_ptr<Peer>;

  static bool IsUnfencedPeer(const MetadataImage& image, int32_t broker_id) {
    const auto found = image.brokers().find(broker_id);
    return found != image.brokers().end() && !found->second.fenced;
  }
  static void FailUnanswered(Message& message) { message.done(Protocol::Unanswered(message)); }

  bool TryEnqueue(int32_t broker_id, Message& message) ABSL_LOCKS_EXCLUDED(mutex_);
  void StartCalls(const PeerPtr& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnAnswer(const PeerPtr& peer, Connection& connection, const Answer& answer)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void CheckAnswer(int32_t broker_id, const Results& results) ABSL_LOCKS_EXCLUDED(mutex_);

  NodeThread& thread_;
  const ClusterContacts& contacts_;
  const MetadataCache& metadata_;

  // Taken before the locks of the metadata cache and of the NodeThread.
  mutable Mutex mutex_;
  std::map<int32_t, PeerPtr> peers_ ABSL_GUARDED_BY(mutex_);
  int64_t sent_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t overflow_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t bad_answer_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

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
    GYRE_LOG_EVERY(WARNING, 10) << "broker " << broker_id << " does not keep up with the "
                                << Protocol::kDescription << ", of which "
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
  Results results;
  if (answer.ok()) {
    results = Protocol::Read(batch, answer->response);
    CheckAnswer(peer->broker_id, results);
  }
  for (size_t i = 0; i < batch.size(); ++i) {
    if (results.has_value()) {
      batch[i].done(std::move((*results)[i]));
    } else {
      FailUnanswered(batch[i]);
    }
  }
}

template <typename Protocol>
void PeerSender<Protocol>::CheckAnswer(int32_t broker_id, const Results& results) {
  if (!results.has_value()) {
    GYRE_LOG_EVERY(ERROR, 10) << "broker " << broker_id
                              << " leaves partitions out of its answer to "
                              << Protocol::kDescription << "; see that broker's log";
  } else if (std::ranges::any_of(*results, Protocol::IsRefusal)) {
    GYRE_LOG_EVERY(ERROR, 10) << "broker " << broker_id << " refuses the " << Protocol::kDescription
                              << "; allow this broker's principal CLUSTER_ACTION on "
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
  const std::string prefix(Protocol::kMetricPrefix);
  const std::string kind = MetricLabel("kind", Protocol::kPurpose);
  MutexLock lock(mutex_);
  int64_t waiting_bytes = 0;
  for (const auto& [id, peer] : peers_) waiting_bytes += peer->queue.waiting_bytes();
  sink.Gauge(prefix + "waiting_bytes",
             "Memory of the messages that wait for a link to another broker.", kind,
             static_cast<double>(waiting_bytes));
  sink.Counter(prefix + "messages_total", "Messages that went into a request to another broker.",
               kind, static_cast<double>(sent_count_));
  sink.Counter(prefix + "overflows_total", "Messages that found the queue of their broker full.",
               kind, static_cast<double>(overflow_count_));
  sink.Counter(prefix + "bad_answers_total",
               "Answers of other brokers that were incomplete, or refused this broker's principal.",
               kind, static_cast<double>(bad_answer_count_));
}

template <typename Protocol>
void PeerSender<Protocol>::CheckInvariants() const {
  MutexLock lock(mutex_);
  for (const auto& [id, peer] : peers_) {
    peer->queue.CheckInvariants();
    const auto has_call = [](const Connection& each) { return !each.batch.empty(); };
    CHECK(peer->queue.waiting_bytes() == 0 || std::ranges::any_of(peer->connections, has_call))
        << "messages for broker " << id << " wait behind no call";
  }
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_NODES_PEER_SENDER_H_
