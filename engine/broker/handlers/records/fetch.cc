#include "engine/broker/handlers/records/fetch.h"

#include "engine/base/ref_ptr.h"
#include "engine/broker/handlers/records/fetch_operation.h"
#include "proto/fetch.h"

namespace gyre {

namespace {

constexpr int32_t kNewSession = 0;
constexpr int32_t kNoSession = -1;

}  // namespace

void HandleFetch(const BrokerServices& services, RequestContext context) {
  proto::FetchRequest request;
  if (!context.Decode(request)) return;
  // Epochs 0 and -1 mark a full fetch, whose answer declines a session with the id 0. Any other
  // epoch continues a session, and this broker keeps none.
  if (request.session_epoch != kNewSession && request.session_epoch != kNoSession) {
    proto::FetchResponse response;
    response.error_code = ErrorCode::kFetchSessionIdNotFound;
    return context.Reply(response);
  }
  MakeRef<FetchOperation>(services, std::move(context), request)->Start();
}

}  // namespace gyre
