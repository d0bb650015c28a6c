// The controller of a single node. The store plans each change of the cluster as one batch of
// Kafka's KRaft records for the journal of `__cluster_metadata-0`. Once the batch is durable, the
// store hands it to the MetadataPublisher, and then tells the caller.
//
// A plan is made against the tentative image, which includes the batches that are not durable yet.
//
// Threads: any, without waiting; but Open, Register and Close block, and run on one thread.
// Owns: the journal.  Borrows: the objects in its options, which outlive the store.
// Invariant: images are published in log order, and the tentative image is never behind them.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_METADATA_STORE_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_METADATA_STORE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/random.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/journal/journal.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/publisher/metadata_publisher.h"
#include "engine/broker/quotas/mutation_gate.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file_system.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

class MetadataSnapshots;

struct MetadataStoreOptions {
  const BrokerConfig* config = nullptr;
  const Clock* clock = nullptr;
  Random* random = nullptr;  // for topic ids and incarnations; used under a lock
  MetadataCache* cache = nullptr;
  ReplicaManager* replicas = nullptr;
  ContinuationLane* lane = nullptr;
  FileSystem* file_system = nullptr;
  // Partitions get a new leader epoch: records that were acknowledged under the
  // old one may be gone.
  bool unclean_start = false;
  // Open accepts the metadata log of a broker whose controllers are other nodes.
  bool may_leave_cluster = false;
  // AddFirstScramCredentials will bring users, which replace those of kafka-storage.sh.
  bool has_initial_users = false;
  MetadataPublisher* publisher = nullptr;  // publishes to `cache` and `replicas`
};

// Kafka does not start on records with directories below the metadata.version that brought them.
bool RecordsDirectories(const MetadataImage& image);

class MetadataStore : public MetadataController {
 public:
  // The metadata log's topic id, Kafka's.
  static constexpr Uuid kTopicId{0, 1};

  explicit MetadataStore(const MetadataStoreOptions& options);
  ~MetadataStore() override;

  // Replays `log`, then writes the records of a start: LeaderChange under the next epoch, the
  // feature levels on the first start, and new leader epochs after an unclean stop or for
  // partitions without a leader. Returns when the records are durable and applied.
  absl::Status Open(LogRef log);

  // Stores `users` and returns true, unless any credential is stored: a start must not bring back a
  // deleted user or an old password. Call between Open and Register; blocks like them.
  absl::StatusOr<bool> AddFirstScramCredentials(const std::vector<ScramChange>& users);

  // Registers this process as controller and broker, and unfences the broker. Clients reach the
  // broker at `endpoints`. Returns when the records are durable.
  absl::Status Register(std::vector<BrokerEndpointImage> endpoints);

  // Fences the broker, which marks a clean stop, and returns when the record is durable. No
  // operation may be running. Later operations are refused.
  absl::Status Close();

  // The offset of this process's RegisterBroker record; -1 before Register.
  int64_t broker_epoch() const { return broker_epoch_; }

  // Whether topics can be created and deleted: the store is open, the log is online, and the disk
  // has refused no append in the last minute.
  bool AcceptsChanges() const ABSL_LOCKS_EXCLUDED(mutex_);
  bool log_is_offline() const { return journal_->log().is_offline(); }

  // Changes that a start made when it took partitions over.
  struct LeadershipChanges {
    int64_t unclean_elections = 0;  // the new leader was neither in sync nor eligible
    int64_t isr_expands = 0;
    int64_t isr_shrinks = 0;
  };
  // Valid after Open.
  const LeadershipChanges& leadership_changes() const { return leadership_changes_; }

  // Gives partitions that could not be made or deleted another chance; blocks on the disk.
  void RetryUnmadePartitions();

  // Begins to remove the delegation tokens that have expired.
  void RemoveExpiredTokens();

  // Records the directory of a partition that is moving, unless the metadata names it already.
  void RecordDirectory(const Uuid& topic_id, int32_t index) ABSL_LOCKS_EXCLUDED(mutex_);

  // Writes a snapshot if one is due, and removes old history. Blocks on the disk while changes go
  // on; one call at a time. A failure is logged, and the next call tries again.
  void MaintainSnapshots();

  MetadataPublisher& publisher() const { return publisher_; }

  // Ends the process if the store, its publisher or the published image is inconsistent.
  // Precondition: no other thread uses the store.
  void CheckInvariants() const ABSL_LOCKS_EXCLUDED(mutex_);

