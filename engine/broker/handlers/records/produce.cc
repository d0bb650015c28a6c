#include "engine/broker/handlers/records/produce.h"

#include <optional>
#include <utility>

#include "engine/base/ref_ptr.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/handlers/records/expanded_batches.h"
#include "engine/broker/handlers/records/produce_operation.h"
#include "engine/broker/handlers/records/transactional_appends.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/record/legacy_message.h"
#include "engine/record/record_batch.h"
#include "engine/record/transaction_marker.h"
#include "proto/produce.h"

namespace gyre {

namespace {

struct TransactionalProducers {
  std::optional<ProducerIdAndEpoch> first;
  bool has_others = false;
};

TransactionalProducers FindTransactionalProducers(const proto::ProduceRequest& request) {
  TransactionalProducers found;
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      const absl::string_view records = partition.records.bytes();
      if (records.size() < batch::kHeaderBytes) continue;
      const RecordBatchView header(records);
      if (!header.is_transactional() || IsLegacyMagic(header.magic())) continue;
      const ProducerIdAndEpoch producer = {header.producer_id(), header.producer_epoch()};
      if (!found.first.has_value()) found.first = producer;
      found.has_others |= producer != *found.first;
    }
  }
  return found;
}

bool MayUseTransactionalId(const Rights& rights, std::optional<absl::string_view> id) {
  return id.has_value() &&
         rights.Allows(AclOperation::kWrite, {AclResourceType::kTransactionalId, *id});
}

// An error of the request as a whole is reported for every partition. As in Kafka, a transactional
// id counts only beside a transactional batch.
ErrorCode CheckRequest(const Rights& rights, const proto::ProduceRequest& request,
                       const TransactionalProducers& producers) {
  if (producers.first.has_value() && !MayUseTransactionalId(rights, request.transactional_id)) {
    return ErrorCode::kTransactionalIdAuthorizationFailed;
  }
  if (request.acks < kAcksAll || request.acks > 1) return ErrorCode::kInvalidRequiredAcks;
  return producers.has_others ? ErrorCode::kInvalidProducerIdMapping : ErrorCode::kNone;
}

}  // namespace

void HandleProduce(const BrokerServices& services, RequestContext context) {
  proto::ProduceRequest request;
  if (!context.Decode(request)) return;
  ExpandedBatches expanded;
  if (context.starts_on_processor() && !expanded.TryExpand(request)) {
    // Restarted requests run one at a time, so a connection gets no second trial.
    context.session().marks.Set(SessionMarks::kHadLongRequest, true);
    if (context.TryRestartOnHandler()) return;
  }
  const TransactionalProducers producers = FindTransactionalProducers(request);
  const ErrorCode error = CheckRequest(Rights(services, context), request, producers);
  const auto operation = MakeRef<ProduceOperation>(services, std::move(context), request);
  operation->Prepare(request, error);
  if (error != ErrorCode::kNone || !producers.first.has_value()) return operation->Start(expanded);
  operation->StartInTransaction({request.transactional_id.value_or(""), *producers.first});
}

}  // namespace gyre
