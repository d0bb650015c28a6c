#include "engine/broker/handlers/controller/delete_topics.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/api/rights.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/quotas/mutation_gate.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/delete_topics.h"

namespace gyre {

namespace {

constexpr int16_t kDeleteTopicsWithQuotaError = 5;
constexpr int16_t kFirstVersionWithIds = 6;

std::vector<TopicSelector> Selectors(const proto::DeleteTopicsRequest& request, int16_t version) {
  std::vector<TopicSelector> selectors;
  if (version < kFirstVersionWithIds) {
    for (absl::string_view name : request.topic_names) {
      selectors.push_back({std::string(name), Uuid::kZero});
    }
    return selectors;
  }
  for (const auto& topic : request.topics) {
    TopicSelector& selector = selectors.emplace_back();
    if (topic.name.has_value()) selector.name = std::string(*topic.name);
    selector.id = topic.topic_id;
  }
  return selectors;
}

// Null when the controller may have the selector.
std::optional<DeleteTopicResult> CheckRight(const Rights& rights, const MetadataImage& image,
                                            const TopicSelector& topic) {
  DeleteTopicResult refusal = {topic.name, topic.id, ErrorCode::kTopicAuthorizationFailed,
                               kTopicRefusal};
  const MetadataImage::TopicPtr of_id = image.FindTopic(topic.id);
  if (!topic.name.has_value() && of_id == nullptr) {
    if (topic.id.is_zero()) return std::nullopt;  // malformed, as the controller will say
    // The controller's image is newer, and may have a topic whose name cannot be checked here.
    return DeleteTopicResult{std::nullopt, topic.id, ErrorCode::kUnknownTopicId,
                             "This server does not host this topic ID."};
  }
  const std::string& name = topic.name.has_value() ? *topic.name : of_id->name;
  if (!rights.Allows(AclOperation::kDescribe, TopicResource(name))) return refusal;
  if (rights.Allows(AclOperation::kDelete, TopicResource(name))) return std::nullopt;
  if (image.FindTopic(name) == nullptr) {
    return DeleteTopicResult{name, topic.id, ErrorCode::kUnknownTopicOrPartition,
                             "This server does not host this topic-partition."};
  }
  refusal.name = name;
  return refusal;
}

// Removes the topics that the client may not delete, and returns their results.
std::vector<DeleteTopicResult> TakeRefused(const Rights& rights, const MetadataImage& image,
                                           std::vector<TopicSelector>& topics) {
  std::vector<DeleteTopicResult> refused;
  // The second question puts the use of the cluster's right into the audit log.
  if (rights.WouldAllow(AclOperation::kDelete, kClusterResource) &&
      rights.Allows(AclOperation::kDelete, kClusterResource)) {
    return refused;
  }
  std::erase_if(topics, [&](const TopicSelector& topic) {
    const std::optional<DeleteTopicResult> refusal = CheckRight(rights, image, topic);
    if (refusal.has_value()) refused.push_back(*refusal);
    return refusal.has_value();
  });
  return refused;
}

void Reply(RequestContext& context, const std::vector<DeleteTopicResult>& results) {
  proto::DeleteTopicsResponse response;
  response.responses.reserve(results.size());
  for (const DeleteTopicResult& result : results) {
    auto& topic = response.responses.emplace_back();
    topic.name.reset();
    if (result.name.has_value()) topic.name = absl::string_view(*result.name);
    topic.topic_id = result.id;
    topic.error_code = result.error;
    if (result.error != ErrorCode::kNone) topic.error_message = absl::string_view(result.message);
  }
  context.Reply(response);
}

}  // namespace

void HandleDeleteTopics(const BrokerServices& services, RequestContext context) {
  proto::DeleteTopicsRequest request;
  if (!context.Decode(request)) return;
  std::vector<TopicSelector> topics = Selectors(request, context.version());
  std::vector<DeleteTopicResult> refused =
      TakeRefused(Rights(services, context), *services.metadata.Current(), topics);
  context.ReleaseFrame();
  const MutationGate gate =
      context.MakeMutationGate(context.version() >= kDeleteTopicsWithQuotaError);
  services.controller->DeleteTopics(std::move(topics), gate,
                                    [context = std::move(context), refused = std::move(refused)](
                                        std::vector<DeleteTopicResult> results) mutable {
                                      results.insert(results.end(), refused.begin(), refused.end());
                                      Reply(context, results);
                                    });
}

}  // namespace gyre
