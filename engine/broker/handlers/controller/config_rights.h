// The right to a resource's configs. Topics and groups have their own ACLs; every other resource
// belongs to the cluster.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CONFIG_RIGHTS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CONFIG_RIGHTS_H_

#include <optional>

#include "engine/broker/api/rights.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/wire/error_code.h"

namespace gyre {

// Null when the client has the right.
inline std::optional<ConfigRefusal> CheckConfigRight(const Rights& rights, AclOperation operation,
                                                     const ConfigResource& resource) {
  if (resource.type == ConfigResourceType::kTopic) {
    if (rights.Allows(operation, TopicResource(resource.name))) return std::nullopt;
    return ConfigRefusal{ErrorCode::kTopicAuthorizationFailed, kTopicRefusal};
  }
  if (resource.type == ConfigResourceType::kGroup) {
    if (rights.Allows(operation, GroupResource(resource.name))) return std::nullopt;
    return ConfigRefusal{ErrorCode::kGroupAuthorizationFailed, kGroupRefusal};
  }
  if (rights.Allows(operation, kClusterResource)) return std::nullopt;
  return ConfigRefusal{ErrorCode::kClusterAuthorizationFailed, kClusterRefusal};
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CONFIG_RIGHTS_H_
