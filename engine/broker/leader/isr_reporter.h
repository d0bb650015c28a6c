// Keeps the controller's ISR of each partition that this broker leads in step with the followers:
// looks for lagging followers, and sends the changes that the partitions want as AlterPartition
// (KIP-497). One request is under way at a time, and changes gather meanwhile. The reporter is also
// the collector of the metrics about followers.
//
// Threads: the NodeThread; OnMetadataPublished and Collect any.
// Owns: the link, and references to the partitions whose changes wait.
// Borrows: the thread, which stops before the reporter ends, and the constructor's other arguments.
// Invariant: a wanted change is queued or under way, unless an answer said that the metadata will
// decide it. Each lag check queues such a change again.
#ifndef GYRE_ENGINE_BROKER_LEADER_ISR_REPORTER_H_
#define GYRE_ENGINE_BROKER_LEADER_ISR_REPORTER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/base/uuid.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/partitions/replica_state.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "proto/alter_partition.h"

namespace gyre {

struct IsrReporterOptions {
  int32_t node_id = -1;
  int64_t lag_time_max_ms = 30'000;
};

class IsrReporter final : public MetricCollector {
 public:
  // A controller writes the changes of a request as one batch of bounded size.
  static constexpr size_t kMaxChangesPerRequest = 1000;
  // The pause after a failure doubles from the first value to the second.
  static constexpr int64_t kFirstPauseMs = 50;
  static constexpr int64_t kLongestPauseMs = 1000;

  // Must precede the first ReplicaManager::Apply. The work begins when `thread` runs.
  IsrReporter(const IsrReporterOptions& options, NodeThread& thread,
              const ClusterContacts& contacts, ReplicaManager& replicas, const Clock& clock);
  ~IsrReporter();

  void OnMetadataPublished(const MetadataChanges& changes,
                           const std::shared_ptr<const MetadataImage>& image);

  void Collect(MetricSink& sink) override;

 private:
  using Key = std::pair<Uuid, int32_t>;  // of a topic and its partition
  struct Proposal {
    PartitionRef partition;
    IsrChange change;
    std::vector<int32_t> old_isr;
  };

  static Key KeyOf(const Partition& partition) {
    return {partition.topic_id(), partition.topic_partition().partition};
  }
  void Enqueue(Partition& partition) ABSL_LOCKS_EXCLUDED(mutex_);
  void ScheduleLagCheck();
  void CheckLag();

  // Sends the queued changes, or else ends the turn that Enqueue has begun.
  void Send() ABSL_LOCKS_EXCLUDED(mutex_);
  std::string Encode(int16_t version) const;
  void OnAnswer(const absl::StatusOr<Answered<proto::AlterPartitionResponse>>& answer);
  // False: the change was not stored.
  bool Decide(const Proposal& proposal, const proto::AlterPartitionResponse::Partition& answer);
  void CountStored(const Proposal& proposal);
  // Counts and logs a failure. `what` continues a sentence about the change.
  void NoteFailure(const Proposal& proposal, absl::string_view what);

  const IsrReporterOptions options_;
  NodeThread& thread_;
  const ClusterContacts& contacts_;
  ReplicaManager& replicas_;
  const Clock& clock_;
  const std::shared_ptr<NodeLink> link_;

  Mutex mutex_;
  std::map<Key, PartitionRef> queued_ ABSL_GUARDED_BY(mutex_);
  // Send is posted, or a request is under way.
  bool is_sending_ ABSL_GUARDED_BY(mutex_) = false;

  // The NodeThread's.
  std::map<Key, Proposal> under_way_;
  int64_t pause_ms_ = 0;
  bool has_skipped_check_ = false;
  LogEvery change_log_{/*lines=*/20};
  LogEvery failure_log_;

  // The publisher's: the epochs of the brokers that may join an ISR, by id.
  std::map<int32_t, int64_t> eligible_brokers_;

  // The counters publish nothing.
  std::atomic<int64_t> shrink_count_{0};
  std::atomic<int64_t> expand_count_{0};
  std::atomic<int64_t> failure_count_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_LEADER_ISR_REPORTER_H_