  // MetadataController.
  void CreateTopics(std::vector<NewTopic> topics, bool validate_only, const MutationGate& gate,
                    CreateTopicsDone done) override;
  void DeleteTopics(std::vector<TopicSelector> topics, const MutationGate& gate,
                    DeleteTopicsDone done) override;
  void CreatePartitions(std::vector<NewPartitions> topics, bool validate_only,
                        const MutationGate& gate, CreatePartitionsDone done) override;
  void AlterConfigs(std::vector<ConfigChange> changes, bool validate_only,
                    AlterConfigsDone done) override;
  void AlterQuotas(std::vector<QuotaChange> changes, bool validate_only,
                   AlterQuotasDone done) override;
  void CreateAcls(std::vector<Acl> acls, ChangeAclsDone done) override;
  void DeleteAcls(std::vector<AclFilter> filters, ChangeAclsDone done) override;
  void AlterScramCredentials(std::vector<ScramChange> changes, AlterScramDone done) override;
  void CreateToken(NewToken token, TokenDone done) override;
  void ChangeTokenExpiry(TokenExpiryChange change, TokenDone done) override;
  void UpdateFeatures(FeatureUpdates updates, bool validate_only, UpdateFeaturesDone done) override;
  void AllocateProducerId(ProducerIdDone done) override;

 private:
  // Not `committed`: the batch failed. An error in `flags` is that of MetadataPublisher::Publish.
  using Published = absl::AnyInvocable<void(bool committed, const absl::Status& flags)>;

  // Adds one batch of records (frames) to the journal. Precondition: the records are valid against
  // tentative_. A batch that frees space gets a higher priority than the caller's.
  void Enqueue(const std::vector<std::string>& records, bool is_control, Journal::Priority priority,
               Published done) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Runs `plan` on a Planner, writes the planner's records unless `validate_only`, and gives
  // the plan's results to `done`.
  template <typename Planner, typename Plan, typename Done>
  void Change(Plan plan, bool validate_only, Done done) ABSL_LOCKS_EXCLUDED(mutex_);
  // Adds the next block of producer ids to the journal if few ids are left. True if it did so.
  bool MaybeReserveProducerIds() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // False when no change is possible now. Forgets the batches that a full disk refused.
  bool PrepareForChange() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::shared_ptr<const MetadataImage> TentativeImage() const ABSL_LOCKS_EXCLUDED(mutex_);

  // Enqueues, appends and waits; start-up and shutdown only.
  absl::Status Write(const std::vector<std::string>& records, bool is_control);
  // True when the log ends inside a metadata transaction. Refuses the log of a cluster's member.
  absl::StatusOr<bool> Replay();
  // Takes the voters that kafka-storage.sh has proposed, unless the log has others. Returns the
  // proposed users.
  ScramTable AdoptFormat();
  absl::Status WriteBootstrapRecords(const ScramTable& users);
  absl::Status WriteLeaderChange();
  bool MustLeadAnew(const PartitionImage& partition) const;
  absl::Status TakeLeadership();
  absl::Status FenceOtherBrokers();
  // An earlier release stored lists with empty items, on which Kafka does not start.
  absl::Status MendConfigs();
  // Records the directory of every partition that is not where the metadata says.
  absl::Status MendDirectories();
  // None when the metadata is right about the partition's directory.
  std::optional<std::string> DirectoryRecord(const MetadataImage& image, const TopicImage& topic,
                                             int32_t index) const;

  const MetadataStoreOptions options_;
  MetadataPublisher& publisher_;
  std::shared_ptr<Journal> journal_;
  std::unique_ptr<MetadataSnapshots> snapshots_;
  QuorumRecords quorum_records_;
  int32_t epoch_ = 0;
  int64_t broker_epoch_ = -1;
  LeadershipChanges leadership_changes_;
  std::vector<Uuid> removed_topic_ids_;
  // A snapshot must cover this change, or an older Kafka replays the levels that it lowered, and
  // stops. Relaxed: the publication of the change follows the store.
  std::atomic<int64_t> feature_change_offset_{-1};

  mutable Mutex mutex_;
  std::shared_ptr<const MetadataImage> tentative_ ABSL_GUARDED_BY(mutex_);
  int64_t next_producer_id_ ABSL_GUARDED_BY(mutex_) = 0;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_METADATA_STORE_H_
