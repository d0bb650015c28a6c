#include "tests/simulation/cluster/sim_controller.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_record.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "proto/broker_registration_change_record.h"
#include "proto/config_record.h"
#include "proto/feature_level_record.h"
#include "proto/partition_change_record.h"
#include "proto/partition_record.h"
#include "proto/producer_ids_record.h"
#include "proto/register_broker_record.h"
#include "proto/topic_record.h"

namespace gyre::sim {
namespace {

constexpr char kMinIsrConfig[] = "min.insync.replicas";
constexpr int8_t kTopicResourceType = 2;
constexpr int8_t kBrokerResourceType = 4;
constexpr int8_t kGroupResourceType = 32;
constexpr int32_t kProducerIdsInBlock = 1000;

std::string FenceRecord(const BrokerImage& broker, int8_t fenced) {
  return EncodeMetadataRecord(
      proto::BrokerRegistrationChangeRecord{broker.id, broker.epoch, fenced}, 0);
}

std::optional<BrokerIds> IfChanged(const BrokerIds& before, const BrokerIds& after) {
  return before == after ? std::nullopt : std::optional(after);
}

}  // namespace

// --- The image.

const BrokerImage* SimController::FindBroker(int32_t id, int64_t epoch) const {
  const auto found = image().brokers().find(id);
  return found != image().brokers().end() && found->second.epoch == epoch ? &found->second
                                                                          : nullptr;
}

BrokerIds SimController::ActiveBrokers() const {
  BrokerIds active;
  for (const auto& [id, broker] : image().brokers()) {
    if (!broker.fenced && !broker.in_controlled_shutdown) active.push_back(id);
  }
  return active;
}

bool SimController::LeadsAnything(int32_t id) const {
  return std::ranges::any_of(image().UnsortedTopics(), [id](const TopicImage* topic) {
    return std::ranges::count(topic->partitions, id, &PartitionImage::leader) > 0;
  });
}

// Each broker has one directory, which the controller fills in itself.
std::vector<Uuid> SimController::DirectoriesOf(const BrokerIds& replicas) const {
  std::vector<Uuid> directories;
  for (const int32_t id : replicas)
    directories.push_back(image().brokers().at(id).directories.at(0));
  return directories;
}

// --- Activation and sessions.

void SimController::Activate() {
  if (image().features().empty()) Bootstrap();
  sessions_.clear();
  for (const auto& [id, broker] : image().brokers()) {
    if (!broker.fenced) sessions_[id].end_ms = clock_.NowMs() + options_.session_timeout_ms;
  }
}

void SimController::Bootstrap() {
  Records records;
  const auto enable = [&records](absl::string_view feature, int16_t level) {
    records.push_back(EncodeMetadataRecord(proto::FeatureLevelRecord{feature, level}, 0));
  };
  enable(kMetadataVersionFeature, 33);
  if (options_.has_elr) enable(kEligibleLeadersFeature, 1);
  enable(kGroupVersionFeature, 1);
  enable(kTransactionVersionFeature, 2);
  const std::string min_isr = absl::StrCat(options_.min_isr);
  records.push_back(EncodeMetadataRecord(
      proto::ConfigRecord{kBrokerResourceType, "", kMinIsrConfig, min_isr}, 0));
  log_.Append(records);
}

void SimController::EnableShareAndStreamsGroups() {
  log_.Append({EncodeMetadataRecord(proto::FeatureLevelRecord{kShareVersionFeature, 2}, 0),
               EncodeMetadataRecord(proto::FeatureLevelRecord{kStreamsVersionFeature, 1}, 0)});
}

void SimController::SetGroupConfig(absl::string_view group_id, absl::string_view name,
                                   absl::string_view value) {
  log_.Append(
      {EncodeMetadataRecord(proto::ConfigRecord{kGroupResourceType, group_id, name, value}, 0)});
}

int64_t SimController::NextExpiryMs() const {
  int64_t expiry_ms = INT64_MAX;
  for (const auto& [id, session] : sessions_) {
    if (!image().brokers().at(id).fenced) expiry_ms = std::min(expiry_ms, session.end_ms);
  }
  return expiry_ms;
}

void SimController::FenceExpiredBrokers() {
  for (const auto& [id, session] : sessions_) {
    const BrokerImage& broker = image().brokers().at(id);
    if (broker.fenced || session.end_ms > clock_.NowMs()) continue;
    ++total_["expired sessions"];
    Fence(broker);
  }
}

// --- Registration.

bool SimController::IsAcceptable(const proto::BrokerRegistrationRequest& request) const {
  EXPECT_EQ(request.cluster_id, kSimClusterId.ToString());
  EXPECT_LT(request.broker_id, kFirstControllerId);
  EXPECT_EQ(request.log_dirs.size(), 1u);
  for (const auto& listener : request.listeners) {
    EXPECT_NE(listener.host, "") << "an empty host unseats the active controller";
  }
  for (const auto& [name, level] : image().features()) {
    const auto range =
        std::ranges::find(request.features, name, &proto::BrokerRegistrationRequest::Feature::name);
    EXPECT_TRUE(range != request.features.end() && range->min_supported_version <= level &&
                level <= range->max_supported_version)
        << "the registration lacks level " << level << " of " << name;
  }
  return !request.log_dirs.empty();
}

proto::BrokerRegistrationResponse SimController::Serve(
    const proto::BrokerRegistrationRequest& request) {
  if (!IsAcceptable(request)) return {.error_code = ErrorCode::kInvalidRegistration};
  const int32_t id = request.broker_id;
  proto::RegisterBrokerRecord record = {.broker_id = id,
                                        .incarnation_id = request.incarnation_id,
                                        .broker_epoch = log_.end_offset(),
                                        .rack = request.rack,
                                        .log_dirs = request.log_dirs};
  for (const auto& each : request.listeners) {
    record.end_points.push_back({each.name, each.host, each.port, each.security_protocol});
  }
  for (const auto& each : request.features) {
    record.features.push_back({each.name, each.min_supported_version, each.max_supported_version});
  }
  Records records;
  if (const auto found = image().brokers().find(id); found != image().brokers().end()) {
    const BrokerImage& known = found->second;
    if (known.incarnation_id == request.incarnation_id) {
      record.broker_epoch = known.epoch;
      record.fenced = known.fenced;
      record.in_controlled_shutdown = known.in_controlled_shutdown;
    } else if (sessions_.contains(id) && sessions_[id].end_ms > clock_.NowMs()) {
      ++total_["registrations in a live session"];
      return {.error_code = ErrorCode::kDuplicateBrokerRegistration};
    } else {
      const bool is_unclean = request.previous_broker_epoch != known.epoch;
      ++total_[is_unclean ? "unclean registrations" : "clean registrations"];
      RemoveFromPartitions(id, is_unclean, records);
      sessions_.erase(id);
    }
  }
  records.push_back(EncodeMetadataRecord(record, 4));
  log_.Append(records);
  registration_offsets_[record.broker_epoch] = log_.end_offset() - 1;
  VLOG(1) << clock_.NowMs() << " ms: broker " << id << " has epoch " << record.broker_epoch;
  return {.broker_epoch = record.broker_epoch};
}

// --- Heartbeats.

proto::BrokerHeartbeatResponse SimController::Serve(const proto::BrokerHeartbeatRequest& request) {
  EXPECT_LT(request.current_metadata_offset, log_.high_watermark())
      << "broker " << request.broker_id << " has applied uncommitted metadata";
  // The image lives on in the log, and so does this pointer.
  const BrokerImage* const broker = FindBroker(request.broker_id, request.broker_epoch);
  if (broker == nullptr) return {.error_code = ErrorCode::kStaleBrokerEpoch};
  Session& session = sessions_[broker->id];
  session.end_ms = clock_.NowMs() + options_.session_timeout_ms;
  session.metadata_offset = request.current_metadata_offset;

  proto::BrokerHeartbeatResponse response;
  response.is_caught_up = session.metadata_offset >= registration_offsets_.at(broker->epoch);
  if (request.want_shut_down) {
    response.should_shut_down =
        broker->fenced || request.want_fence || ContinueShutdown(*broker, session);
    if (response.should_shut_down) Fence(*broker);
  } else if (request.want_fence && !broker->fenced) {
    Fence(*broker);
  } else if (!request.want_fence && broker->fenced && response.is_caught_up) {
    Unfence(*broker);
  }
  response.is_fenced = image().brokers().at(broker->id).fenced;
  return response;
}

void SimController::Fence(const BrokerImage& broker) {
  VLOG(1) << clock_.NowMs() << " ms: broker " << broker.id << " is fenced";
  Records records;
  RemoveFromPartitions(broker.id, /*is_unclean=*/false, records);
  records.push_back(FenceRecord(broker, 1));
  log_.Append(records);
}

void SimController::Unfence(const BrokerImage& broker) {
  VLOG(1) << clock_.NowMs() << " ms: broker " << broker.id << " is unfenced";
  Records records = {FenceRecord(broker, -1)};
  ElectionRules rules = Rules();
  rules.electable.push_back(broker.id);
  ChangeEach(
      rules, [](PartitionImage& partition) { return partition.leader == kNoLeader; }, records);
  log_.Append(records);
}

bool SimController::ContinueShutdown(const BrokerImage& broker, Session& session) {
  if (session.shutdown_offset >= 0) {
    // Every broker that stays must know the new leaders.
    return std::ranges::all_of(ActiveBrokers(), [&](int32_t id) {
      return sessions_[id].metadata_offset >= session.shutdown_offset;
    });
  }
  if (!LeadsAnything(broker.id)) return true;
  ++total_["controlled shutdowns"];
  Records records = {EncodeMetadataRecord(
      proto::BrokerRegistrationChangeRecord{broker.id, broker.epoch, 0, 1}, 1)};
  RemoveFromPartitions(broker.id, /*is_unclean=*/false, records);
  log_.Append(records);
  session.shutdown_offset = log_.end_offset() - 1;
  return false;
}

// --- In-sync sets.

proto::AlterPartitionResponse SimController::Serve(const proto::AlterPartitionRequest& request) {
  if (FindBroker(request.broker_id, request.broker_epoch) == nullptr) {
    return {.error_code = ErrorCode::kStaleBrokerEpoch};
  }
  proto::AlterPartitionResponse response;
  Records records;
  std::set<std::pair<Uuid, int32_t>> seen;
  for (const auto& asked_topic : request.topics) {
    auto& answers = response.topics.emplace_back();
    answers.topic_id = asked_topic.topic_id;
    const MetadataImage::TopicPtr topic = image().FindTopic(asked_topic.topic_id);
    for (const auto& asked : asked_topic.partitions) {
      const int32_t index = asked.partition_index;
      if (topic == nullptr || index < 0 || index >= std::ssize(topic->partitions) ||
          !seen.insert({topic->id, index}).second) {
        ADD_FAILURE() << "an AlterPartition names an unknown partition, or a partition twice";
        return {.error_code = ErrorCode::kUnknownServerError};
      }
      answers.partitions.push_back(ChangeIsr(request.broker_id, *topic, asked, records));
    }
  }
  log_.Append(records);
  return response;
}

ErrorCode SimController::JudgeIsrChange(int32_t broker_id, const PartitionImage& partition,
                                        const proto::AlterPartitionRequest::Partition& asked,
                                        const BrokerIds& isr) const {
  if (asked.leader_epoch > partition.leader_epoch ||
      asked.partition_epoch > partition.partition_epoch) {
    ADD_FAILURE() << "broker " << broker_id << " names an epoch that was never committed";
    return ErrorCode::kNotController;
  }
  if (asked.leader_epoch < partition.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
  if (asked.partition_epoch < partition.partition_epoch) return ErrorCode::kInvalidUpdateVersion;
  if (broker_id != partition.leader || !HasBroker(isr, broker_id) ||
      !Without(isr, partition.replicas).empty() ||
      std::set(isr.begin(), isr.end()).size() != isr.size() || asked.leader_recovery_state != 0) {
    ADD_FAILURE() << "broker " << broker_id << " asks for the invalid ISR "
                  << absl::StrJoin(isr, ",");
    return ErrorCode::kInvalidRequest;
  }
  const bool has_stale_epoch = std::ranges::any_of(asked.new_isr_with_epochs, [&](const auto& it) {
    return it.broker_epoch != -1 && FindBroker(it.broker_id, it.broker_epoch) == nullptr;
  });
  if (has_stale_epoch || !Without(isr, ActiveBrokers()).empty())
    return ErrorCode::kIneligibleReplica;
  return ErrorCode::kNone;
}

proto::AlterPartitionResponse::Partition SimController::ChangeIsr(
    int32_t broker_id, const TopicImage& topic,
    const proto::AlterPartitionRequest::Partition& asked, Records& records) {
  const int32_t index = asked.partition_index;
  const PartitionImage& before = topic.partitions[static_cast<size_t>(index)];
  PartitionImage wanted = before;
  wanted.isr = asked.new_isr;
  for (const auto& member : asked.new_isr_with_epochs) wanted.isr.push_back(member.broker_id);
  wanted.leader_recovery_state = 0;
  if (const ErrorCode error = JudgeIsrChange(broker_id, before, asked, wanted.isr);
      error != ErrorCode::kNone) {
    VLOG(1) << clock_.NowMs() << " ms: " << topic.name << "-" << index << " refuses the ISR "
            << absl::StrJoin(wanted.isr, ",") << " with " << ErrorCodeName(error);
    ++total_["refused ISR changes"];
    return {index, error};
  }
  ++total_[wanted.isr.size() < before.isr.size() ? "ISR shrinks" : "ISR expansions"];
  const PartitionImage after = Change(topic, index, std::move(wanted), Rules(), records);
  if (after.leader != broker_id) return {index, ErrorCode::kNewLeaderElected};
  return {index, ErrorCode::kNone,     after.leader, after.leader_epoch, after.isr,
          0,     after.partition_epoch};
}

// --- Producer ids and topics.

proto::AllocateProducerIdsResponse SimController::Serve(
    const proto::AllocateProducerIdsRequest& request) {
  if (FindBroker(request.broker_id, request.broker_epoch) == nullptr) {
    return {.error_code = ErrorCode::kStaleBrokerEpoch};
  }
  const int64_t start = image().next_producer_id();
  log_.Append(
      {EncodeMetadataRecord(proto::ProducerIdsRecord{request.broker_id, request.broker_epoch,
                                                     start + kProducerIdsInBlock},
                            0)});
  return {.producer_id_start = start, .producer_id_len = kProducerIdsInBlock};
}

proto::CreateTopicsResponse SimController::Serve(const proto::CreateTopicsRequest& request) {
  proto::CreateTopicsResponse response;
  for (const auto& topic : request.topics) {
    const Uuid id = {random_.Next(), random_.Next()};
    response.topics.push_back(
        {.name = topic.name, .topic_id = id, .error_code = CreateTopic(topic, id)});
  }
  return response;
}

ErrorCode SimController::CreateTopic(const proto::CreateTopicsRequest::Topic& topic,
                                     const Uuid& id) {
  if (image().FindTopic(topic.name) != nullptr) return ErrorCode::kTopicAlreadyExists;
  if (topic.num_partitions < 1) return ErrorCode::kInvalidPartitions;
  // Fenced brokers get replicas too, when the others are too few.
  BrokerIds active = ActiveBrokers();
  BrokerIds registered;
  for (const auto& [broker_id, broker] : image().brokers()) registered.push_back(broker_id);
  if (active.empty() || topic.replication_factor < 1 ||
      topic.replication_factor > std::ssize(registered)) {
    return ErrorCode::kInvalidReplicationFactor;
  }
  Records records = {EncodeMetadataRecord(proto::TopicRecord{topic.name, id}, 0)};
  for (const auto& config : topic.configs) {
    records.push_back(EncodeMetadataRecord(
        proto::ConfigRecord{kTopicResourceType, topic.name, config.name, config.value}, 0));
  }
  for (int32_t index = 0; index < topic.num_partitions; ++index) {
    std::ranges::rotate(active, active.begin() + random_.Between(0, std::ssize(active) - 1));
    BrokerIds replicas = active;
    for (const int32_t fenced : Without(registered, active)) replicas.push_back(fenced);
    replicas.resize(static_cast<size_t>(topic.replication_factor));
    records.push_back(EncodeMetadataRecord(
        proto::PartitionRecord{.partition_id = index,
                               .topic_id = id,
                               .replicas = replicas,
                               .isr = Without(replicas, Without(replicas, active)),
                               .leader = replicas.front(),
                               .leader_epoch = 0,
                               .partition_epoch = 0,
                               .directories = DirectoriesOf(replicas)},
        2));
    VLOG(1) << clock_.NowMs() << " ms: " << topic.name << "-" << index << " is created on "
            << absl::StrJoin(replicas, ",");
  }
  log_.Append(records);
  return ErrorCode::kNone;
}

// --- Elections and reassignments.

void SimController::ElectPreferredLeaders() {
  ElectionRules rules = Rules();
  rules.prefers_first_replica = true;
  Records records;
  ChangeEach(rules, [](PartitionImage&) { return true; }, records);
  log_.Append(records);
}

void SimController::Reassign(const TopicImage& topic, int32_t index, const BrokerIds& replicas) {
  PartitionImage wanted = topic.partitions.at(static_cast<size_t>(index));
  if (!wanted.adding_replicas.empty() || !wanted.removing_replicas.empty()) return;
  wanted.adding_replicas = Without(replicas, wanted.replicas);
  wanted.removing_replicas = Without(wanted.replicas, replicas);
  wanted.replicas = replicas;
  for (const int32_t id : wanted.removing_replicas) wanted.replicas.push_back(id);
  Records records;
  Change(topic, index, std::move(wanted), Rules(), records);
  log_.Append(records);
}

ElectionRules SimController::Rules() const {
  return {.electable = ActiveBrokers(),
          .min_isr = static_cast<size_t>(options_.min_isr),
          .has_elr = options_.has_elr};
}

void SimController::RemoveFromPartitions(int32_t id, bool is_unclean, Records& records) {
  ElectionRules rules = Rules();
  std::erase(rules.electable, id);
  if (is_unclean) rules.unclean_broker = id;
  const auto want = [&](PartitionImage& partition) {
    return std::erase(partition.isr, id) > 0 ||
           (is_unclean && HasBroker(partition.eligible_leader_replicas, id));
  };
  ChangeEach(rules, want, records);
}

void SimController::ChangeEach(const ElectionRules& rules,
                               absl::FunctionRef<bool(PartitionImage&)> want, Records& records) {
  for (const MetadataImage::TopicPtr& topic : image().Topics()) {
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      PartitionImage wanted = topic->partitions[static_cast<size_t>(index)];
      if (want(wanted)) Change(*topic, index, std::move(wanted), rules, records);
    }
  }
}

PartitionImage SimController::Change(const TopicImage& topic, int32_t index, PartitionImage wanted,
                                     ElectionRules rules, Records& records) {
  if (const auto config = topic.configs.find(kMinIsrConfig); config != topic.configs.end()) {
    CHECK(absl::SimpleAtoi(config->second, &rules.min_isr));
  }
  const PartitionImage& before = topic.partitions[static_cast<size_t>(index)];
  PartitionImage after = DecidePartition(before, std::move(wanted), rules);
  if (after == before) return after;
  ++after.partition_epoch;

  proto::PartitionChangeRecord record = {
      .partition_id = index,
      .topic_id = topic.id,
      .isr = IfChanged(before.isr, after.isr),
      .replicas = IfChanged(before.replicas, after.replicas),
      .removing_replicas = IfChanged(before.removing_replicas, after.removing_replicas),
      .adding_replicas = IfChanged(before.adding_replicas, after.adding_replicas),
      .eligible_leader_replicas =
          IfChanged(before.eligible_leader_replicas, after.eligible_leader_replicas),
      .last_known_elr = IfChanged(before.last_known_elr, after.last_known_elr)};
  if (after.leader_epoch != before.leader_epoch) record.leader = after.leader;
  if (after.replicas != before.replicas) record.directories = DirectoriesOf(after.replicas);
  if (after.leader_recovery_state != before.leader_recovery_state) {
    record.leader_recovery_state = after.leader_recovery_state;
  }
  records.push_back(EncodeMetadataRecord(record, 2));

  if (after.leader != before.leader && after.leader != kNoLeader) {
    ++total_[HasBroker(before.eligible_leader_replicas, after.leader) ? "elections from the ELR"
             : before.isr.empty() ? "elections of the last known leader"
                                  : "elections from the ISR"];
  }
  if (after.replicas.size() < before.replicas.size()) ++total_["removed replicas"];
  VLOG(1) << clock_.NowMs() << " ms: " << topic.name << "-" << index << " has leader "
          << after.leader << ", epochs " << after.leader_epoch << "/" << after.partition_epoch
          << ", replicas " << absl::StrJoin(after.replicas, ",") << ", ISR "
          << absl::StrJoin(after.isr, ",") << ", ELR "
          << absl::StrJoin(after.eligible_leader_replicas, ",");
  return after;
}

}  // namespace gyre::sim
