#include "engine/broker/handlers/controller/list_config_resources.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/list_config_resources.h"

namespace gyre {

void HandleListConfigResources(const BrokerServices& services, RequestContext context) {
  using Type = ConfigResourceType;
  proto::ListConfigResourcesRequest request;
  if (!context.Decode(request)) return;
  if (!Rights(services, context).Allows(AclOperation::kDescribeConfigs, kClusterResource)) {
    return context.Reply(
        proto::ListConfigResourcesResponse{.error_code = ErrorCode::kClusterAuthorizationFailed});
  }
  const std::set<Type> known = {Type::kTopic, Type::kBroker, Type::kBrokerLogger,
                                Type::kClientMetrics, Type::kGroup};
  std::set<Type> wanted;
  for (const int8_t type : request.resource_types) wanted.insert(static_cast<Type>(type));
  if (context.version() == 0) wanted = {Type::kClientMetrics};
  if (wanted.empty()) wanted = known;

  proto::ListConfigResourcesResponse response;
  if (!std::ranges::includes(known, wanted)) {
    response.error_code = ErrorCode::kUnsupportedVersion;
    return context.Reply(response);
  }
  const auto add = [&](Type type, absl::string_view name) {
    if (!wanted.contains(type)) return;
    response.config_resources.push_back(
        {.resource_name = name, .resource_type = static_cast<int8_t>(type)});
  };
  const std::shared_ptr<const MetadataImage> image = services.metadata.Current();
  for (const auto& [resource, configs] : image->other_configs()) {
    if (resource.type != Type::kBroker) add(resource.type, resource.name);
  }
  std::vector<std::string> brokers;
  if (services.config.cluster.is_member()) {
    for (const auto& [id, broker] : image->brokers()) brokers.push_back(absl::StrCat(id));
  } else {
    brokers.push_back(ThisBrokerResource(services.config).name);
  }
  for (const std::string& broker : brokers) add(Type::kBrokerLogger, broker);
  for (const std::string& broker : brokers) add(Type::kBroker, broker);
  for (const MetadataImage::TopicPtr& topic : image->Topics()) add(Type::kTopic, topic->name);
  context.Reply(response);
}

}  // namespace gyre
