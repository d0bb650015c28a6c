// The blocking part of the store: replay, the records of a start, snapshots, and a clean stop.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/controller/feature_planner.h"
#include "engine/broker/controller/metadata_snapshots.h"
#include "engine/broker/controller/metadata_store.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/controller/retention_upgrade.h"
#include "engine/broker/controller/scram_planner.h"
#include "engine/broker/controller/topic_planner.h"
#include "engine/broker/journal/journal_reader.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/metadata/metadata_replayer.h"
#include "engine/fs/file_error.h"
#include "engine/storage/log_manager.h"
#include "glog/logging.h"
#include "proto/abort_transaction_record.h"
#include "proto/begin_transaction_record.h"
#include "proto/broker_registration_change_record.h"
#include "proto/end_transaction_record.h"
#include "proto/leader_change_message.h"
#include "proto/partition_change_record.h"
#include "proto/register_broker_record.h"
#include "proto/register_controller_record.h"

namespace gyre {

namespace {

constexpr int16_t kLeaderChangeVersion = 0;
constexpr int16_t kRegisterBrokerVersion = 1;  // of 3.3-IV3, the lowest metadata.version
constexpr int16_t kRegisterBrokerWithDirectoriesVersion = 3;
constexpr int16_t kPartitionChangeVersion = 0;
constexpr int16_t kPartitionChangeWithDirectoriesVersion = 1;
constexpr int16_t kPartitionChangeWithElrVersion = 2;
constexpr int16_t kPlaintext = 0;

absl::Status Refused(const PartitionLog& log) {
  constexpr int64_t kRecentMs = 60'000;
  const absl::Status refusal = log.RecentRefusal(kRecentMs);
  return absl::UnavailableError(absl::StrCat(
      "the metadata log is not writable",
      IsOutOfSpace(refusal)
          ? absl::StrCat(" (", refusal.message(),
                         "), and no ballast is left; free a megabyte of its file system")
          : "; see earlier errors"));
}

// A start never raises a level, because the operator may want to return to the program that had the
// directory before (decision 0053).
void AdviseFeatureUpgrades(const MetadataImage& image) {
  const std::string arguments = MissingFeatureUpgrades(image);
  const auto served = [&image](absl::string_view feature) {
    return image.FeatureLevel(feature) == 0 ? "refused" : "served";
  };
  LOG_IF(INFO, !arguments.empty())
      << "the data directory keeps its feature levels: transactions work in version "
      << (image.FeatureLevel(kTransactionVersionFeature) < 2 ? 1 : 2)
      << ", consumers with group.protocol=consumer are " << served(kGroupVersionFeature)
      << ", share groups are " << served(kShareVersionFeature) << ", and streams groups are "
      << served(kStreamsVersionFeature)
      << "; to raise the levels, run kafka-features.sh --bootstrap-server HOST:PORT " << arguments;
}

bool HasOtherControllers(const MetadataImage& image, int32_t node_id) {
  constexpr int16_t kType = proto::RegisterControllerRecord::kRecordType;
  const KeptRecords::Table& table = image.kept_records().table();
  for (auto it = table.lower_bound({kType, ""}); it != table.end(); ++it) {
    if (it->first.first != kType) break;
    if (it->first.second != absl::StrCat(node_id)) return true;
  }
  return false;
}

// A metadata log from a backup is older than the partitions of the other disks. Those would take a
// new producer's batches for retries of the earlier producer with that id, and drop them.
int64_t FirstUnusedProducerId(const LogManager& logs, int64_t recorded_id) {
  // A client may invent any id, which must not use up the rest.
  constexpr int64_t kMaxSkippedCount = int64_t{1} << 32;
  int64_t first_id = recorded_id;
  for (const LogRef& log : logs.All()) {
    log->VisitProducers([&](const ProducerMap& producers) {
      for (const auto& [id, producer] : producers) {
        if (id >= first_id && id < INT64_MAX && id - recorded_id < kMaxSkippedCount)
          first_id = id + 1;
      }
    });
  }
  LOG_IF(INFO, first_id > recorded_id)
      << "partitions know producer ids that the metadata log has not given out; new ids begin at "
      << first_id;
  return first_id;
}

void WarnOfOldMetadata(const MetadataImage& image, size_t directory_count) {
  constexpr int16_t kLevelOfKafka34 = 8;
  LOG_IF(WARNING, image.FeatureLevel(kMetadataVersionFeature) <= kLevelOfKafka34)
      << "Kafka before 3.4.1 cannot read the offsets that groups commit to gyred; do not give the "
         "data directory back to such a release";
  LOG_IF(WARNING, directory_count > 1 && !RecordsDirectories(image))
      << "metadata.version " << image.FeatureLevel(kMetadataVersionFeature)
      << " records no partition's directory, so the partitions of a directory that is left out of "
         "--log_dirs would begin anew; raise the level to 17 or more with kafka-features.sh, and "
         "restart";
}

}  // namespace

bool RecordsDirectories(const MetadataImage& image) {
  return image.FeatureLevel(kMetadataVersionFeature) >= kMetadataVersionWithDirectories;
}

absl::Status MetadataStore::Write(const std::vector<std::string>& records, bool is_control) {
  bool is_committed = false;
  {
    MutexLock lock(mutex_);
    if (!PrepareForChange()) return Refused(journal_->log());
    Enqueue(records, is_control, Journal::Priority::kEssential,
            [&is_committed](bool committed, const absl::Status&) { is_committed = committed; });
  }
  journal_->AwaitAll();
  return is_committed ? absl::OkStatus() : Refused(journal_->log());
}

absl::StatusOr<bool> MetadataStore::Replay() {
  MetadataReplayer replayer;
  GYRE_ASSIGN_OR_RETURN(const Offset start, snapshots_->Load(replayer));
  for (JournalReader reader(journal_->log(), start); !reader.done();) {
    GYRE_ASSIGN_OR_RETURN(const absl::string_view batches, reader.NextSlice());
    // Nothing compacts the metadata log, so a gap at its end is a loss.
    if (batches.empty()) return absl::DataLossError("its last records are missing");
    GYRE_RETURN_IF_ERROR(replayer.Apply(batches));
  }
  const bool in_transaction = replayer.in_transaction();
  quorum_records_ = replayer.quorum_records();
  std::shared_ptr<const MetadataImage> image = replayer.Finish();
  const int32_t node_id = options_.config->node_id;
  const auto election = DecodeControlValue<proto::LeaderChangeMessage>(replayer.leader_change());
  const auto leader_id = election ? std::optional(election->leader_id) : std::nullopt;
  if (!options_.may_leave_cluster && HasOtherControllers(*image, node_id) &&
      !WasOwnController(node_id, leader_id, *image)) {
    return absl::FailedPreconditionError(absl::StrCat(
        journal_->log().path(),
        " belongs to a broker of a cluster; name the controllers in "
        "--controller_quorum_bootstrap_servers, or take the broker out of its cluster for good "
        "with --process_roles=broker,controller"));
  }
  removed_topic_ids_ = replayer.removed_topic_ids();
  epoch_ = std::max(replayer.last_epoch(), journal_->log().latest_leader_epoch());
  // The recorded id follows the last block, of which the process before may have given out any id.
  const int64_t first_id =
      FirstUnusedProducerId(options_.replicas->logs(), image->next_producer_id());
  MutexLock lock(mutex_);
  next_producer_id_ = first_id;
  tentative_ = std::move(image);
  return in_transaction;
}

absl::Status MetadataStore::WriteLeaderChange() {
  proto::LeaderChangeMessage message;
  message.leader_id = options_.config->node_id;
  message.voters.push_back({.voter_id = options_.config->node_id});
  message.granting_voters.push_back({.voter_id = options_.config->node_id});
  return Write({EncodeControlValue(message, kLeaderChangeVersion)}, true);
}

ScramTable MetadataStore::AdoptFormat() {
  MetadataReplayer format;
  if (const absl::Status loaded = snapshots_->LoadBootstrap(format); !loaded.ok()) {
    LOG(WARNING) << loaded.message() << "; doing without the users and voters of Kafka's format";
    return {};
  }
  // Kafka needs the voters in a snapshot once the first files of the log are gone.
  if (quorum_records_.empty()) quorum_records_ = format.quorum_records();
  return options_.has_initial_users ? ScramTable() : format.Finish()->scram_credentials();
}

absl::Status MetadataStore::WriteBootstrapRecords(const ScramTable& users) {
  std::vector<std::string> records;
  proto::BeginTransactionRecord begin;
  begin.name = "Bootstrap records";
  records.push_back(EncodeMetadataRecord(begin, 0));
  for (const SupportedFeature& feature : kSupportedFeatures) {
    if (feature.initial_level == 0) continue;
    records.push_back(EncodeFeatureLevelRecord(feature.name, feature.initial_level));
  }
  for (const auto& [user, credential] : users)
    records.push_back(EncodeScramRecord(user, credential));
  records.push_back(EncodeMetadataRecord(proto::EndTransactionRecord(), 0));
  return Write(records, false);
}

// Kafka leaves its partitions without a leader when it stops, and a former cluster's leaders are
// gone. This broker takes over a partition unless another replica may hold more records. After an
// unclean stop or a restore, every such partition gets a new leader epoch.
bool MetadataStore::MustLeadAnew(const PartitionImage& partition) const {
  const int32_t node_id = options_.config->node_id;
  const bool is_only_replica =
      partition.replicas.size() == 1 && partition.replicas.front() == node_id;
  if (!is_only_replica && !absl::c_linear_search(partition.isr, node_id)) return false;
  return options_.unclean_start || options_.replicas->logs().has_lost_records() ||
         partition.leader != node_id;
}

absl::Status MetadataStore::TakeLeadership() {
  std::shared_ptr<const MetadataImage> image = TentativeImage();
  std::vector<std::string> records;
  int64_t unserved_count = 0;
  for (const MetadataImage::TopicPtr& topic : image->Topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& partition = topic->partitions[i];
      if (!MustLeadAnew(partition)) {
        unserved_count +=
            !partition.replicas.empty() && partition.leader != options_.config->node_id;
        continue;
      }
      proto::PartitionChangeRecord change;
      change.partition_id = static_cast<int32_t>(i);
      change.topic_id = topic->id;
      change.leader = options_.config->node_id;
      if (!absl::c_linear_search(partition.isr, change.leader)) {
        change.isr = {change.leader};
        ++leadership_changes_.isr_expands;
        if (!partition.isr.empty()) ++leadership_changes_.isr_shrinks;
        if (!absl::c_linear_search(partition.eligible_leader_replicas, change.leader)) {
          ++leadership_changes_.unclean_elections;
        }
      }
      // The new leader is in sync, so it must leave the lists of eligible replicas.
      const bool has_elr =
          !partition.eligible_leader_replicas.empty() || !partition.last_known_elr.empty();
      if (has_elr) {
        change.eligible_leader_replicas.emplace();
        change.last_known_elr.emplace();
      }
      records.push_back(EncodeMetadataRecord(
          change, has_elr ? kPartitionChangeWithElrVersion : kPartitionChangeVersion));
      if (records.size() < PlannedBatch::kMaxRecords) continue;
      GYRE_RETURN_IF_ERROR(Write(std::exchange(records, {}), false));
    }
  }
  LOG_IF(WARNING, unserved_count > 0)
      << unserved_count << " partitions are not served, because only other brokers of a cluster "
      << "have all their records; reassign them to this broker with Kafka before the move";
  return records.empty() ? absl::OkStatus() : Write(records, false);
}

