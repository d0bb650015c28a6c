#include "engine/broker/sources/cluster_member.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/uuid.h"
#include "engine/broker/controller/topic_planner.h"
#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/broker/sources/member_health.h"
#include "engine/broker/transactions/channel/cluster_transaction_channel.h"
#include "engine/broker/transactions/transaction_coordinator.h"
#include "engine/storage/log_manager.h"
#include "glog/logging.h"

namespace gyre {

ClusterMember::ClusterMember(const SourceContext& context)
    : context_(context),
      contacts_(context.config.cluster, context.cache),
      observer_({.config = &context.config,
                 .clock = context.options.clock,
                 .nodes = context.options.nodes,
                 .contacts = &contacts_,
                 .replicas = &context.replicas,
                 .publisher = &context.publisher,
                 .file_io = context.options.file_io}),
      membership_({.config = &context.config,
                   .clock = context.options.clock,
                   .nodes = context.options.nodes,
                   .contacts = &contacts_,
                   .observer = &observer_}),
      isr_reporter_({context.config.node_id, context.config.cluster.replication.lag_time_max_ms},
                    *context.options.nodes, contacts_, context.replicas, *context.options.clock),
      leader_throttle_(ReplicationThrottle::Side::kLeader, context.config, *context.options.clock),
      follower_throttle_(ReplicationThrottle::Side::kFollower, context.config,
                         *context.options.clock),
      fetchers_({.config = &context.config,
                 .clock = context.options.clock,
                 .threads = context.options.fetcher_threads,
                 .contacts = &contacts_,
                 .find_replica = [&replicas = context.replicas](
                                     const Uuid& topic_id,
                                     int32_t index) { return replicas.Find(topic_id, index); },
                 .throttle = &follower_throttle_,
                 .memory_bytes = context.options.memory.replica_fetch_bytes,
                 .log_thread_count = context.options.recovery_thread_count,
                 .roll_threads = [&replicas =
                                      context.replicas] { return replicas.logs().SyncThreads(); }}),
      forwarder_({.clock = context.options.clock,
                  .nodes = context.options.nodes,
                  .contacts = &contacts_,
                  .max_waiting_bytes = std::min(ForwarderOptions().max_waiting_bytes,
                                                context.options.memory.items.waiting_bytes)}),
      authorizer_probe_(*context.options.nodes, contacts_),
      provisioner_({.node_id = context.config.node_id,
                    .clock = context.options.clock,
                    .nodes = context.options.nodes,
                    .contacts = &contacts_,
                    .metadata = &context.cache,
                    .forwarder = &forwarder_}),
      directory_assigner_({.node_id = context.config.node_id,
                           .clock = context.options.clock,
                           .nodes = context.options.nodes,
                           .contacts = &contacts_,
                           .replicas = &context.replicas,
                           .on_directories_failed = [this](std::vector<Uuid> ids) {
                             membership_.OnDirectoriesFailed(std::move(ids));
                           }}) {
  context.replicas.SetStandalone(false);
  context.services.leader_throttle = &leader_throttle_;
  context.services.forwarder = &forwarder_;
  context.services.provisioner = &provisioner_;
}

ClusterMember::~ClusterMember() = default;

TransactionChannel& ClusterMember::ExtendChannel(TransactionChannel& local) {
  const auto find_coordinator = [this](absl::string_view transactional_id) {
    return context_.services.transactions->runtime().LeaderOf(transactional_id);
  };
  transaction_channel_ = std::make_unique<ClusterTransactionChannel>(
      ClusterTransactionChannelOptions{context_.config.node_id, local, *context_.options.nodes,
                                       contacts_, context_.cache, find_coordinator});
  return *transaction_channel_;
}

absl::Status ClusterMember::Open() {
  const SaslSettings* const sasl = context_.options.sasl.get();
  LOG_IF(WARNING, sasl != nullptr && !sasl->initial_users.empty())
      << "sasl.scram.initial.users has no effect in a cluster; add the users with kafka-storage.sh "
         "format --add-scram on the controllers, or with kafka-configs.sh";
  context_.publisher.AddListener([this](const MetadataChanges& changes, const auto& image) {
    isr_reporter_.OnMetadataPublished(changes, image);
    leader_throttle_.OnMetadataPublished(changes, image);
    follower_throttle_.OnMetadataPublished(changes, image);
    fetchers_.OnMetadataPublished(changes, image);
    directory_assigner_.OnMetadataPublished(changes, image);
    transaction_channel_->OnMetadataPublished(changes, image);
    // The membership comes last, because it reports that the whole broker follows the image.
    membership_.OnMetadataPublished(changes, image);
  });
  forwarder_.Start();
  if (context_.services.authorizer != nullptr) authorizer_probe_.Start();
  provisioner_.Start();
  return observer_.Open();
}

absl::Status ClusterMember::Register(std::vector<BrokerEndpointImage> endpoints) {
  LogManager& logs = context_.replicas.logs();
  BrokerRegistration registration;
  registration.incarnation_id = RandomUuid(context_.random);
  registration.endpoints = std::move(endpoints);
  for (const DataDirectory* directory : logs.directories()) {
    registration.directories.push_back({directory->directory_id(), directory->path()});
  }
  registration.previous_broker_epoch = context_.directories.last_broker_epoch();
  membership_.Register(std::move(registration));
  logs.RefillBallasts();
  return absl::OkStatus();
}

int64_t ClusterMember::broker_epoch() const {
  const int64_t epoch = membership_.status().broker_epoch;
  return epoch >= 0 ? epoch : context_.directories.last_broker_epoch();
}

absl::Status ClusterMember::Failure() const {
  const DataDirectory* const first = context_.directories.online.front().get();
  if (absl::c_linear_search(context_.replicas.logs().directories(), first)) {
    return membership_.status().fatal;
  }
  // A broker whose metadata stands still would also hold up the stop of every other broker.
  return absl::DataLossError(absl::StrCat("data directory ", first->path(),
                                          " holds the metadata log and has failed; see the errors "
                                          "above, mend or replace the disk, and start again"));
}

absl::Status ClusterMember::Health() const {
  return MemberHealth(context_.config.cluster.quorum, membership_.status(), observer_.status(),
                      context_.options.clock->NowMs());
}

std::vector<MetricCollector*> ClusterMember::Collectors() {
  return {&observer_,
          &membership_,
          &isr_reporter_,
          &leader_throttle_,
          &follower_throttle_,
          &fetchers_,
          &forwarder_,
          &authorizer_probe_,
          &provisioner_,
          &directory_assigner_,
          transaction_channel_.get()};
}

void ClusterMember::CheckInvariants() const {
  observer_.CheckInvariants();
  membership_.CheckInvariants();
  fetchers_.CheckInvariants();
  transaction_channel_->CheckInvariants();
}

}  // namespace gyre
