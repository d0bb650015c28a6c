// All served APIs, gathered from the tables of the folders below. ApiVersions tells clients this
// list, and ApiRequestHandler refuses every other request.
//
// Threads: immutable.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SERVED_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SERVED_APIS_H_

#include "absl/types/span.h"
#include "engine/broker/api/served_api.h"

namespace gyre {

// The APIs of a single node, sorted by key.
absl::Span<const ServedApi> ServedApis();
// The APIs of a member of a cluster, sorted by key. They include those of a single node.
absl::Span<const ServedApi> ServedApisInCluster();

// Null when the API is not served. `key` may be any number.
const ServedApi* FindServedApi(ApiKey key, absl::Span<const ServedApi> apis = ServedApis());

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SERVED_APIS_H_
