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

#include "engine/base/clock.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/quorum/metadata_observer.h"
#include "engine/broker/quorum/quorum_status.h"
#include "engine/metrics/exposition.h"

namespace gyre {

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
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_MEMBERSHIP_H_
