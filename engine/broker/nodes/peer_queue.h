// The messages of one protocol that wait for one other broker. The queue decides which
// messages share a request.
//
// An answer names an entry only by its key, such as a producer id. A request therefore has one
// subject for each key, and the messages with that subject merge. The messages of a key leave in
// their order, and none leaves while a request with the key is under way.
//
// Threads: a plain value, without clock, lock or I/O.
// Owns: the waiting messages.
#ifndef GYRE_ENGINE_BROKER_NODES_PEER_QUEUE_H_
#define GYRE_ENGINE_BROKER_NODES_PEER_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "glog/logging.h"

namespace gyre {

struct PeerQueueLimits {
  // A single message may exceed either bound.
  int64_t waiting_bytes = 8 << 20;
  int64_t request_bytes = 512 << 10;
};

// PeerSender describes `Protocol`.
template <typename Protocol>
class PeerQueue {
 public:
  using Message = Protocol::Message;
  using Batch = std::vector<Message>;

  explicit PeerQueue(PeerQueueLimits limits = {}) : limits_(limits) {}

  // False: the queue is full, and the caller keeps `message`.
  bool TryAdd(Message& message) {
    const int64_t bytes = message.size_bytes();
    if (!waiting_.empty() && waiting_bytes_ + bytes > limits_.waiting_bytes) return false;
    waiting_bytes_ += bytes;
    waiting_.push_back(std::move(message));
    return true;
  }

  // The messages of the next request; empty when none may leave. Finish must follow.
  Batch TakeBatch() {
    Batch batch;
    int64_t batch_bytes = 0;
    std::map<Key, size_t> joinable;  // positions in the batch
    size_t passed_count = 0;
    for (auto next = waiting_.begin(); next != waiting_.end() && passed_count < kMaxPassed;) {
      const auto message = next++;
      const int64_t bytes = message->size_bytes();
      if (!batch.empty() && batch_bytes + bytes > limits_.request_bytes) break;
      if (!batch.empty() && !Protocol::MayShareRequest(batch.front().subject, message->subject)) {
        ++passed_count;
        continue;
      }
      const Key& key = Protocol::KeyOf(message->subject);
      if (busy_keys_.insert(key).second) {
        joinable.emplace(key, batch.size());
      } else if (const auto first = joinable.find(key);
                 first == joinable.end() || batch[first->second].subject != message->subject) {
        joinable.erase(key);
        ++passed_count;
        continue;
      }
      batch_bytes += bytes;
      batch.push_back(std::move(*message));
      waiting_.erase(message);
    }
    waiting_bytes_ -= batch_bytes;
    return batch;
  }

  // The request of `batch` is no longer under way.
  void Finish(const Batch& batch) {
    for (const Message& message : batch) busy_keys_.erase(Protocol::KeyOf(message.subject));
  }

  // Gives up all waiting messages.
  void MoveWaitingTo(Batch& batch) {
    for (Message& message : waiting_) batch.push_back(std::move(message));
    waiting_.clear();
    waiting_bytes_ = 0;
  }

  int64_t waiting_bytes() const { return waiting_bytes_; }

  // Ends the process if the queue is inconsistent.
  void CheckInvariants() const {
    int64_t bytes = 0;
    for (const Message& message : waiting_) bytes += message.size_bytes();
    CHECK_EQ(bytes, waiting_bytes_);
    CHECK(waiting_.size() <= 1 || waiting_bytes_ <= limits_.waiting_bytes);
  }

 private:
  using Key = typename Protocol::Key;

  // Bounds the search for a request's messages among those that need other requests.
  static constexpr size_t kMaxPassed = 1'000;

  const PeerQueueLimits limits_;
  std::list<Message> waiting_;
  int64_t waiting_bytes_ = 0;
  std::set<Key> busy_keys_;  // of the requests under way
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_NODES_PEER_QUEUE_H_
