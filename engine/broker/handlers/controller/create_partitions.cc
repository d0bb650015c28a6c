#include "engine/broker/handlers/controller/create_partitions.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/quotas/mutation_gate.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/create_partitions.h"

namespace gyre {

namespace {

constexpr int16_t kCreatePartitionsWithQuotaError = 3;

NewPartitions ToNewPartitions(const proto::CreatePartitionsRequest::Topic& topic) {
  NewPartitions wanted{std::string(topic.name), topic.count};
  if (!topic.assignments.has_value()) return wanted;
  auto& assignments = wanted.assignments.emplace();
  for (const auto& assignment : *topic.assignments) assignments.push_back(assignment.broker_ids);
  return wanted;
}

void AddResults(const std::vector<NewPartitionsResult>& results,
                proto::CreatePartitionsResponse& response) {
  for (const NewPartitionsResult& result : results) {
    auto& topic = response.results.emplace_back();
    topic.name = result.name;
    topic.error_code = result.error;
    if (result.error != ErrorCode::kNone) topic.error_message = result.message;
  }
}

}  // namespace

void HandleCreatePartitions(const BrokerServices& services, RequestContext context) {
  proto::CreatePartitionsRequest request;
  if (!context.Decode(request)) return;
  std::map<absl::string_view, int> occurrences;
  for (const auto& topic : request.topics) ++occurrences[topic.name];
  std::vector<NewPartitionsResult> refused;
  for (const auto& [name, count] : occurrences) {
    if (count == 1) continue;
    refused.push_back({std::string(name), ErrorCode::kInvalidRequest, "Duplicate topic name."});
  }
  const Rights rights(services, context);
  std::vector<NewPartitions> topics;
  for (const auto& topic : request.topics) {
    if (occurrences[topic.name] > 1) continue;
    if (rights.Allows(AclOperation::kAlter, TopicResource(topic.name))) {
      topics.push_back(ToNewPartitions(topic));
    } else {
      refused.push_back(
          {std::string(topic.name), ErrorCode::kTopicAuthorizationFailed, kTopicRefusal});
    }
  }
  context.ReleaseFrame();
  const MutationGate gate =
      context.MakeMutationGate(context.version() >= kCreatePartitionsWithQuotaError);
  auto reply = [context = std::move(context), refused = std::move(refused)](
                   const std::vector<NewPartitionsResult>& results) mutable {
    proto::CreatePartitionsResponse response;
    AddResults(refused, response);
    AddResults(results, response);
    context.Reply(response);
  };
  services.controller->CreatePartitions(std::move(topics), request.validate_only, gate,
                                        std::move(reply));
}

}  // namespace gyre
