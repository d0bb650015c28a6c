#include "engine/broker/controller/metadata_store.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/controller/acl_planner.h"
#include "engine/broker/controller/config_planner.h"
#include "engine/broker/controller/feature_planner.h"
#include "engine/broker/controller/metadata_snapshots.h"
#include "engine/broker/controller/quota_planner.h"
#include "engine/broker/controller/scram_planner.h"
#include "engine/broker/controller/token_planner.h"
#include "engine/broker/controller/topic_planner.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "engine/broker/quotas/mutation_gate.h"
#include "engine/fs/file_system.h"
#include "engine/record/batch_builder.h"
#include "glog/logging.h"
#include "proto/producer_ids_record.h"

namespace gyre {

namespace {

// Kafka's numbers: the next block is reserved while a tenth of the last block is left.
constexpr int64_t kProducerIdBlockSize = 1000;
constexpr int64_t kSpareProducerIds = kProducerIdBlockSize / 10;

// True for outcomes that rest on the tentative image, which may never become durable.
bool DependsOnImage(ErrorCode error) {
  return error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists ||
         error == ErrorCode::kUnknownTopicOrPartition || error == ErrorCode::kUnknownTopicId ||
         error == ErrorCode::kResourceNotFound || error == ErrorCode::kDelegationTokenNotFound;
}

template <typename Result>
void TellUnwritten(const absl::Status& room, Result& result) {
  if (!DependsOnImage(result.error)) return;
  result.error = ErrorCode::kKafkaStorageError;
  result.message = room.ok()
                       ? "The metadata log is not writable."
                       : absl::StrCat("The metadata log is not writable: ", room.message(), ".");
}

template <typename Result>
void TellUnwritten(const absl::Status& room, std::vector<Result>& results) {
  for (Result& result : results) TellUnwritten(room, result);
}

// A topic whose partitions could not be made exists, but its creator cannot use it yet.
template <typename Result>
void TellUnmade(const ReplicaManager& replicas, const char* verb, std::vector<Result>& results) {
  for (Result& result : results) {
    if (result.error != ErrorCode::kNone) continue;
    const absl::Status unmade = replicas.UnmadeOf(result.name);
    if (unmade.ok()) continue;
    result.error = ErrorCode::kKafkaStorageError;
    result.message = absl::StrCat("The topic was ", verb, ", but ", unmade.message(),
                                  ". They are tried again until they can be.");
  }
}

void TellUnapplied(const absl::Status& flags, std::vector<ConfigChangeResult>& results) {
  for (ConfigChangeResult& result : results) {
    if (flags.ok() || result.flags.empty()) continue;
    result.error = ErrorCode::kUnknownServerError;
    result.message = absl::StrCat("The broker stored ", DescribeFlagChanges(result.flags),
                                  " for its next start, but cannot change now: ", flags.message());
  }
}

template <typename Planner>
Planner MakePlanner(const MetadataStoreOptions& options, const MetadataImage& image) {
  if constexpr (std::is_same_v<Planner, TopicPlanner>) {
    std::function<Uuid()> placer;
    if (RecordsDirectories(image)) placer = options.replicas->logs().MakePlacer();
    return Planner(*options.config, std::move(placer), image, *options.random);
  } else if constexpr (std::is_same_v<Planner, QuotaPlanner>) {
    return Planner(*image.quotas());
  } else if constexpr (std::is_same_v<Planner, AclPlanner>) {
    return Planner(*image.acls(), *options.random);
  } else if constexpr (std::is_same_v<Planner, ScramPlanner>) {
    return Planner(image.scram_credentials());
  } else if constexpr (std::is_same_v<Planner, TokenPlanner>) {
    return Planner(image, options.clock->WallTimeMs(), *options.random);
  } else if constexpr (std::is_same_v<Planner, FeaturePlanner>) {
    return Planner(image);
  } else {
    return Planner(*options.config, image);
  }
}

// True when retention or compaction may free space sooner under `next`.
bool FreesSooner(const LogConfig& old, const LogConfig& next) {
  const auto is_lower = [](int64_t old_limit, int64_t limit) {
    return limit >= 0 && (old_limit < 0 || limit < old_limit);
  };
  return is_lower(old.retention_ms, next.retention_ms) ||
         is_lower(old.retention_bytes, next.retention_bytes) ||
         next.file_delete_delay_ms < old.file_delete_delay_ms || next.segment_ms < old.segment_ms ||
         next.max_compaction_lag_ms < old.max_compaction_lag_ms ||
         (next.cleanup_delete && !old.cleanup_delete);
}

bool AnyFreesSooner(const MetadataImage& old_image, const TopicConfigDefaults& old_defaults,
                    const std::vector<MetadataImage::TopicPtr>& changed,
                    const TopicConfigDefaults& defaults) {
  return std::ranges::any_of(changed, [&](const MetadataImage::TopicPtr& topic) {
    const MetadataImage::TopicPtr old = old_image.FindTopic(topic->id);
    return old != nullptr && FreesSooner(EffectiveTopicConfig(old->configs, old_defaults),
                                         EffectiveTopicConfig(topic->configs, defaults));
  });
}

void HideCredentials(FileSystem& file_system, const std::string& directory) {
  const absl::Status hidden = file_system.HideFromOthers(directory);
  LOG_IF(WARNING, !hidden.ok())
      << hidden.message()
      << "; the directory holds SCRAM credentials, so close it to other users with chmod o=";
}

}  // namespace

MetadataStore::MetadataStore(const MetadataStoreOptions& options)
    : options_(options),
      publisher_(*options.publisher),
      tentative_(std::make_shared<const MetadataImage>()) {}

MetadataStore::~MetadataStore() = default;

std::shared_ptr<const MetadataImage> MetadataStore::TentativeImage() const {
  MutexLock lock(mutex_);
  return tentative_;
}

void MetadataStore::Enqueue(const std::vector<std::string>& records, bool is_control,
                            Journal::Priority priority, Published done) {
  BatchOptions batch_options;
  batch_options.base_offset = 0;
  batch_options.leader_epoch = epoch_;
  batch_options.is_control = is_control;
  BatchBuilder builder(batch_options);
  const int64_t now_ms = options_.clock->WallTimeMs();
  MetadataDelta delta(tentative_);
  for (const std::string& record : records) {
    if (is_control) {
      builder.Add(now_ms, EncodeControlKey(MetadataControl::kLeaderChange),
                  absl::string_view(record));
      continue;
    }
    builder.Add(now_ms, std::nullopt, absl::string_view(record));
    const absl::Status applied = delta.Apply(record);
    CHECK(applied.ok()) << "a metadata record of our own does not apply: " << applied;
  }
  std::vector<MetadataImage::TopicPtr> changed = delta.ChangedTopics();
  const TopicConfigDefaults old_defaults = TopicDefaults(*options_.config, *tentative_);
  // Every start begins with a control batch, and may have found a directory that is open to others.
  const bool may_be_open = is_control || tentative_->scram_credentials().empty();
  std::shared_ptr<const MetadataImage> old_image = tentative_;
  tentative_ = delta.Finish(journal_->next_offset().value() + builder.record_count() - 1, epoch_);
  if (may_be_open && !tentative_->scram_credentials().empty()) {
    HideCredentials(*options_.file_system, journal_->log().path());
  }
  const TopicConfigDefaults defaults = TopicDefaults(*options_.config, *tentative_);
  if (defaults != old_defaults) changed = tentative_->Topics();
  if (!delta.removed_topics().empty()) priority = Journal::Priority::kEssential;
  if (priority == Journal::Priority::kOrdinary &&
      AnyFreesSooner(*old_image, old_defaults, changed, defaults)) {
    priority = Journal::Priority::kHigh;
  }
  // A refusal by the journal would also fail a deletion that waits behind this batch.
  if (priority == Journal::Priority::kOrdinary &&
      !journal_->log().AdmitChange(builder.size_bytes()).ok()) {
    tentative_ = std::move(old_image);
    return journal_->AddWaiter(
        [done = std::move(done)](bool) mutable { done(false, absl::OkStatus()); });
  }
  auto publish = [this, delta = std::move(delta), image = tentative_,
                  done = std::move(done)](bool committed) mutable {
    // Open publishes the first image when all records of the start are durable.
    if (!committed || publisher_.image() == nullptr) return done(committed, absl::OkStatus());
    publisher_.Publish(
        delta, std::move(image),
        [done = std::move(done)](const absl::Status& flags) mutable { done(true, flags); });
  };
  journal_->Add(builder.Build(), std::move(publish), priority);
}

bool MetadataStore::PrepareForChange() {
  if (closed_) return false;
  if (journal_->TryResume()) tentative_ = options_.cache->Current();
  return !journal_->failed();
}

template <typename Planner, typename Plan, typename Done>
void MetadataStore::Change(Plan plan, bool validate_only, Done done) {
  Published refusal;
  {
    MutexLock lock(mutex_);
    const bool is_possible = PrepareForChange();
    auto planner = MakePlanner<Planner>(options_, *tentative_);
    auto answer = [this, results = plan(planner), done = std::move(done)](
                      bool committed, const absl::Status& flags) mutable {
      if constexpr (std::is_same_v<Planner, ConfigPlanner>) TellUnapplied(flags, results);
      if (!committed) TellUnwritten(journal_->log().AdmitChange(File::kPageBytes), results);
      done(std::move(results));
    };
    if (!is_possible) {
      refusal = std::move(answer);
    } else if (validate_only || planner.records().empty()) {
      // A topic that "exists already" must not be gone after a crash.
      journal_->AddWaiter([answer = std::move(answer)](bool committed) mutable {
        answer(committed, absl::OkStatus());
      });
    } else {
      Enqueue(planner.records(), false, Journal::Priority::kOrdinary, std::move(answer));
    }
  }
  if (refusal) return refusal(false, absl::OkStatus());
  journal_->AppendQueued();
}

void MetadataStore::CreateTopics(std::vector<NewTopic> topics, bool validate_only,
                                 const MutationGate& gate, CreateTopicsDone done) {
  Change<TopicPlanner>([&](TopicPlanner& planner) { return planner.Create(topics, gate); },
                       validate_only,
                       [this, done = std::move(done)](std::vector<NewTopicResult> results) mutable {
                         TellUnmade(*options_.replicas, "created", results);
                         done(std::move(results));
                       });
}

void MetadataStore::DeleteTopics(std::vector<TopicSelector> topics, const MutationGate& gate,
                                 DeleteTopicsDone done) {
  Change<TopicPlanner>([&](TopicPlanner& planner) { return planner.Delete(topics, gate); }, false,
                       std::move(done));
}

void MetadataStore::CreatePartitions(std::vector<NewPartitions> topics, bool validate_only,
                                     const MutationGate& gate, CreatePartitionsDone done) {
  Change<TopicPlanner>([&](TopicPlanner& planner) { return planner.Grow(topics, gate); },
                       validate_only,
                       [this, validate_only,
                        done = std::move(done)](std::vector<NewPartitionsResult> results) mutable {
                         if (!validate_only) TellUnmade(*options_.replicas, "enlarged", results);
                         done(std::move(results));
                       });
}

void MetadataStore::AlterConfigs(std::vector<ConfigChange> changes, bool validate_only,
                                 AlterConfigsDone done) {
  Change<ConfigPlanner>([&](ConfigPlanner& planner) { return planner.AlterAll(changes); },
                        validate_only, std::move(done));
}

void MetadataStore::AlterQuotas(std::vector<QuotaChange> changes, bool validate_only,
                                AlterQuotasDone done) {
  Change<QuotaPlanner>([&](QuotaPlanner& planner) { return planner.AlterAll(changes); },
                       validate_only, std::move(done));
}

void MetadataStore::CreateAcls(std::vector<Acl> acls, ChangeAclsDone done) {
  Change<AclPlanner>([&](AclPlanner& planner) { return planner.Create(acls); }, false,
                     std::move(done));
}

void MetadataStore::DeleteAcls(std::vector<AclFilter> filters, ChangeAclsDone done) {
  Change<AclPlanner>([&](AclPlanner& planner) { return planner.Delete(filters); }, false,
                     std::move(done));
}

void MetadataStore::AlterScramCredentials(std::vector<ScramChange> changes, AlterScramDone done) {
  Change<ScramPlanner>([&](ScramPlanner& planner) { return planner.AlterAll(changes); }, false,
                       std::move(done));
}

void MetadataStore::CreateToken(NewToken token, TokenDone done) {
  Change<TokenPlanner>([&](TokenPlanner& planner) { return planner.Create(std::move(token)); },
                       false, std::move(done));
}

void MetadataStore::ChangeTokenExpiry(TokenExpiryChange change, TokenDone done) {
  Change<TokenPlanner>([&](TokenPlanner& planner) { return planner.ChangeExpiry(change); }, false,
                       std::move(done));
}

void MetadataStore::RemoveExpiredTokens() {
  Change<TokenPlanner>([](TokenPlanner& planner) { return planner.RemoveExpired(); }, false,
                       [](const TokenResult&) {});
}

void MetadataStore::UpdateFeatures(FeatureUpdates updates, bool validate_only,
                                   UpdateFeaturesDone done) {
  Change<FeaturePlanner>(
      [&](FeaturePlanner& planner) {
        FeatureUpdateResult result = planner.Update(updates, quorum_records_);
        if (!validate_only && !planner.records().empty()) {
          feature_change_offset_.store(journal_->next_offset().value(), std::memory_order_relaxed);
        }
        return result;
      },
      validate_only, std::move(done));
}

bool MetadataStore::MaybeReserveProducerIds() {
  if (!PrepareForChange()) return false;
  // Ids of a block that the disk refused are skipped, so the next id may lie behind the image's.
  const int64_t end_id = std::max(next_producer_id_, tentative_->next_producer_id());
  if (end_id - next_producer_id_ > kSpareProducerIds) return false;
  if (end_id > INT64_MAX - kProducerIdBlockSize) return false;
  proto::ProducerIdsRecord record;
  record.broker_id = options_.config->node_id;
  record.broker_epoch = broker_epoch_;
  record.next_producer_id = end_id + kProducerIdBlockSize;
  // The producers of the other disks need ids too.
  Enqueue({EncodeMetadataRecord(record, 0)}, false, Journal::Priority::kHigh,
          [](bool, const absl::Status&) {});
  return true;
}

void MetadataStore::AllocateProducerId(ProducerIdDone done) {
  std::optional<int64_t> id;
  bool has_queued = false;
  {
    MutexLock lock(mutex_);
    has_queued = MaybeReserveProducerIds();
    if (next_producer_id_ < tentative_->next_producer_id()) id = next_producer_id_++;
    // An id leaves only when its block is durable; a crash would otherwise repeat the id.
    if (id >= options_.cache->Current()->next_producer_id()) {
      journal_->AddWaiter([id, later = std::exchange(done, nullptr)](bool committed) mutable {
        later(committed ? id : std::nullopt);
      });
      has_queued = true;
    }
  }
  if (done) done(id);
  if (has_queued) journal_->AppendQueued();
}

bool MetadataStore::AcceptsChanges() const {
  constexpr int64_t kRecentMs = 60'000;
  if (log_is_offline() || !journal_->log().RecentRefusal(kRecentMs).ok()) return false;
  MutexLock lock(mutex_);
  return !closed_;
}

void MetadataStore::CheckInvariants() const {
  publisher_.CheckInvariants();
  const std::shared_ptr<const MetadataImage>& published = publisher_.image();
  if (published == nullptr) return;
  journal_->partition().CheckInvariants();
  MutexLock lock(mutex_);
  CHECK_LE(published->offset(), tentative_->offset());
  CHECK_EQ(published->epoch(), epoch_);
  CHECK_LE(published->next_producer_id(), tentative_->next_producer_id());
  // The changes of failed batches stay in the tentative image until the next change.
  CHECK(published == tentative_ || !journal_->idle() || journal_->failed())
      << "the metadata up to offset " << tentative_->offset() << " was never published";
}

void MetadataStore::RecordDirectory(const Uuid& topic_id, int32_t index) {
  {
    MutexLock lock(mutex_);
    if (!PrepareForChange()) return;
    const MetadataImage::TopicPtr topic = tentative_->FindTopic(topic_id);
    if (topic == nullptr || index >= std::ssize(topic->partitions)) return;
    const std::optional<std::string> record = DirectoryRecord(*tentative_, *topic, index);
    if (!record.has_value()) return;
    // The partition may be leaving the full disk of the metadata log.
    Enqueue({*record}, false, Journal::Priority::kHigh, [](bool, const absl::Status&) {});
  }
  journal_->AppendQueued();
}

void MetadataStore::RetryUnmadePartitions() {
  if (!options_.replicas->needs_retry() || !journal_->idle()) return;
  // As a callback of the journal, the retry never runs beside the application of a batch.
  journal_->AddWaiter([this](bool) { options_.replicas->RetryUnmade(); });
  journal_->AppendQueued();
  journal_->RunDue();
}

}  // namespace gyre
