// The calls for share groups that go to other brokers of a cluster. Nothing is repeated here, and
// NETWORK_EXCEPTION stands for a broker that gives no answer.
//
// Threads: any, without blocking. `done` runs on the NodeThread, or within the call. After the
// NodeThread has stopped, a `done` that waits is destroyed with this object.
// Owns: the queues and the links.  Borrows: the objects that the constructor gets.
#ifndef GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_PEERS_H_
#define GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_PEERS_H_

#include <cstdint>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "engine/broker/share/state/share_state_messages.h"
#include "engine/storage/directory/topic_partition.h"
#include "proto/wire/error_code.h"

namespace gyre {

class ClusterContacts;
class MetadataCache;
class MetadataImage;
class MetricSink;
class NodeThread;

class SharePeers {
 public:
  using OffsetDone = absl::AnyInvocable<void(ErrorCode error, int64_t offset)>;

  SharePeers(NodeThread& thread, const ClusterContacts& contacts, const MetadataCache& metadata);
  ~SharePeers();

  void Call(int32_t coordinator_id, const ShareStateRequest& request, ShareStateDone done);
  // Yields the partition's high watermark.
  void AskLatestOffset(int32_t leader_id, TopicPartition partition, OffsetDone done);

  // Precondition: the metadata cache has `image`.
  void OnMetadataPublished(const MetadataImage& image);
  void Collect(MetricSink& sink) const;
  void CheckInvariants() const;

 private:
  struct Senders;

  const std::unique_ptr<Senders> senders_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_PEERS_H_
