// ApiVersions (18): the served APIs and the cluster's feature levels. Normally a client's first
// request.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_API_VERSIONS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_API_VERSIONS_H_

#include <cstdint>

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/api/served_api.h"
#include "proto/api_versions.h"
#include "proto/wire/error_code.h"

namespace gyre {

void HandleApiVersions(const BrokerServices& services, RequestContext context);

// INVALID_REQUEST for a malformed name of the client's software. REBOOTSTRAP_REQUIRED when the
// client expects another cluster or node at this address (KIP-1242).
ErrorCode CheckApiVersionsRequest(const proto::ApiVersionsRequest& request, int16_t version,
                                  const BrokerConfig& config);

// The answer to a version that is not served: in version 0, with error 35 and
// ApiVersions' own range, so that the client can ask again. The body of such a
// request is never looked at.
void ReplyUnsupportedApiVersions(const ServedApi& api_versions, RequestContext context);

// [a-zA-Z0-9]([a-zA-Z0-9.-]*[a-zA-Z0-9])?
bool IsValidClientSoftware(absl::string_view text);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_API_VERSIONS_H_
