// A broker without threads and sockets: data directory, logs, metadata, partitions, groups,
// transactions, purgatories and the request handler over them. BrokerAssembly supplies the threads
// and the network. A test supplies its own disk, clock and lane.
//
// Threads: Open, Register and Close one controlling thread; the request handler
// any. Before Close no handler runs any more; the log-io thread still does.
// Owns: all of these parts.  Borrows: the objects in BrokerOptions, which outlive the broker.
#ifndef GYRE_ENGINE_BROKER_BROKER_H_
#define GYRE_ENGINE_BROKER_BROKER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/base/random.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/broker_memory.h"
#include "engine/broker/broker_options.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/metadata_store.h"
#include "engine/broker/fetch_sessions/fetch_session_cache.h"
#include "engine/broker/handlers/apis.h"
#include "engine/broker/handlers/records/produce_order.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metrics/broker_collector.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/publisher/metadata_publisher.h"
#include "engine/broker/quotas/client_quotas.h"
#include "engine/broker/security/acl/acl_settings.h"
#include "engine/broker/sources/metadata_source.h"
#include "engine/concurrent/continuation.h"
#include "engine/fs/file_io.h"
#include "engine/fs/file_system.h"
#include "engine/network/request/request_handler.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "engine/record/codec_memory.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/directory/directory_set.h"
#include "engine/storage/log/flusher.h"
#include "engine/storage/log_manager.h"
#include "engine/timer/timer.h"

namespace gyre {

class BrokerShareChannel;
class ClusterMember;
class DeadLetterSender;
class GroupCoordinator;
class LogCleaner;
class MetricCollector;
class MetricRegistry;
class ReplicaMover;
class ShareCoordinator;
class ShareLeader;
class SharePeers;
class TransactionChannel;
class TransactionCoordinator;

// The options for DirectorySet::Open; the caller sets the ids of new directories.
DirectorySetOptions DirectorySetOptionsOf(const BrokerOptions& options);

class Broker {
 public:
  // Locks and recovers the data directory. A single node also replays the metadata log and opens
  // every partition. Errors are one line that says what to do. Blocks; the log-io thread runs
  // already.
  static absl::StatusOr<std::unique_ptr<Broker>> Open(const BrokerOptions& options);
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;
  ~Broker();

  RequestHandler& request_handler() { return request_handler_; }
  WritePath* write_path() const { return options_.write_path; }

  // Announces where clients find this broker; a single node blocks until that is durable. Then
  // handlers begin to load the groups and the transactions.
  absl::Status Register(std::vector<BrokerEndpointImage> endpoints);
  // Logs why the ACLs may not do what the operator expects. Precondition: an image is published.
  void WarnAboutAcls(const std::vector<BrokerEndpointImage>& endpoints) const;

  // See ReplicaManager::CompleteDelayedFetches.
  void CompleteDelayedFetches() { replicas_.CompleteDelayedFetches(); }
  // For a drain: has handlers answer the waiting JoinGroups and SyncGroups with NOT_COORDINATOR.
  void DismissWaitingMembers();
  // See TransactionCoordinator::WriteCompletions.
  void WriteCompletedTransactions();
  // See BrokerShareChannel::EndRetries.
  void EndShareRetries();

  // The server calls these periodically, on a thread that may block.
  void WriteCheckpoints();     // also forgets expired producers and snapshots the metadata
  void WriteHighWatermarks();  // in a cluster
  void CheckDisks() { logs_->CheckDisks(); }
  void MaintainWals() { logs_->MaintainWals(); }
  void RetryUnmadePartitions();
  void CheckDelayedFetches() { replicas_.CheckDelayedFetches(); }
  // Starts the periodic sync of FlushMode::kInterval; does not block.
  void RequestFlushAll() { logs_->RequestFlushAll(); }

  // Refuses every waiting request or closes its connection. Precondition: no handler runs.
  void DropDelayed();

