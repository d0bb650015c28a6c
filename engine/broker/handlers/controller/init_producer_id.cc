#include "engine/broker/handlers/controller/init_producer_id.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "engine/broker/api/rights.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/security/acl/acl.h"
#include "glog/logging.h"
#include "proto/init_producer_id.h"

namespace gyre {

namespace {

constexpr int kNoIdOrEpoch = -1;

void Refuse(RequestContext& context, ErrorCode error) {
  proto::InitProducerIdResponse response;
  response.error_code = error;
  response.producer_epoch = kNoIdOrEpoch;
  context.Reply(response);
}

}  // namespace

void HandleInitProducerId(const BrokerServices& services, RequestContext context) {
  proto::InitProducerIdRequest request;
  if (!context.Decode(request)) return;
  const Rights rights(services, context);
  if (const auto& id = request.transactional_id) {
    if (!rights.Allows(AclOperation::kWrite, {AclResourceType::kTransactionalId, *id})) {
      return Refuse(context, ErrorCode::kTransactionalIdAuthorizationFailed);
    }
  } else if (!rights.AllowsProducerId()) {
    return Refuse(context, ErrorCode::kClusterAuthorizationFailed);
  }
  const bool has_id = request.producer_id != kNoIdOrEpoch;
  const bool has_epoch = request.producer_epoch != kNoIdOrEpoch;
  if (has_id != has_epoch || request.transactional_id == "") {
    return Refuse(context, ErrorCode::kInvalidRequest);
  }
  if (request.transactional_id.has_value()) {
    // The response has no message. This code points at the transactional id and is not retriable.
    LOG_EVERY_N(WARNING, 1000)
        << "the producer at " << context.session().peer.ToString()
        << " is refused: this broker has no transactions; remove the producer's transactional.id";
    return Refuse(context, ErrorCode::kTransactionalIdAuthorizationFailed);
  }
  context.ReleaseFrame();
  services.controller->AllocateProducerId(
      [context = std::move(context)](std::optional<int64_t> id) mutable {
        // Kafka answers with this code when it has no id left, and clients try again.
        if (!id.has_value()) return Refuse(context, ErrorCode::kCoordinatorLoadInProgress);
        proto::InitProducerIdResponse response;
        response.producer_id = *id;
        context.Reply(response);
      });
}

}  // namespace gyre
