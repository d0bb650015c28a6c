// Produces a batch in this broker's own name, as a client with acks=all would: by an append if this
// broker leads the partition, else by a Produce request to the leader. Nothing is repeated.
//
// Threads: Produce a handler. `done` runs on any thread, before or after the call returns, and must
// not block. When the broker stops, `done` may be destroyed instead of being run.
// Owns: a link to each leader.  Borrows: all that the options refer to.
#ifndef GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_BATCH_PRODUCER_H_
#define GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_BATCH_PRODUCER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "engine/concurrent/mutex.h"
#include "proto/wire/error_code.h"

namespace gyre {

class ClusterContacts;
class NodeLink;
class NodeThread;
class ReplicaManager;
struct BrokerMetrics;
struct TopicImage;

struct BatchProducerOptions {
  int32_t node_id;
  ReplicaManager& replicas;
  BrokerMetrics& metrics;
  // Both are null on a single node.
  NodeThread* thread;
  const ClusterContacts* contacts;
};

class BatchProducer {
 public:
  // Gets the error of a Produce, or NETWORK_EXCEPTION when the leader gives no answer.
  using Done = absl::AnyInvocable<void(ErrorCode error)>;

  explicit BatchProducer(const BatchProducerOptions& options) : options_(options) {}

  // Precondition: `topic` has the partition.
  void Produce(const TopicImage& topic, int32_t partition, std::string batch, Done done);

 private:
  void AppendHere(const TopicImage& topic, int32_t partition, std::string batch, Done done);
  NodeLink& LinkTo(int32_t broker_id) ABSL_LOCKS_EXCLUDED(mutex_);

  const BatchProducerOptions options_;
  Mutex mutex_;
  std::map<int32_t, std::shared_ptr<NodeLink>> links_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_DEAD_LETTERS_BATCH_PRODUCER_H_
