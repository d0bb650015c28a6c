#include "engine/broker/handlers/cluster/metadata.h"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/internal_topics.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/controller/requester.h"
#include "engine/broker/handlers/cluster/partition_answers.h"
#include "engine/broker/metadata/listener_brokers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/metadata.h"

namespace gyre {

namespace {

using proto::MetadataRequest;
using proto::MetadataResponse;
using TopicPtr = MetadataImage::TopicPtr;

// Older requests cannot say that a topic is not to be created, or name an id.
constexpr int16_t kFirstVersionWithCreationFlag = 4;
constexpr int16_t kFirstVersionWithTopicIds = 12;
constexpr int16_t kFirstVersionWithListenerNotFound = 6;

// Builds the response; keeps the topics whose names it points to.
class Builder {
 public:
  Builder(const BrokerServices& services, const RequestContext& context,
          const MetadataRequest& request)
      : services_(services),
        rights_(services, context),
        request_(request),
        version_(context.version()),
        brokers_(services.metadata.Current(), context.session().listener->bound.listener_name) {
    for (const BrokerAddress& broker : brokers_.all()) {
      if (broker.is_fenced) continue;
      response_.brokers.push_back(
          {.node_id = broker.id, .host = broker.host, .port = broker.port, .rack = broker.rack});
    }
    response_.cluster_id = absl::string_view(services.config.cluster_id);
    response_.controller_id = ControllerIdFor(services.config, brokers_);
    if (request.include_cluster_authorized_operations) {
      response_.cluster_authorized_operations = rights_.OperationsOn(kClusterResource);
    }
  }

  void AddAll() {
    for (TopicPtr& topic : brokers_.image().Topics()) {
      if (rights_.WouldAllow(AclOperation::kDescribe, TopicResource(topic->name))) {
        Add(std::move(topic));
      }
    }
  }

  void AddByName(absl::string_view name, bool may_create) {
    if (!MayDescribe(name)) return Refuse(name, Uuid::kZero);
    if (TopicPtr topic = brokers_.image().FindTopic(name)) return Add(std::move(topic));
    if (may_create &&
        !rights_.AllowsOnClusterOrTopic(AclOperation::kCreate, AclOperation::kCreate, name)) {
      return Refuse(name, Uuid::kZero);
    }
    auto& result = AddError(ErrorCode::kUnknownTopicOrPartition, name, Uuid::kZero);
    if (WhyTopicNameIsInvalid(name) != nullptr) {
      result.error_code = ErrorCode::kInvalidTopic;
    } else if (may_create && name != kMetadataTopicName) {
      to_create_.push_back(AutoCreatedTopic(name, services_.config));
    }
  }

  void AddById(const Uuid& id) {
    if (TopicPtr topic = brokers_.image().FindTopic(id)) {
      if (!MayDescribe(topic->name)) return Refuse(std::nullopt, id);
      return Add(std::move(topic));
    }
    AddError(ErrorCode::kUnknownTopicId, std::nullopt, id);
  }

  MetadataResponse::Topic& AddError(ErrorCode error, std::optional<absl::string_view> name,
                                    const Uuid& id) {
    auto& result = response_.topics.emplace_back();
    result.error_code = error;
    result.name = name;
    result.topic_id = id;
    result.is_internal = name.has_value() && IsInternalTopic(*name);
    if (name.has_value() && request_.include_topic_authorized_operations) {
      result.topic_authorized_operations = rights_.OperationsOn(TopicResource(*name));
    }
    return result;
  }

  const MetadataResponse& response() const { return response_; }
  std::vector<NewTopic>& to_create() { return to_create_; }

 private:
  bool MayDescribe(absl::string_view topic) const {
    return rights_.Allows(AclOperation::kDescribe, TopicResource(topic));
  }

  // The answer repeats only the name or the id that the client sent.
  void Refuse(std::optional<absl::string_view> name, const Uuid& id) {
    response_.topics.push_back(
        {.error_code = ErrorCode::kTopicAuthorizationFailed, .name = name, .topic_id = id});
  }

  void Add(TopicPtr topic) {
    auto& result = response_.topics.emplace_back();
    result.name = absl::string_view(topic->name);
    result.topic_id = topic->id;
    result.is_internal = IsInternalTopic(topic->name);
    if (request_.include_topic_authorized_operations) {
      result.topic_authorized_operations = rights_.OperationsOn(TopicResource(topic->name));
    }
    result.partitions.reserve(topic->partitions.size());
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      AddPartition(*topic, static_cast<int32_t>(i), result);
    }
    topics_.push_back(std::move(topic));
  }