// No other broker can reach this controller, so clients must not be sent to one.
absl::Status MetadataStore::FenceOtherBrokers() {
  const std::shared_ptr<const MetadataImage> image = TentativeImage();
  std::vector<std::string> records;
  for (const auto& [id, broker] : image->brokers()) {
    if (id == options_.config->node_id || broker.fenced) continue;
    proto::BrokerRegistrationChangeRecord fence;
    fence.broker_id = id;
    fence.broker_epoch = broker.epoch;
    fence.fenced = 1;
    records.push_back(EncodeMetadataRecord(fence, 0));
  }
  return records.empty() ? absl::OkStatus() : Write(records, false);
}

absl::Status MetadataStore::MendConfigs() {
  std::shared_ptr<const MetadataImage> image = TentativeImage();
  std::vector<std::string> records;
  for (const MetadataImage::TopicPtr& topic : image->Topics()) {
    for (const auto& [name, value] : topic->configs) {
      if (ValidateTopicConfig(name, value).ok()) continue;
      if (!ValidateStoredTopicConfig(name, value).ok()) continue;
      const std::string mended = absl::StrJoin(SplitConfigList(value), ",");
      records.push_back(
          EncodeConfigRecord({ConfigResourceType::kTopic, topic->name}, name, mended));
      if (records.size() < PlannedBatch::kMaxRecords) continue;
      GYRE_RETURN_IF_ERROR(Write(std::exchange(records, {}), false));
    }
  }
  for (std::string& record : PlanRetentionUpgrade(*image, *options_.config)) {
    records.push_back(std::move(record));
    if (records.size() < PlannedBatch::kMaxRecords) continue;
    GYRE_RETURN_IF_ERROR(Write(std::exchange(records, {}), false));
  }
  return records.empty() ? absl::OkStatus() : Write(records, false);
}

