#include "engine/broker/handlers/controller/delete_topics.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/quotas/mutation_gate.h"
#include "proto/delete_topics.h"

namespace gyre {

namespace {

constexpr int16_t kFirstVersionWithQuotaError = 5;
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
  context.ReleaseFrame();
  const MutationGate gate =
      context.MakeMutationGate(context.version() >= kFirstVersionWithQuotaError);
  services.controller->DeleteTopics(
      std::move(topics), gate,
      [context = std::move(context)](const std::vector<DeleteTopicResult>& results) mutable {
        Reply(context, results);
      });
}

}  // namespace gyre
