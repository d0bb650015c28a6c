// Keeps this broker registered with the active controller: carries out the registrations and
// heartbeats that MembershipState asks for. A start goes through these steps:
//
//   Register -> kRecovering -> MetadataObserver::StartPublishing -> SetReady -> is_unfenced
//
// Threads: any, without blocking. The work runs on the NodeThread, on a link of its own.
// Borrows: the objects in its options.
#ifndef GYRE_ENGINE_BROKER_QUORUM_MEMBERSHIP_H_
#define GYRE_ENGINE_BROKER_QUORUM_MEMBERSHIP_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/quorum/metadata_observer.h"
#include "engine/broker/quorum/quorum_status.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"

namespace gyre {

class MembershipState;

struct MembershipOptions {
  const BrokerConfig* config = nullptr;  // with its cluster id
  const Clock* clock = nullptr;
  NodeThread* nodes = nullptr;
  ClusterContacts* contacts = nullptr;
  const MetadataObserver* observer = nullptr;
};

struct BrokerRegistration {
  struct Directory {
    Uuid id;
    std::string path;  // as the config cordoned.log.dirs names the directory
  };

  Uuid incarnation_id;  // random, and new for each process
  std::vector<BrokerEndpointImage> endpoints;
  std::vector<Directory> directories;  // those that are online
  // The epoch in the clean-stop markers of all directories. -1 tells the controller that this
  // broker may have lost records.
  int64_t previous_broker_epoch = -1;
};

class Membership final : public MetricCollector {
 public:
  explicit Membership(const MembershipOptions& options);
  // Precondition: the NodeThread has stopped.
  ~Membership();

  // Once. Registers when the observer has caught up. The membership fails if the controller refuses
  // the broker for good, or is not reached within initial_registration_timeout_ms.
  void Register(BrokerRegistration registration);
  // The first image is published, so the controller may unfence the broker.
  void SetReady();
  // Repeated ids do no harm. The membership fails unless the controller hears of a directory within
  // log_dir_failure_timeout_ms.
  void OnDirectoriesFailed(std::vector<Uuid> directory_ids);
  // Valid in every phase. The phase becomes kStopped when the controller has moved this broker's
  // leaderships, or at once without a registration or without controlled_shutdown_enable. The
  // caller bounds the wait, since the controller may be gone.
  void BeginControlledShutdown();

  void OnMetadataPublished(const MetadataChanges& changes,
                           const std::shared_ptr<const MetadataImage>& image);

  MembershipStatus status() const;

  // Precondition: the NodeThread does not run at the same time.
  void CheckInvariants() const;

  void Collect(MetricSink& sink) override;

 private:
  // Runs `event(now_ms)` and then Step on the NodeThread.
  template <typename Event>
  void Post(Event event);
  void Follow(const MetadataImage& image, int64_t now_ms);
  // Sends the call that is due, shows the state to other threads, and sets the timer.
  void Step();
  // `make` is `Request(int16_t version)`, and `take` is `void(const Request::Response&, now_ms)`.
  template <typename Request, typename Make, typename Take>
  void Send(Make make, Take take);
  void SendRegistration();
  void SendHeartbeat();
  void Report(const ObserverStatus& observer, int64_t now_ms) ABSL_LOCKS_EXCLUDED(mutex_);
  void LogPhase(MembershipPhase before, const MembershipStatus& status) const;

  const MembershipOptions options_;
  const std::shared_ptr<NodeLink> link_;

  // The NodeThread uses these.
  const std::unique_ptr<MembershipState> state_;
  BrokerRegistration registration_;
  bool is_call_sent_ = false;
  bool has_link_failed_ = false;  // in the last call; the link logs that itself
  int64_t published_offset_ = -1;
  int64_t unfenced_epoch_ = -1;  // under which the published image has this broker unfenced
  int64_t wake_at_ms_ = INT64_MAX;
  int64_t log_wait_at_ms_ = INT64_MAX;
  std::string logged_error_;
  LogEvery error_log_;

  mutable Mutex mutex_;
  MembershipStatus status_ ABSL_GUARDED_BY(mutex_);
  int64_t failed_registration_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t failed_heartbeat_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_MEMBERSHIP_H_