  void AddPartition(const TopicImage& topic, int32_t index, MetadataResponse::Topic& result) {
    const PartitionImage* const partition = PartitionOf(&topic, index);
    if (partition == nullptr) return;
    auto& out = result.partitions.emplace_back();
    DescribePartition(services_, brokers_, topic, index, out);
    if (out.leader_id == kNoLeader) out.error_code = WhyUnavailable(partition->leader);
    if (version_ == 0 && services_.config.cluster.is_member()) HideAbsentReplicas(out);
  }

  // Clients of version 0 expect every replica in the list of brokers.
  void HideAbsentReplicas(MetadataResponse::Partition& partition) const {
    const auto is_absent = [this](int32_t id) { return brokers_.FindLive(id) == nullptr; };
    std::erase_if(partition.isr_nodes, is_absent);
    if (std::erase_if(partition.replica_nodes, is_absent) > 0 && partition.leader_id != kNoLeader) {
      partition.error_code = ErrorCode::kReplicaNotAvailable;
    }
  }

  ErrorCode WhyUnavailable(int32_t leader) const {
    const auto& registered = brokers_.image().brokers();
    const auto broker = registered.find(leader);
    const bool lacks_listener = broker != registered.end() && !broker->second.fenced &&
                                brokers_.FindLive(leader) == nullptr;
    return lacks_listener && version_ >= kFirstVersionWithListenerNotFound
               ? ErrorCode::kListenerNotFound
               : ErrorCode::kLeaderNotAvailable;
  }

  const BrokerServices& services_;
  const Rights rights_;
  const MetadataRequest& request_;
  const int16_t version_;
  const ListenerBrokers brokers_;
  std::vector<TopicPtr> topics_;
  std::vector<NewTopic> to_create_;
  MetadataResponse response_;
};

using Topics = std::vector<MetadataRequest::Topic>;

// Versions 10 and 11 have the id field but not its meaning, and no null name.
const char* WhyTopicIsRefused(const MetadataRequest::Topic& topic, int16_t version) {
  if (version >= kFirstVersionWithTopicIds) return nullptr;
  if (!topic.name.has_value()) return "null topic name";
  if (!topic.topic_id.is_zero()) return "topic id";
  return nullptr;
}

bool AnyRefused(const Topics& topics, int16_t version) {
  for (const MetadataRequest::Topic& topic : topics) {
    if (WhyTopicIsRefused(topic, version) != nullptr) return true;
  }
  return false;
}

void AddRequested(const BrokerServices& services, const RequestContext& context,
                  const Topics& topics, bool allow_creation, Builder& builder) {
  if (AnyRefused(topics, context.version())) {
    for (const MetadataRequest::Topic& topic : topics) {
      builder.AddError(ErrorCode::kInvalidRequest, topic.name.value_or(""), topic.topic_id);
    }
    return;
  }
  // As in Kafka, a request with any topic id is answered for its ids only, not for its names.
  const bool by_id = absl::c_any_of(
      topics, [](const MetadataRequest::Topic& topic) { return !topic.topic_id.is_zero(); });
  const bool may_create = services.config.auto_create_topics_enable &&
                          (context.version() < kFirstVersionWithCreationFlag || allow_creation);
  std::set<absl::string_view> seen_names;
  std::set<Uuid> seen_ids;
  for (const MetadataRequest::Topic& topic : topics) {
    if (by_id) {
      const bool is_new = !topic.topic_id.is_zero() && seen_ids.insert(topic.topic_id).second;
      if (is_new) builder.AddById(topic.topic_id);
    } else if (seen_names.insert(topic.name.value_or("")).second) {
      builder.AddByName(topic.name.value_or(""), may_create);
    }
  }
}

}  // namespace

void HandleMetadata(const BrokerServices& services, RequestContext context) {
  MetadataRequest request;
  if (!context.Decode(request)) return;
  Builder builder(services, context, request);
  // Version 0 has no null: there an empty list asks for everything.
  const bool all =
      !request.topics.has_value() || (context.version() == 0 && request.topics->empty());
  if (all) {
    builder.AddAll();
  } else {
    AddRequested(services, context, *request.topics, request.allow_auto_topic_creation, builder);
  }
  if (builder.to_create().empty()) return context.Reply(builder.response());
  Requester client = Requester::Of(context.session(), context.client_id());
  // The client is told "unknown topic" and asks again; by then the topic exists.
  context.Reply(builder.response());
  services.provisioner->CreateTopicsFor(std::move(client),
                                        context.MakeMutationGate(/*may_refuse=*/true),
                                        std::move(builder.to_create()));
}

}  // namespace gyre
