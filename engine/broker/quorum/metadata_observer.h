// Follows the metadata log of a quorum of controllers, as an observer without a vote (decision
// 0056). A MetadataFetcher on the NodeThread finds the active controller and fetches. The
// observer's own thread stores the records in the local copy, and publishes the committed ones. A
// slow disk therefore delays neither heartbeats nor the search for a new controller.
//
// Threads: any, without blocking, unless a method says otherwise. RunOnce blocks on the disk.
// Owns: the fetcher and the local copy.  Borrows: the objects in its options.
// Invariant: only committed records are applied, and nothing is published before StartPublishing.
#ifndef GYRE_ENGINE_BROKER_QUORUM_METADATA_OBSERVER_H_
#define GYRE_ENGINE_BROKER_QUORUM_METADATA_OBSERVER_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/publisher/metadata_publisher.h"
#include "engine/broker/quorum/log_edit.h"
#include "engine/broker/quorum/quorum_status.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/fs/file_io.h"
#include "engine/metrics/exposition.h"
#include "engine/storage/log/offset.h"

namespace gyre {

class MetadataCopy;
class MetadataFetcher;

struct MetadataObserverOptions {
  const BrokerConfig* config = nullptr;  // with its cluster id
  const Clock* clock = nullptr;
  NodeThread* nodes = nullptr;
  ClusterContacts* contacts = nullptr;
  ReplicaManager* replicas = nullptr;  // has its LogManager before Open
  MetadataPublisher* publisher = nullptr;
  FileIo* file_io = nullptr;  // the LogManager's
};

class MetadataObserver final : public ThreadBody, public MetricCollector {
 public:
  explicit MetadataObserver(const MetadataObserverOptions& options);
  // Precondition: the NodeThread, the observer's thread and the FileIo have stopped, and the
  // LogManager will not be closed later.
  ~MetadataObserver() override;

  // Opens or creates `__cluster_metadata-0` in the first data directory, and begins to fetch. A
  // damaged copy is fetched anew. Blocks on the disk; call it before all other calls.
  absl::Status Open();
  // For ThreadFactory::Start.
  EventCount& wakeup() { return wakeup_; }

  // Removes stray logs, publishes the first image, and then every change; see has_published in the
  // status. Precondition: the membership has reached kRecovering, since an old image must give no
  // role.
  void StartPublishing();
  // The broker calls these two periodically. The observer's thread does the work.
  void RetryUnmadePartitions();
  void MaintainSnapshots();
  // Writes a snapshot if one is due. Blocks. Precondition: the observer's thread has stopped.
  void Close();

  ObserverStatus status() const;
  // Names the cluster's feature levels that this broker lacks, and the remedy; else empty. Valid
  // from has_caught_up until the first image; afterwards such a level is fatal.
  std::string DescribeLackingFeatures() const;

  // Ends the process if the observer or its publisher is inconsistent. Precondition: no other
  // thread uses the observer.
  void CheckInvariants() const override;

  bool RunOnce(int64_t now_ns) override;
  int64_t NextDeadlineNs() const override;
  void Collect(MetricSink& sink) override;

 private:
  using ImagePtr = MetadataPublisher::ImagePtr;

  // Each step returns false when it had nothing to do.
  bool TryStore(int64_t now_ns);
  bool TryApply();
  bool TryPublishFirstImage();
  bool TryUpkeep();

  absl::Status CarryOut(const LogEdit& edit);
  void ListenToReplayer();
  // Takes the replayer's image, and publishes the image if the first is published.
  void TakeImage();
  void Publish(const MetadataDelta& delta, const ImagePtr& image);
  // False, after Fail, for an image with which this broker must not run.
  bool TryAccept(const MetadataImage& image, const std::vector<MetadataImage::TopicPtr>& topics);
  void FollowVoters();
  void OnCaughtUp();
  void WriteSnapshots();
  std::string LackingLevelsOf(const MetadataImage& image);
  void FailToApply(const absl::Status& error);
  void Fail(const absl::Status& error) ABSL_LOCKS_EXCLUDED(mutex_);
  void Request(std::atomic<bool>& wish);

  const MetadataObserverOptions options_;
  EventCount wakeup_;
  // Set by Open.
  std::unique_ptr<MetadataCopy> copy_;
  std::unique_ptr<MetadataFetcher> fetcher_;

  // Only wishes, which order nothing; wakeup_ orders a wish with the thread's sleep.
  std::atomic<bool> may_publish_{false};
  std::atomic<bool> wants_retry_{false};
  std::atomic<bool> wants_snapshot_{false};

  // The observer's thread uses these.
  ImagePtr image_;
  Offset high_watermark_;
  std::optional<LogEdit> refused_edit_;  // by the disk
  int64_t retry_at_ns_ = 0;
  QuorumRecords followed_quorum_;
  bool is_publishing_ = false;
  bool has_failed_ = false;
  LogEvery store_log_{/*lines=*/1};

  // The part of the status that the fetcher does not know.
  struct Progress {
    int64_t applied_offset = -1;
    int64_t applied_timestamp_ms = -1;
    bool has_caught_up = false;
    bool has_published = false;
    std::string lacking_features;
    std::string store_error;
    int64_t store_error_count = 0;
    int64_t load_error_count = 0;
    int64_t apply_error_count = 0;
    absl::Status fatal;
  };
  mutable Mutex mutex_;
  Progress progress_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_METADATA_OBSERVER_H_
