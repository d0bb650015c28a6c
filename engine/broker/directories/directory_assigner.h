// Tells the controller where this broker's replicas lie, and which of them are offline, so that a
// failed disk or log costs the broker exactly the affected leaderships (directory_rules.h).
//
// The assigner compares the image with the logs and sends the differences, until the image shows
// them. It keeps no list of assignments, so a lost request or a new controller needs no special
// care.
//
// Threads: any, without blocking. The work runs on the NodeThread, and touches no disk.
// Borrows: the objects in its options.
#ifndef GYRE_ENGINE_BROKER_DIRECTORIES_DIRECTORY_ASSIGNER_H_
#define GYRE_ENGINE_BROKER_DIRECTORIES_DIRECTORY_ASSIGNER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/base/uuid.h"
#include "engine/broker/directories/directory_rules.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/metrics/exposition.h"

namespace gyre {

struct DirectoryAssignerOptions {
  int32_t node_id = -1;
  const Clock* clock = nullptr;
  NodeThread* nodes = nullptr;
  const ClusterContacts* contacts = nullptr;
  const ReplicaManager* replicas = nullptr;  // has its LogManager by the first image
  // Runs on the NodeThread with the ids of all failed directories, whenever another one has failed.
  std::function<void(std::vector<Uuid>)> on_directories_failed;
};

class DirectoryAssigner final : public MetricCollector {
 public:
  // The controller refuses a request with more.
  static constexpr size_t kMaxAssignmentsPerRequest = 2250;
  static constexpr int64_t kCheckIntervalMs = 1000;

  explicit DirectoryAssigner(DirectoryAssignerOptions options);

  // The first image starts the work. Precondition: the replicas follow the image already.
  void OnMetadataPublished(const MetadataChanges& changes,
                           const std::shared_ptr<const MetadataImage>& image);
  // Compares the topic's replicas with the metadata again, after a change of NextDirectoryOf.
  void OnDirectoryChanged(const Uuid& topic_id);

  // True once the metadata has been right about every replica. A broker should be unfenced only
  // then, because the controller elects no replica that it takes for offline.
  bool has_assigned_all() const { return has_assigned_all_.load(std::memory_order_relaxed); }

  void Collect(MetricSink& sink) override;

 private:
  // Partition numbers by directory id and topic id.
  using Assignments = std::map<Uuid, std::map<Uuid, std::vector<int32_t>>>;

  void Follow(std::shared_ptr<const MetadataImage> image, const std::vector<Uuid>& topic_ids);
  void Check();
  void CheckDirectories();
  // Null unless the image has the registration under which this broker runs.
  const BrokerImage* FindRegistration() const;
  // Null when the replica is being deleted.
  std::optional<ReplicaPlace> PlaceOf(const TopicImage& topic, int32_t index) const;
  // Also forgets the topics that need no assignment.
  Assignments FindDifferences(const BrokerImage& broker);
  void MaybeSend();
  void Send(const Assignments& assignments, int64_t broker_epoch);
  void Report(const absl::Status& failure);

  const DirectoryAssignerOptions options_;
  const std::shared_ptr<NodeLink> link_;
  LogEvery failure_log_{1};
  LogEvery lost_log_{1};
  // These atomics are only values; they order nothing.
  std::atomic<bool> has_assigned_all_{false};
  std::atomic<int64_t> queued_count_{0};
  std::atomic<int64_t> failure_count_{0};

  // The NodeThread's own.
  std::shared_ptr<const MetadataImage> image_;
  std::set<Uuid> topics_to_compare_;
  std::set<Uuid> offline_topics_;  // with an offline or unmade log at the last check
  // All topics are compared again when the registration differs from this one.
  int64_t compared_epoch_ = -1;
  std::vector<Uuid> compared_directories_;
  std::set<Uuid> known_directories_;
  size_t failed_directory_count_ = 0;
  bool is_resting_ = false;  // A request is under way, or the pause after it has not ended.
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_DIRECTORIES_DIRECTORY_ASSIGNER_H_
