#include "engine/broker/handlers/transactions/init_producer_id.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "engine/broker/api/rights.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/handlers/transactions/fenced_error.h"
#include "engine/broker/transactions/transaction_coordinator.h"
#include "engine/broker/transactions/transaction_messages.h"
#include "proto/init_producer_id.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int kNoIdOrEpoch = -1;

void ReplyToInit(RequestContext& context, TransactionResult result) {
  context.Reply(proto::InitProducerIdResponse{
      .error_code = FencedErrorFor(context.api(), context.version(), result.error),
      .producer_id = result.producer.id,
      .producer_epoch = result.producer.epoch});
}

ErrorCode CheckInitRequest(const Rights& rights, const proto::InitProducerIdRequest& request) {
  if (request.transactional_id.has_value()) {
    if (!rights.AllowsTransactions(*request.transactional_id)) {
      return ErrorCode::kTransactionalIdAuthorizationFailed;
    }
  } else if (!rights.AllowsProducerId()) {
    return ErrorCode::kClusterAuthorizationFailed;
  }
  const bool has_id = request.producer_id != kNoIdOrEpoch;
  const bool has_epoch = request.producer_epoch != kNoIdOrEpoch;
  if (has_id != has_epoch || request.transactional_id == "") return ErrorCode::kInvalidRequest;
  return ErrorCode::kNone;
}

void InitIdempotentProducer(const BrokerServices& services, RequestContext context) {
  context.ReleaseFrame();
  services.provisioner->AllocateProducerId(
      [context = std::move(context)](std::optional<int64_t> id) mutable {
        // Kafka answers with this code when it has no id left, and clients try again.
        if (!id.has_value()) return ReplyToInit(context, {ErrorCode::kCoordinatorLoadInProgress});
        ReplyToInit(context, {.producer = {*id, 0}});
      });
}

// Only the shard knows whether the producer needs a new id. Ids are plentiful and come from memory,
// so every request brings one along and visits the shard once.
void InitTransactionalProducer(const BrokerServices& services, RequestContext context,
                               InitProducerRequest request) {
  services.provisioner->AllocateProducerId(
      [&services, context = std::move(context),
       request = std::move(request)](std::optional<int64_t> id) mutable {
        request.spare_producer_id = id;
        services.transactions->InitProducer(
            std::move(request), [context = std::move(context)](TransactionResult result) mutable {
              ReplyToInit(context, result);
            });
      });
}

}  // namespace

void HandleInitProducerId(const BrokerServices& services, RequestContext context) {
  proto::InitProducerIdRequest request;
  if (!context.Decode(request)) return;
  const ErrorCode error = CheckInitRequest(Rights(services, context), request);
  if (error != ErrorCode::kNone) return ReplyToInit(context, {error});
  if (!request.transactional_id.has_value()) {
    return InitIdempotentProducer(services, std::move(context));
  }
  InitProducerRequest init{std::string(*request.transactional_id), request.transaction_timeout_ms};
  if (request.producer_id != kNoIdOrEpoch) {
    init.producer = {request.producer_id, request.producer_epoch};
  }
  InitTransactionalProducer(services, std::move(context), std::move(init));
}

}  // namespace gyre
