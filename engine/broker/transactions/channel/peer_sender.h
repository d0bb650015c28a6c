// Sends the messages of one protocol to other brokers. Every broker has its own queue and its own
// links, so a broker that hangs holds up only its own messages.
//
// An answer may wait for a commit, which is why a broker gets a further link while its links are
// busy. The sender repeats nothing: a message that has no answer gets NETWORK_EXCEPTION.
//
// Threads: any. `done` runs under no lock.
// Owns: the queues and the links.  Borrows: the objects that the constructor gets.
#ifndef GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_PEER_SENDER_H_
#define GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_PEER_SENDER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/transactions/channel/channel_protocols.h"
#include "engine/broker/transactions/channel/peer_queue.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class ClusterContacts;
class MetadataCache;
class MetadataImage;
class MetricSink;

template <typename Protocol>
class PeerSender {
 public:
  using Message = ChannelMessage<Protocol>;

  static constexpr size_t kMaxLinks = 4;  // to one broker

  PeerSender(NodeThread& thread, const ClusterContacts& contacts, const MetadataCache& metadata)
      : thread_(thread), contacts_(contacts), metadata_(metadata) {}

  void Send(int32_t broker_id, Message message) ABSL_LOCKS_EXCLUDED(mutex_);
  // Fails the messages of the brokers that are fenced or gone. Their partitions have other leaders
  // by now, and a call to a broker that hangs would last until its timeout.
  void DropFencedPeers(const MetadataImage& image) ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  using Batch = typename Protocol::Batch;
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

  bool TryEnqueue(int32_t broker_id, Message& message) ABSL_LOCKS_EXCLUDED(mutex_);
  void StartCalls(const PeerPtr& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnAnswer(const PeerPtr& peer, Connection& connection, const Answer& answer)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void CheckAnswer(int32_t broker_id, const std::optional<ErrorsByMessage>& errors)
      ABSL_LOCKS_EXCLUDED(mutex_);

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

extern template class PeerSender<MarkerProtocol>;
extern template class PeerSender<VerificationProtocol>;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_TRANSACTIONS_CHANNEL_PEER_SENDER_H_
