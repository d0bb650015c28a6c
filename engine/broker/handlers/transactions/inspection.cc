#include "engine/broker/handlers/transactions/inspection.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/limited_log.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/coordinator/coordinator_runtime.h"
#include "engine/broker/coordinator/shard_operation.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/transactions/transaction_coordinator.h"
#include "engine/broker/transactions/transaction_filter.h"
#include "engine/broker/transactions/transaction_metadata.h"
#include "engine/broker/transactions/transaction_table.h"
#include "engine/storage/directory/topic_partition.h"
#include "proto/describe_transactions.h"
#include "proto/list_transactions.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

struct DescribedTransaction {
  ErrorCode error = ErrorCode::kNone;
  TransactionMetadata metadata;
};
struct ListedTransaction {
  std::string id;
  int64_t producer_id;
  TransactionState state;
};
struct TransactionsOfShard {
  ErrorCode error = ErrorCode::kNone;
  std::vector<ListedTransaction> transactions;
};
struct TransactionListing {
  std::optional<TransactionFilter> filter;  // none: the pattern is refused
  std::vector<TransactionsOfShard> shards;
};
using DescribeTransactionsCall =
    SharedCall<proto::DescribeTransactionsRequest, std::vector<DescribedTransaction>>;
using ListTransactionsCall = SharedCall<proto::ListTransactionsRequest, TransactionListing>;

DescribedTransaction DescribeVisible(const TransactionTable& table, absl::string_view id,
                                     const Rights& rights) {
  const TransactionMetadata* const found = table.Find(id);
  if (found == nullptr) return {ErrorCode::kTransactionalIdNotFound};
  DescribedTransaction described{.metadata = *found};
  std::erase_if(described.metadata.partitions, [&rights](const TopicPartition& partition) {
    return !rights.WouldAllow(AclOperation::kDescribe, TopicResource(partition.topic));
  });
  return described;
}

proto::DescribeTransactionsResponse MakeDescribeTransactionsResponse(
    const DescribeTransactionsCall& call) {
  proto::DescribeTransactionsResponse response;
  for (size_t i = 0; i < call.result.size(); ++i) {
    const auto& [error, metadata] = call.result[i];
    response.transaction_states.push_back({error, call.request.transactional_ids[i]});
    if (error != ErrorCode::kNone) continue;
    auto& answer = response.transaction_states.back();
    answer.transaction_state = TransactionStateName(metadata.state);
    answer.transaction_timeout_ms = metadata.timeout_ms;
    answer.transaction_start_time_ms = metadata.start_time_ms;
    answer.producer_id = metadata.producer.id;
    answer.producer_epoch = metadata.producer.epoch;
    answer.topics =
        GroupByTopic(metadata.partitions, &proto::DescribeTransactionsResponse::Topic::partitions);
  }
  return response;
}

std::vector<ListedTransaction> ListVisibleTransactions(const TransactionTable& table,
                                                       const TransactionFilter& filter,
                                                       const Rights& rights) {
  std::vector<ListedTransaction> listed;
  table.ForEach([&](absl::string_view id, const TransactionMetadata& metadata) {
    // The right comes first: a pattern costs time only on the ids that its client may see.
    if (rights.WouldAllow(AclOperation::kDescribe, {AclResourceType::kTransactionalId, id}) &&
        filter.Passes(id, metadata)) {
      listed.push_back({std::string(id), metadata.producer.id, metadata.state});
    }
  });
  return listed;
}

proto::ListTransactionsResponse MakeListTransactionsResponse(const ListTransactionsCall& call) {
  if (!call.result.filter.has_value()) return {.error_code = ErrorCode::kInvalidRegularExpression};
  proto::ListTransactionsResponse response{.unknown_state_filters =
                                               call.result.filter->unknown_states()};
  for (const TransactionsOfShard& shard : call.result.shards) {
    if (shard.error == ErrorCode::kNotCoordinator) continue;
    if (shard.error != ErrorCode::kNone) return {.error_code = shard.error};
    for (const ListedTransaction& listed : shard.transactions) {
      response.transaction_states.push_back(
          {listed.id, listed.producer_id, TransactionStateName(listed.state)});
    }
  }
  return response;
}

}  // namespace

void HandleDescribeTransactions(const BrokerServices& services, RequestContext context) {
  const auto call =
      DescribeTransactionsCall::Decode(std::move(context), MakeDescribeTransactionsResponse);
  if (call == nullptr || !call->CheckItemCount(call->request.transactional_ids.size())) return;
  DropRepeated(call->request.transactional_ids);
  call->result.resize(call->request.transactional_ids.size());
  const Rights rights(services, call->context());
  for (size_t i = 0; i < call->result.size(); ++i) {
    const absl::string_view id = call->request.transactional_ids[i];
    if (!rights.Allows(AclOperation::kDescribe, {AclResourceType::kTransactionalId, id})) {
      call->result[i].error = ErrorCode::kTransactionalIdAuthorizationFailed;
    } else if (id.empty()) {
      call->result[i].error = ErrorCode::kInvalidRequest;
    } else {
      services.transactions->runtime().Run<TransactionTable>(
          id,
          [call, i, id, rights](TransactionTable& table) {
            call->result[i] = DescribeVisible(table, id, rights);
          },
          ReplaceOnError(call, call->result[i]));
    }
  }
}

void HandleListTransactions(const BrokerServices& services, RequestContext context) {
  const auto call = ListTransactionsCall::Decode(std::move(context), MakeListTransactionsResponse);
  if (call == nullptr) return;
  absl::StatusOr<TransactionFilter> filter =
      TransactionFilter::Make(call->request, services.clock.WallTimeMs());
  if (!filter.ok()) {
    // The response has no message.
    GYRE_LOG_EVERY(WARNING, 10) << "ListTransactions is refused: " << filter.status().message();
    return;
  }
  const std::vector<CoordinatorRuntime::ShardPtr> shards = services.transactions->runtime().All();
  call->result.filter = *std::move(filter);
  call->result.shards.resize(shards.size());
  const Rights rights(services, call->context());
  for (size_t i = 0; i < shards.size(); ++i) {
    shards[i]->Run(ShardOperation::Of<TransactionTable>(
        [call, i, rights](TransactionTable& table) {
          call->result.shards[i].transactions =
              ListVisibleTransactions(table, *call->result.filter, rights);
        },
        ReplaceOnError(call, call->result.shards[i])));
  }
}

}  // namespace gyre