std::optional<std::string> MetadataStore::DirectoryRecord(const MetadataImage& image,
                                                          const TopicImage& topic,
                                                          int32_t index) const {
  // An id that an earlier release recorded decides between two copies, so it must stay right.
  const bool has_ids = !topic.partitions[static_cast<size_t>(index)].directories.empty();
  if (!has_ids && !RecordsDirectories(image)) return std::nullopt;
  proto::PartitionChangeRecord change;
  change.partition_id = index;
  change.topic_id = topic.id;
  change.directories = options_.replicas->CorrectedDirectories(topic, index);
  if (!change.directories.has_value()) return std::nullopt;
  return EncodeMetadataRecord(change, kPartitionChangeWithDirectoriesVersion);
}

absl::Status MetadataStore::MendDirectories() {
  const std::shared_ptr<const MetadataImage> image = TentativeImage();
  std::vector<std::string> records;
  for (const MetadataImage::TopicPtr& topic : image->Topics()) {
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      std::optional<std::string> record = DirectoryRecord(*image, *topic, index);
      if (record.has_value()) records.push_back(*std::move(record));
      if (records.size() < PlannedBatch::kMaxRecords) continue;
      GYRE_RETURN_IF_ERROR(Write(std::exchange(records, {}), false));
    }
  }
  return records.empty() ? absl::OkStatus() : Write(records, false);
}

