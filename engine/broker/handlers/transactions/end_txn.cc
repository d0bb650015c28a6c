#include "engine/broker/handlers/transactions/end_txn.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "engine/broker/api/rights.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/handlers/transactions/fenced_error.h"
#include "engine/broker/transactions/transaction_coordinator.h"
#include "engine/broker/transactions/transaction_messages.h"
#include "engine/broker/transactions/transaction_metadata.h"
#include "engine/record/transaction_marker.h"
#include "proto/end_txn.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int16_t kFirstEndTxnOfVersion2 = 5;

TransactionAnswer AnswerToEndTxn(RequestContext context) {
  return [context = std::move(context)](TransactionResult result) mutable {
    context.Reply(proto::EndTxnResponse{
        .error_code = FencedErrorFor(context.api(), context.version(), result.error),
        .producer_id = result.producer.id,
        .producer_epoch = result.producer.epoch});
  };
}

}  // namespace

void HandleEndTxn(const BrokerServices& services, RequestContext context) {
  proto::EndTxnRequest request;
  if (!context.Decode(request)) return;
  const bool is_allowed = Rights(services, context).AllowsTransactions(request.transactional_id);
  EndTransactionRequest end{.transactional_id = std::string(request.transactional_id),
                            .producer = {request.producer_id, request.producer_epoch},
                            .commits = request.committed,
                            .version = context.version() >= kFirstEndTxnOfVersion2
                                           ? TransactionVersion::k2
                                           : TransactionVersion::k1};
  TransactionAnswer answer = AnswerToEndTxn(std::move(context));
  if (!is_allowed) return answer({ErrorCode::kTransactionalIdAuthorizationFailed});
  if (end.transactional_id.empty()) return answer({ErrorCode::kInvalidRequest});
  if (end.version == TransactionVersion::k1 ||
      end.producer.epoch < TransactionMetadata::kLastEpoch) {
    return services.transactions->EndTransaction(std::move(end), std::move(answer));
  }
  services.provisioner->AllocateProducerId(
      [&services, end = std::move(end),
       answer = std::move(answer)](std::optional<int64_t> id) mutable {
        end.spare_producer_id = id;
        services.transactions->EndTransaction(std::move(end), std::move(answer));
      });
}

}  // namespace gyre
