// Makes this broker follow the committed metadata, wherever the records were planned (decision
// 0045). The parts follow each image in this order:
//
//   replicas -> cache -> listeners (ACLs, logins, quotas, coordinators) -> certificates -> flags
//
// The replicas come first, so no client hears of a partition that the broker cannot serve yet.
//
// Threads: one at a time. Publishing blocks on the disk when partitions change.
// Borrows: config, cache and replica manager.
// Invariant: the cache holds the last published image, and the replica manager has each of that
// image's local replicas or knows why the replica is missing.
#ifndef GYRE_ENGINE_BROKER_PUBLISHER_METADATA_PUBLISHER_H_
#define GYRE_ENGINE_BROKER_PUBLISHER_METADATA_PUBLISHER_H_

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/server_flags.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_manager.h"

namespace gyre {

class MetadataPublisher {
 public:
  using ImagePtr = std::shared_ptr<const MetadataImage>;
  using Listener = std::function<void(const MetadataChanges& changes, const ImagePtr& image)>;

  MetadataPublisher(const BrokerConfig& config, MetadataCache& cache, ReplicaManager& replicas)
      : config_(config), cache_(cache), replicas_(replicas) {}

  // Listeners run in the order of these calls, when the cache holds the new image.
  void AddListener(Listener listener) { listeners_.push_back(std::move(listener)); }

  // `image` is the result of `delta`. `done` runs when every part shows the change: before the call
  // returns, or on any thread if live flags change. An error says why a flag kept its old value.
  void Publish(const MetadataDelta& delta, ImagePtr image, ServerFlags::Done done);
  // Publishes an image that comes without a delta: the first image, or a snapshot. The first image
  // changes no flag and reloads no certificate, because the server's start does both. Such an
  // image may come from controllers that have lost data, so the logs that it lacks are set aside.
  void PublishImage(ImagePtr image);
  // Precondition: `image` differs from image() only in its offset and epoch. No part is told.
  void Advance(ImagePtr image);

  // Null before the first image.
  const ImagePtr& image() const { return image_; }

  // Ends the process if the invariant is broken. Checks each image once.
  void CheckInvariants() const;

 private:
  MetadataChanges ChangesUpTo(const MetadataImage& image) const;
  void Follow(const MetadataChanges& changes, ImagePtr image, ReplicaManager::Removal removal,
              ServerFlags::Done done);
  void UpdateReplicas(const MetadataChanges& changes, const MetadataImage& image,
                      ReplicaManager::Removal removal);

  const BrokerConfig& config_;
  MetadataCache& cache_;
  ReplicaManager& replicas_;
  std::vector<Listener> listeners_;
  ImagePtr image_;
  TopicConfigDefaults topic_defaults_ = config_.topic_defaults;  // as the replica manager has them
  mutable bool is_image_checked_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PUBLISHER_METADATA_PUBLISHER_H_
