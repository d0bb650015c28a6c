// The APIs that a member of a cluster forwards to the active controller (decision 0060). Their rows
// replace those of a single node. The controller checks the client's rights and the request.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FORWARDED_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FORWARDED_APIS_H_

#include "absl/types/span.h"
#include "engine/broker/api/served_api.h"

namespace gyre {

absl::Span<const ServedApi> ForwardedApis();

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FORWARDED_APIS_H_