  // A clean stop: drops waiting requests, records the stop in the metadata log, syncs
  // every log, leaves the clean-stop marker.
  absl::Status Close();

  // Names the broken parts of the data, or a lost controller, in one line. Any thread, from Open to
  // Close.
  absl::Status Health() const;

  // Ends the process if a state machine of the broker is inconsistent. Precondition: no other
  // thread of the broker runs, as between two steps of a simulation.
  void CheckInvariants() const;

  // Registers the counters and gauges; the destructor removes those that read the broker.
  // Precondition: no request has come yet.
  void AddMetrics(MetricRegistry& metrics);

  const BrokerConfig& config() const { return config_; }
  const BrokerServices& services() const { return services_; }
  MetadataCache& metadata() { return metadata_; }
  // Precondition: the broker is a single node.
  MetadataStore& metadata_store() { return *metadata_store_; }
  // Null on a single node.
  ClusterMember* member() { return member_; }
  ReplicaManager& replicas() { return replicas_; }
  LogManager& logs() { return *logs_; }
  // The server runs its steps between Register and Close.
  LogCleaner& cleaner() { return *cleaner_; }
  // The same.
  ReplicaMover& mover() { return *mover_; }
  // The directory of the metadata log.
  const DataDirectory& directory() const { return *directories_.online.front(); }

 private:
  Broker(const BrokerOptions& options, DirectorySet directories);

  void MakeSource();
  void MakeShareChannel();
  void MakeCoordinators();
  absl::Status MakeAuthorizer();
  absl::Status MakeAuthenticator();
  absl::Status OpenLogs();
  absl::Status OpenSource();
  std::unique_ptr<LogCleaner> MakeCleaner();
  std::unique_ptr<ReplicaMover> MakeMover();
  std::vector<MetricCollector*> Collectors();

  const BrokerOptions options_;
  BrokerConfig config_;
  Random random_;
  DirectorySet directories_;
  // These two outlive every part that holds a request, since a dropped request may still answer.
  BrokerMetrics counts_;
  ItemMemory item_memory_;
  CodecMemory codec_memory_;
  ClientQuotas quotas_;
  AclSettings acl_settings_;
  std::unique_ptr<Authorizer> authorizer_;        // null: everything is allowed
  std::unique_ptr<Authenticator> authenticator_;  // null: no listener has SASL
  ProduceOrder produce_order_;                    // outlives the requests in the purgatories
  DelayedOperationPurgatory produce_purgatory_;
  DelayedOperationPurgatory fetch_purgatory_;
  FetchSessionCache fetch_sessions_;
  MetadataCache metadata_;
  ReplicaManager replicas_;
  MetadataPublisher publisher_{config_, metadata_, replicas_};
  std::unique_ptr<MetadataSource> source_;
  // One of these two points into the source, and the other is null.
  MetadataStore* metadata_store_ = nullptr;
  ClusterMember* member_ = nullptr;
  std::unique_ptr<LogManager> logs_;
  BrokerServices services_;
  std::unique_ptr<ApiRequestHandler> own_request_handler_;  // null if the options name a handler
  ApiRequestHandler& request_handler_;
  std::unique_ptr<SharePeers> share_peers_;  // null on a single node
  std::unique_ptr<BrokerShareChannel> share_channel_;
  std::unique_ptr<GroupCoordinator> groups_;
  std::unique_ptr<ShareCoordinator> share_coordinator_;
  std::unique_ptr<TransactionChannel> transaction_channel_;
  std::unique_ptr<TransactionCoordinator> transactions_;
  std::unique_ptr<DeadLetterSender> dead_letters_;
  std::unique_ptr<ShareLeader> share_leader_;
  std::unique_ptr<LogCleaner> cleaner_;
  std::unique_ptr<ReplicaMover> mover_;
  std::unique_ptr<BrokerCollector> collector_;
  MetricRegistry* metrics_ = nullptr;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_BROKER_H_
