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

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/publisher/metadata_publisher.h"
#include "engine/broker/quorum/quorum_status.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/fs/file_io.h"
#include "engine/metrics/exposition.h"

namespace gyre {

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
  // damaged copy is fetched anew. Blocks on the disk; call it before the observer's thread starts.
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
  // Names the cluster's feature levels that this broker lacks, and the remedy; else empty.
  std::string DescribeLackingFeatures() const;

  // Ends the process if the observer or its publisher is inconsistent. Precondition: no other
  // thread uses the observer.
  void CheckInvariants() const;

  bool RunOnce(int64_t now_ns) override;
  int64_t NextDeadlineNs() const override;
  void Collect(MetricSink& sink) override;

 private:
  EventCount wakeup_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_METADATA_OBSERVER_H_
