#include "engine/broker/broker.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/broker/controller/topic_planner.h"
#include "engine/broker/directories/replica_mover.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/handlers/served_apis.h"
#include "engine/broker/metadata/metadata_log.h"
#include "engine/broker/partitions/storage_health.h"
#include "engine/broker/security/acl/authorizer.h"
#include "engine/broker/security/sasl/authenticator.h"
#include "engine/broker/share/channel/broker_share_channel.h"
#include "engine/broker/share/channel/share_peers.h"
#include "engine/broker/share/dead_letters/dead_letter_sender.h"
#include "engine/broker/share/leader/share_leader.h"
#include "engine/broker/share/state/share_coordinator.h"
#include "engine/broker/sources/cluster_member.h"
#include "engine/broker/sources/single_node.h"
#include "engine/broker/transactions/channel/local_transaction_channel.h"
#include "engine/broker/transactions/transaction_coordinator.h"
#include "engine/metrics/metric_registry.h"
#include "engine/storage/cleaning/log_cleaner.h"
#include "glog/logging.h"

namespace gyre {

namespace {

BrokerConfig FitToMemory(BrokerConfig config, const BrokerMemory& memory) {
  config.producers.max_states = std::min(config.producers.max_states, memory.max_producer_states);
  config.fetch_session_cache_bytes =
      std::min(config.fetch_session_cache_bytes, memory.fetch_session_cache_bytes);
  return config;
}

}  // namespace

Broker::Broker(const BrokerOptions& options, DirectorySet directories)
    : options_(options),
      config_(FitToMemory(options.config, options.memory)),
      random_(options.seed),
      directories_(std::move(directories)),
      item_memory_(options.memory.items, *options.lane,
                   [this](RequestContext context) { request_handler_.Resume(std::move(context)); }),
      codec_memory_(options.memory.codec_bytes),
      quotas_(config_.quota_windows, *options.clock, options.assign_address_rates),
      produce_purgatory_(*options.clock, *options.timer, *options.lane, options.cpu_count),
      fetch_purgatory_(*options.clock, *options.timer, *options.lane, options.cpu_count),
      fetch_sessions_(config_.fetch_session_cache_slots, config_.fetch_session_cache_bytes,
                      *options.clock, ~options.seed),
      replicas_(config_, produce_purgatory_, fetch_purgatory_),
      services_{config_.cluster.is_member() ? ServedApisInCluster() : ServedApis(),
                config_,
                *options.clock,
                metadata_,
                replicas_,
                counts_,
                nullptr},
      own_request_handler_(options.request_handler ? nullptr
                                                   : std::make_unique<ApiRequestHandler>()),
      request_handler_(options.request_handler ? *options.request_handler : *own_request_handler_) {
  request_handler_.Attach(services_, *options.response_allocator);
  config_.cluster_id = directory().cluster_id();
  MakeSource();
  MakeShareChannel();
  MakeCoordinators();
  cleaner_ = MakeCleaner();
  mover_ = MakeMover();
  services_.mover = mover_.get();
  publisher_.AddListener([this](const MetadataChanges& changes, const auto& image) {
    if (authorizer_ != nullptr) authorizer_->SetAcls(image->acls());
    if (authenticator_ != nullptr) authenticator_->OnMetadataPublished(image);
    quotas_.SetRules(image->quotas());
    mover_->Wake();
    if (share_peers_ != nullptr) share_peers_->OnMetadataPublished(*image);
    share_coordinator_->OnMetadataPublished(!changes.removed_topics.empty());
    share_leader_->OnMetadataPublished(image);
    groups_->OnMetadataPublished(!changes.removed_topics.empty());
    transactions_->runtime().Reconcile();
  });
  services_.quotas = &quotas_;
  services_.item_memory = &item_memory_;
  services_.codec_memory = &codec_memory_;
  services_.fetch_sessions = &fetch_sessions_;
  services_.produce_order = &produce_order_;
}

void Broker::MakeSource() {
  const SourceContext context{options_,  config_,   directories_, random_,
                              metadata_, replicas_, publisher_,   services_};
  if (config_.cluster.is_member()) {
    auto member = std::make_unique<ClusterMember>(context);
    member_ = member.get();
    source_ = std::move(member);
  } else {
    auto node = std::make_unique<SingleNode>(context);
    metadata_store_ = &node->store();
    source_ = std::move(node);
  }
}

void Broker::MakeShareChannel() {
  if (member_ != nullptr) {
    share_peers_ = std::make_unique<SharePeers>(*options_.nodes, member_->contacts(), metadata_);
  }
  share_channel_ = std::make_unique<BrokerShareChannel>(
      BrokerShareChannelOptions{config_, metadata_, *services_.provisioner, *options_.clock,
                                *options_.timer, *options_.lane, share_peers_.get()});
  services_.share_peers = share_peers_.get();
  services_.share_state = share_channel_.get();
}

void Broker::MakeCoordinators() {
  // A processor that hangs on one disk must not hold the turns of the shards on another.
  const bool may_commit_inline = DirectorySet::SplitPaths(options_.log_dir).size() == 1;
  groups_ = std::make_unique<GroupCoordinator>(GroupCoordinatorOptions{
      config_.groups, metadata_, replicas_, *options_.clock, *options_.timer, *options_.lane,
      options_.seed, options_.memory.groups, config_.node_id, share_channel_.get(),
      may_commit_inline});
  share_coordinator_ = std::make_unique<ShareCoordinator>(
      ShareCoordinatorOptions{config_.share_coordinator, metadata_, replicas_, *options_.clock,
                              *options_.timer, *options_.lane, groups_->memory(), config_.node_id});
  share_channel_->Attach(*share_coordinator_);
  transaction_channel_ = std::make_unique<LocalTransactionChannel>(
      replicas_, groups_->runtime(), *options_.clock,
      [this](Verification verification, TransactionChannel::Done done) {
        transactions_->Verify(std::move(verification), std::move(done));
      });
  TransactionChannel& channel = source_->ExtendChannel(*transaction_channel_);
  transactions_ = std::make_unique<TransactionCoordinator>(TransactionCoordinatorOptions{
      config_.transactions, metadata_, replicas_, channel, *options_.clock, *options_.timer,
      *options_.lane, options_.memory.transactions, config_.node_id});
  services_.groups = groups_.get();
  services_.share_coordinator = share_coordinator_.get();
  services_.transaction_channel = &channel;
  services_.transactions = transactions_.get();
  dead_letters_ = std::make_unique<DeadLetterSender>(
      DeadLetterSenderOptions{services_, *options_.timer, *options_.lane, groups_->memory(),
                              member_ != nullptr ? options_.nodes : nullptr,
                              member_ != nullptr ? &member_->contacts() : nullptr});
  services_.dead_letters = dead_letters_.get();
  share_leader_ = std::make_unique<ShareLeader>(
      ShareLeaderOptions{config_.groups, *share_channel_, *dead_letters_, *options_.clock,
                         *options_.timer, *options_.lane, groups_->memory(), config_.node_id});
  services_.share_leader = share_leader_.get();
}

std::unique_ptr<LogCleaner> Broker::MakeCleaner() {
  LogCleanerOptions options{config_.cleaner, options_.clock, options_.cleaner_seed};
  // Kafka calls a transaction late five minutes after the longest timeout.
  options.config.hanging_transaction_ms = int64_t{config_.transactions.max_timeout_ms} + 300'000;
  // Only served partitions have their topic's config; the metadata log is not among them.
  options.logs = [this] {
    std::vector<LogRef> logs;
    for (const PartitionRef& partition : replicas_.AllSorted())
      logs.push_back(partition->log().shared_from_this());
    return logs;
  };
  options.write_checkpoints = [this] {
    const absl::Status written = logs_->WriteCheckpoints();
    if (!written.ok()) LOG(WARNING) << "checkpoints after cleaning: " << written.message();
  };
  for (const auto& each : directories_.online) options.directories.push_back(each->path());
  return std::make_unique<LogCleaner>(std::move(options));
}

std::unique_ptr<ReplicaMover> Broker::MakeMover() {
  const auto record_directory = [this](const Uuid& topic_id, int32_t index) {
    source_->RecordDirectory(topic_id, index);
  };
  return std::make_unique<ReplicaMover>(ReplicaMoverOptions{
      &config_, options_.clock, &metadata_, &replicas_, record_directory, ~options_.seed});
}

Broker::~Broker() {
  // The last syncs of log-io, or a start that failed, may have left work in the lane.
  DropDelayed();
  if (metrics_ == nullptr) return;
  metrics_->RemoveCallbackGauges(this);
  for (MetricCollector* collector : Collectors()) metrics_->RemoveCollector(collector);
}

DirectorySetOptions DirectorySetOptionsOf(const BrokerOptions& options) {
  DirectorySetOptions set;
  set.paths = DirectorySet::SplitPaths(options.log_dir);
  set.lost_ids = options.lost_directory_ids;
  set.essential_name = MetadataLogPartition().ToString();
  set.is_essential_a_copy = options.config.cluster.is_member();
  set.directory = options.directory;
  set.directory.node_id = options.config.node_id;
  return set;
}

absl::StatusOr<std::unique_ptr<Broker>> Broker::Open(const BrokerOptions& options) {
  Random random(options.seed ^ 0x9e3779b97f4a7c15);
  DirectorySetOptions set = DirectorySetOptionsOf(options);
  set.directory.fresh_cluster_id = RandomUuid(random);
  GYRE_ASSIGN_OR_RETURN(
      DirectorySet directories,
      DirectorySet::Open(*options.file_system, set, [&] { return RandomUuid(random); }));
  std::unique_ptr<Broker> broker(new Broker(options, std::move(directories)));
  GYRE_RETURN_IF_ERROR(broker->MakeAuthorizer());
  GYRE_RETURN_IF_ERROR(broker->MakeAuthenticator());
  GYRE_RETURN_IF_ERROR(broker->OpenLogs());
  GYRE_RETURN_IF_ERROR(broker->OpenSource());
  if (broker->authenticator_ != nullptr) {
    GYRE_RETURN_IF_ERROR(
        broker->authenticator_->Start(*options.sasl, *broker->metadata_.Current()));
  }
  return broker;
}

absl::Status Broker::MakeAuthorizer() {
  GYRE_ASSIGN_OR_RETURN(acl_settings_, ReadAclSettings(config_.security));
  if (!acl_settings_.enabled) return absl::OkStatus();
  authorizer_ = std::make_unique<Authorizer>(acl_settings_, *options_.clock);
  services_.authorizer = authorizer_.get();
  return absl::OkStatus();
}

absl::Status Broker::MakeAuthenticator() {
  if (options_.sasl == nullptr) return absl::OkStatus();
  const DelegationTokenSettings& tokens = options_.sasl->delegation_tokens;
  if (options_.sasl->listeners.empty() && !tokens.enabled()) return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(std::string decoy_key, LoadDecoyKey(*options_.sasl, directory()));
  authenticator_ = std::make_unique<Authenticator>(std::move(decoy_key), tokens, *options_.clock,
                                                   *options_.timer, *options_.lane);
  services_.authenticator = authenticator_.get();
  return absl::OkStatus();
}

absl::Status Broker::OpenLogs() {
  LogManagerOptions options;
  options.default_config = EffectiveTopicConfig({}, config_.topic_defaults);
  options.producer_limits = config_.producers;
  options.flush_mode = options_.flush_mode;
  options.wal = options_.wal;
  options.wal_seed = options_.wal_seed;
  options.file_io = options_.file_io;
  options.write_path = options_.write_path;
  options.clock = options_.clock;
  options.lane = options_.lane;
  options.recovery_thread_count = options_.recovery_thread_count;
  options.offline_directories = directories_.offline;
  options.is_cluster_member = config_.cluster.is_member();
  options.lost_directory_ids = options_.lost_directory_ids;
  std::vector<DataDirectory*> online;
  online.reserve(directories_.online.size());
  for (const auto& directory : directories_.online) online.push_back(directory.get());
  GYRE_ASSIGN_OR_RETURN(logs_, LogManager::Open(online, options));
  if (const int count = logs_->recovered_log_count(); count > 0 && directories_.was_clean_stop()) {
    LOG(INFO) << "rebuilt indexes of " << count << " logs after a clean stop";
  } else if (count > 0) {
    LOG(INFO) << "recovered " << count << " logs after an unclean stop";
  }
  if (logs_->has_lost_records() && directories_.last_broker_epoch() >= 0) {
    LOG_IF(WARNING, config_.cluster.is_member())
        << "a log has lost records since the clean stop, so this start counts as unclean";
    directories_.lacks_records = true;
  }
  replicas_.SetLogManager(logs_.get());
  return absl::OkStatus();
}

absl::Status Broker::OpenSource() {
  absl::Status opened = source_->Open();
  // A start with the wrong flags must not turn the last stop into an unclean one.
  if (absl::IsFailedPrecondition(opened) && directories_.last_broker_epoch() >= 0) {
    logs_->Close(directories_.last_broker_epoch()).IgnoreError();
  }
  return opened;
}

absl::Status Broker::Register(std::vector<BrokerEndpointImage> endpoints) {
  GYRE_RETURN_IF_ERROR(source_->Register(std::move(endpoints)));
  share_coordinator_->runtime().Start();
  groups_->runtime().Start();
  transactions_->runtime().Start();
  return absl::OkStatus();
}

void Broker::WarnAboutAcls(const std::vector<BrokerEndpointImage>& endpoints) const {
  const bool has_secure_listener = std::ranges::any_of(endpoints, [this](const auto& endpoint) {
    return ProtocolOf(config_.security, endpoint.name) != SecurityProtocol::kPlaintext;
  });
  WarnAboutAclSettings(acl_settings_, metadata_.Current()->acls()->size(), has_secure_listener);
}

void Broker::DismissWaitingMembers() { groups_->DismissWaiting(); }

void Broker::WriteCompletedTransactions() { transactions_->WriteCompletions(); }

void Broker::EndShareRetries() { share_channel_->EndRetries(); }

void Broker::RetryUnmadePartitions() {
  source_->RetryUnmadePartitions();
  groups_->runtime().Reconcile();
  share_coordinator_->runtime().Reconcile();
  transactions_->runtime().Reconcile();
}

void Broker::WriteCheckpoints() {
  source_->MaintainSnapshots();
  logs_->ExpireProducers();
  const absl::Status written = logs_->WriteCheckpoints();
  if (!written.ok()) LOG(WARNING) << "checkpoints: " << written.message();
}

void Broker::WriteHighWatermarks() {
  const absl::Status written = logs_->WriteHighWatermarks();
  if (!written.ok()) LOG(WARNING) << "checkpoints of high watermarks: " << written.message();
}

void Broker::DropDelayed() {
  item_memory_.Shutdown();
  produce_purgatory_.Shutdown();
  fetch_purgatory_.Shutdown();
  if (authenticator_ != nullptr) authenticator_->delayed_answers().Shutdown();
  share_leader_->DropAll();
  dead_letters_->Stop();
  share_channel_->Stop();
  share_coordinator_->runtime().Stop();
  transactions_->runtime().Stop();
  groups_->runtime().Stop();
  // The lane holds the operations that were ready to complete.
  options_.lane->DropAll();
}

absl::Status Broker::Close() {
  DropDelayed();
  source_->Close();
  mover_->Close();
  // No controller has heard of the crash before this start, so the next start must see it too.
  if (member_ != nullptr && source_->broker_epoch() < 0 && !directories_.was_clean_stop()) {
    return absl::OkStatus();
  }
  return logs_->Close(source_->broker_epoch());
}

absl::Status Broker::Health() const {
  GYRE_RETURN_IF_ERROR(StorageHealth(*logs_, replicas_));
  GYRE_RETURN_IF_ERROR(source_->Health());
  GYRE_RETURN_IF_ERROR(groups_->runtime().Health());
  GYRE_RETURN_IF_ERROR(share_coordinator_->runtime().Health());
  GYRE_RETURN_IF_ERROR(transactions_->runtime().Health());
  return cleaner_->Health();
}

void Broker::CheckInvariants() const {
  logs_->CheckInvariants();
  produce_order_.CheckInvariants();
  produce_purgatory_.CheckInvariants();
  fetch_purgatory_.CheckInvariants();
  if (authenticator_ != nullptr) authenticator_->delayed_answers().CheckInvariants();
  replicas_.CheckInvariants();
  source_->CheckInvariants();
  groups_->runtime().CheckInvariants();
  if (share_peers_ != nullptr) share_peers_->CheckInvariants();
  share_channel_->CheckInvariants();
  dead_letters_->CheckInvariants();
  share_leader_->CheckInvariants();
  share_coordinator_->runtime().CheckInvariants();
  transactions_->runtime().CheckInvariants();
}

std::vector<MetricCollector*> Broker::Collectors() {
  std::vector<MetricCollector*> collectors = source_->Collectors();
  collectors.insert(collectors.end(),
                    {&quotas_, &item_memory_, &fetch_sessions_, collector_.get(), cleaner_.get(),
                     mover_.get(), groups_.get(), share_coordinator_.get(), share_channel_.get(),
                     transactions_.get(), dead_letters_.get(), share_leader_.get()});
  if (authenticator_ != nullptr) collectors.push_back(authenticator_.get());
  return collectors;
}

void Broker::AddMetrics(MetricRegistry& metrics) {
  metrics_ = &metrics;
  counts_.Register(metrics);
  collector_ = std::make_unique<BrokerCollector>(config_, metadata_, metadata_store_, replicas_);
  for (MetricCollector* collector : Collectors()) metrics.AddCollector(collector);
  if (authorizer_ != nullptr) authorizer_->AddMetrics(metrics);
  const auto add = [&](absl::string_view name, absl::string_view help,
                       MetricRegistry::ReadGauge read) {
    metrics.AddCallbackGauge(name, help, "", read, this);
  };
  using B = const Broker*;
  add("gyre_broker_topics", "topics of the metadata image", [](const void* broker) {
    return static_cast<int64_t>(static_cast<B>(broker)->metadata_.Current()->topic_count());
  });
  add("kafka_server_replicamanager_offlinereplicacount",
      "Partitions whose log is offline, or could not be made.", [](const void* broker) {
        const B self = static_cast<B>(broker);
        return OfflineReplicaCount(*self->logs_, self->replicas_);
      });
  add("gyre_broker_metadata_offset", "last metadata record applied",
      [](const void* broker) { return static_cast<B>(broker)->metadata_.Current()->offset(); });
  const auto add_purgatory = [&](absl::string_view operation, MetricRegistry::ReadGauge read) {
    metrics.AddCallbackGauge("kafka_server_delayedoperationpurgatory_numdelayedoperations",
                             "Requests that wait for something to happen, or for their time.",
                             MetricLabel("delayedoperation", operation), read, this);
  };
  const auto add_watched = [&](absl::string_view operation, MetricRegistry::ReadGauge read) {
    metrics.AddCallbackGauge("kafka_server_delayedoperationpurgatory_purgatorysize",
                             "The same, counted once for every key they are watched under.",
                             MetricLabel("delayedoperation", operation), read, this);
  };
  add_watched("Produce", [](const void* broker) {
    return static_cast<B>(broker)->produce_purgatory_.watched_count();
  });
  add_watched("Fetch", [](const void* broker) {
    return static_cast<B>(broker)->fetch_purgatory_.watched_count();
  });
  add_purgatory("Produce", [](const void* broker) {
    return static_cast<B>(broker)->produce_purgatory_.pending_count();
  });
  add_purgatory("Fetch", [](const void* broker) {
    return static_cast<B>(broker)->fetch_purgatory_.pending_count();
  });
  add("gyre_log_syncs", "fdatasync calls of partition logs", [](const void* broker) {
    return static_cast<int64_t>(static_cast<B>(broker)->logs_->flusher().sync_count());
  });
  add("gyre_log_sync_errors", "fdatasync calls that failed", [](const void* broker) {
    return static_cast<int64_t>(static_cast<B>(broker)->logs_->flusher().sync_error_count());
  });
  add("gyre_log_flush_mode", "0 group, 1 interval, 2 none", [](const void* broker) {
    return static_cast<int64_t>(static_cast<B>(broker)->options_.flush_mode);
  });
}

}  // namespace gyre