absl::Status MetadataStore::Open(LogRef log) {
  const int32_t node_id = options_.config->node_id;
  journal_ = std::make_shared<Journal>(MakeRef<Partition>(kTopicId, std::move(log), node_id),
                                       *options_.lane);
  if (journal_->log().is_offline())
    return Annotate(journal_->log().offline_reason(), "metadata log");
  snapshots_ = std::make_unique<MetadataSnapshots>(
      options_.config->metadata_log, *options_.file_system, *options_.clock, journal_->log());
  GYRE_ASSIGN_OR_RETURN(const bool in_transaction, Replay(), "metadata log");
  const std::shared_ptr<const MetadataImage> image = TentativeImage();
  options_.replicas->RemoveStrayLogs(*image, removed_topic_ids_);
  ++epoch_;
  GYRE_RETURN_IF_ERROR(journal_->partition().Assign(ReplicaAssignment::Alone(node_id, epoch_)),
                       "metadata log");
  GYRE_RETURN_IF_ERROR(WriteLeaderChange());
  if (in_transaction) {
    // The next replay would otherwise take all later records for a part of that transaction.
    GYRE_RETURN_IF_ERROR(Write({EncodeMetadataRecord(proto::AbortTransactionRecord(), 0)}, false));
  }
  const ScramTable formatted_users = AdoptFormat();
  if (image->features().empty()) GYRE_RETURN_IF_ERROR(WriteBootstrapRecords(formatted_users));
  AdviseFeatureUpgrades(*TentativeImage());
  WarnOfOldMetadata(*TentativeImage(), options_.replicas->logs().directories().size());
  GYRE_RETURN_IF_ERROR(TakeLeadership());
  GYRE_RETURN_IF_ERROR(FenceOtherBrokers());
  GYRE_RETURN_IF_ERROR(MendConfigs());
  publisher_.PublishImage(TentativeImage());
  return MendDirectories();
}

absl::StatusOr<bool> MetadataStore::AddFirstScramCredentials(
    const std::vector<ScramChange>& users) {
  const std::shared_ptr<const MetadataImage> image = TentativeImage();
  if (users.empty() || !image->scram_credentials().empty()) return false;
  ScramPlanner planner(image->scram_credentials());
  for (const ScramChange& user : users) {
    const ScramChangeResult result = planner.Alter(user);
    if (result.error == ErrorCode::kNone) continue;
    return absl::InvalidArgumentError("user " + result.name + ": " + result.message);
  }
  GYRE_RETURN_IF_ERROR(Write(planner.records(), false));
  return true;
}

absl::Status MetadataStore::Register(std::vector<BrokerEndpointImage> endpoints) {
  const int32_t node_id = options_.config->node_id;
  proto::RegisterControllerRecord controller;
  proto::RegisterBrokerRecord broker;
  {
    MutexLock lock(mutex_);
    controller.incarnation_id = RandomUuid(*options_.random);
    broker.incarnation_id = RandomUuid(*options_.random);
  }
  controller.controller_id = node_id;
  broker.broker_id = node_id;
  broker.rack.reset();
  const std::shared_ptr<const MetadataImage> image = TentativeImage();
  int16_t version = kRegisterBrokerVersion;
  if (RecordsDirectories(*image)) {
    version = kRegisterBrokerWithDirectoriesVersion;
    for (const DataDirectory* directory : options_.replicas->logs().directories()) {
      broker.log_dirs.push_back(directory->directory_id());
    }
  }
  // The controller is reached through the broker, so its listener is the first.
  if (!endpoints.empty()) {
    controller.end_points.push_back({.name = "CONTROLLER",
                                     .host = endpoints.front().host,
                                     .port = endpoints.front().port,
                                     .security_protocol = kPlaintext});
  }
  for (const BrokerEndpointImage& endpoint : endpoints) {
    broker.end_points.push_back({.name = endpoint.name,
                                 .host = endpoint.host,
                                 .port = endpoint.port,
                                 .security_protocol = endpoint.security_protocol});
  }
  for (const SupportedFeature& feature : kSupportedFeatures) {
    controller.features.push_back({.name = feature.name,
                                   .min_supported_version = feature.min_level,
                                   .max_supported_version = feature.max_level});
    broker.features.push_back({.name = feature.name,
                               .min_supported_version = feature.min_level,
                               .max_supported_version = feature.max_level});
  }
  broker.features.push_back(
      {.name = kRetentionFeature, .min_supported_version = 0, .max_supported_version = 1});
  // Kafka does not start on a record that the metadata.version cannot hold.
  if (image->FeatureLevel(kMetadataVersionFeature) >= kMetadataVersionWithControllers) {
    GYRE_RETURN_IF_ERROR(Write({EncodeMetadataRecord(controller, 0)}, false));
  }
  {
    MutexLock lock(mutex_);
    if (!PrepareForChange()) return Refused(journal_->log());
    // The broker's epoch is the offset of the record that registers it.
    broker_epoch_ = journal_->next_offset().value();
    broker.broker_epoch = broker_epoch_;
    Enqueue({EncodeMetadataRecord(broker, version)}, false, Journal::Priority::kEssential,
            [](bool, const absl::Status&) {});
  }
  proto::BrokerRegistrationChangeRecord unfence;
  unfence.broker_id = node_id;
  unfence.broker_epoch = broker_epoch_;
  unfence.fenced = -1;
  GYRE_RETURN_IF_ERROR(Write({EncodeMetadataRecord(unfence, 0)}, false));
  // The start has taken all the space that it needs.
  options_.replicas->logs().RefillBallasts();
  return absl::OkStatus();
}

void MetadataStore::MaintainSnapshots() {
  if (log_is_offline()) return;
  const std::shared_ptr<const MetadataImage> image = options_.cache->Current();
  const Offset wanted_offset(feature_change_offset_.load(std::memory_order_relaxed));
  absl::Status status = snapshots_->MaybeWrite(*image, quorum_records_, wanted_offset);
  status.Update(snapshots_->RemoveOldHistory());
  if (!status.ok())
    LOG(WARNING) << "metadata snapshots: " << status.message() << "; the broker will try again";
}

absl::Status MetadataStore::Close() {
  MaintainSnapshots();
  absl::Status written;
  if (broker_epoch_ >= 0) {
    proto::BrokerRegistrationChangeRecord fence;
    fence.broker_id = options_.config->node_id;
    fence.broker_epoch = broker_epoch_;
    fence.fenced = 1;
    written = Write({EncodeMetadataRecord(fence, 0)}, false);
  }
  MutexLock lock(mutex_);
  closed_ = true;
  return written;
}

}  // namespace gyre
