#include "engine/broker/handlers/groups/offsets.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/coordinator/shard_operation.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/handlers/groups/group_call.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/record/transaction_marker.h"
#include "proto/offset_commit.h"
#include "proto/offset_delete.h"
#include "proto/txn_offset_commit.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int16_t kFirstCommitWithIds = 10;
constexpr int16_t kFirstTxnCommitWithLoading = 2;
constexpr int16_t kFirstTxnCommitWithAbortable = 4;
constexpr int16_t kFirstTxnCommitThatAddsPartition = 5;
constexpr int16_t kFirstTxnCommitWithIds = 6;  // and with the errors of KIP-848

template <typename Request>
struct ChangeResult {
  GroupTable::PartitionErrors errors;
  // Taken out of the request before the group sees the request.
  std::vector<typename Request::Topic> refused_topics;
  std::vector<typename Request::Topic> topics_with_unknown_ids;
  std::shared_ptr<const MetadataImage> owner_of_names;
};
template <typename Request>
using ChangeCall = SharedCall<Request, ChangeResult<Request>>;
using CommitCall = ChangeCall<proto::OffsetCommitRequest>;
using TxnCommitCall = ChangeCall<proto::TxnOffsetCommitRequest>;
using OffsetDeleteCall = ChangeCall<proto::OffsetDeleteRequest>;

// Fills in the topics' names, and sets aside the topics that have none.
template <typename Request>
void ResolveTopicIds(const MetadataCache& metadata, ChangeCall<Request>& call) {
  call.result.owner_of_names = metadata.Current();
  for (auto& topic : call.request.topics)
    topic.name = TopicNameOf(topic.topic_id, *call.result.owner_of_names);
  std::erase_if(call.request.topics, [&](const auto& topic) {
    if (!topic.name.empty()) return false;
    call.result.topics_with_unknown_ids.push_back(topic);
    return true;
  });
}

template <typename Request>
void SetAsideUnreadableTopics(const Rights& rights, ChangeCall<Request>& call) {
  std::erase_if(call.request.topics, [&](const auto& topic) {
    if (rights.Allows(AclOperation::kRead, TopicResource(topic.name))) return false;
    call.result.refused_topics.push_back(topic);
    return true;
  });
}

template <typename Request>
size_t TopicAndPartitionCount(const Request& request) {
  size_t count = request.topics.size();
  for (const auto& topic : request.topics) count += topic.partitions.size();
  return count;
}

// Repeats the partitions of `topics` in `response`; `error_of(n)` is the error of the nth.
template <typename Topics, typename Response, typename ErrorOf>
void AnswerTopics(const Topics& topics, Response& response, ErrorOf error_of) {
  size_t index = 0;
  for (const auto& topic : topics) {
    if (topic.partitions.empty()) continue;
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    if constexpr (requires { topic.topic_id; }) answered.topic_id = topic.topic_id;
    answered.partitions.reserve(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      answered.partitions.push_back({partition.partition_index, error_of(index++)});
    }
  }
}

template <typename Request, typename ErrorOf>
typename Request::Response AnswerEachPartition(const ChangeCall<Request>& call, ErrorOf error_of) {
  typename Request::Response response;
  AnswerTopics(call.request.topics, response, error_of);
  AnswerTopics(call.result.refused_topics, response,
               [](size_t) { return ErrorCode::kTopicAuthorizationFailed; });
  AnswerTopics(call.result.topics_with_unknown_ids, response,
               [](size_t) { return ErrorCode::kUnknownTopicId; });
  return response;
}

proto::OffsetCommitResponse MakeCommitResponse(const CommitCall& call) {
  return AnswerEachPartition(call, [&](size_t index) { return call.result.errors.Of(index); });
}

// The error that a client of this version of TxnOffsetCommit acts on rightly.
ErrorCode TxnCommitErrorIn(int16_t version, ErrorCode error) {
  using enum ErrorCode;
  // The transaction's coordinator could not be reached, and the group's has not moved.
  if (error == kNetworkException) error = kCoordinatorLoadInProgress;
  if (error == kCoordinatorLoadInProgress && version < kFirstTxnCommitWithLoading) {
    return kCoordinatorNotAvailable;
  }
  if (error == kTransactionAbortable && version < kFirstTxnCommitWithAbortable)
    return kInvalidTxnState;
  if ((error == kGroupIdNotFound || error == kStaleMemberEpoch) &&
      version < kFirstTxnCommitWithIds) {
    return kIllegalGeneration;
  }
  return error;
}

proto::TxnOffsetCommitResponse MakeTxnCommitResponse(const TxnCommitCall& call) {
  return AnswerEachPartition(call, [&](size_t index) {
    return TxnCommitErrorIn(call.version(), call.result.errors.Of(index));
  });
}

proto::OffsetDeleteResponse MakeDeleteResponse(const OffsetDeleteCall& call) {
  const GroupTable::PartitionErrors& errors = call.result.errors;
  if (errors.of_group != ErrorCode::kNone) return {.error_code = errors.of_group};
  return AnswerEachPartition(call, [&](size_t index) { return errors.Of(index); });
}

}  // namespace

void HandleOffsetCommit(const BrokerServices& services, RequestContext context) {
  InlineLane* const inline_lane = context.inline_lane();
  auto call = CommitCall::Decode(std::move(context), MakeCommitResponse);
  if (call == nullptr || !call->CheckItemCount(TopicAndPartitionCount(call->request))) return;
  const Rights rights(services, call->context());
  if (!CheckGroupRight(rights, AclOperation::kRead, call->request.group_id, call->result.errors))
    return;
  if (call->version() >= kFirstCommitWithIds) ResolveTopicIds(services.metadata, *call);
  SetAsideUnreadableTopics(rights, *call);
  CommitCall& commit = *call;  // The operation borrows the call from its `done`.
  services.groups->Run(
      commit.request.group_id,
      [&commit](GroupTable& table) {
        commit.result.errors = table.CommitOffsets(commit.request, commit.version());
      },
      ReplaceOnError(std::move(call), commit.result.errors), inline_lane);
}

void HandleTxnOffsetCommit(const BrokerServices& services, RequestContext context) {
  const auto call = TxnCommitCall::Decode(std::move(context), MakeTxnCommitResponse);
  if (call == nullptr || !call->CheckItemCount(TopicAndPartitionCount(call->request))) return;
  const proto::TxnOffsetCommitRequest& request = call->request;
  GroupTable::PartitionErrors& errors = call->result.errors;
  const Rights rights(services, call->context());
  if (!rights.AllowsTransactions(request.transactional_id)) {
    errors.of_group = ErrorCode::kTransactionalIdAuthorizationFailed;
    return;
  }
  if (!CheckGroupRight(rights, AclOperation::kRead, request.group_id, errors)) return;
  if (call->version() >= kFirstTxnCommitWithIds) ResolveTopicIds(services.metadata, *call);
  SetAsideUnreadableTopics(rights, *call);
  if (request.topics.empty()) return;
  auto done = ReplaceOnError(call, errors);
  const CoordinatorRuntime::ShardPtr shard = services.groups->runtime().Find(request.group_id);
  if (shard == nullptr) return done(ErrorCode::kNotCoordinator);
  const auto commit = [call](GroupTable& table) {
    call->result.errors = table.CommitOffsets(call->request);
  };
  shard->RunInTransaction(
      {.channel = services.transaction_channel,
       .transactional_id = std::string(request.transactional_id),
       .producer = {request.producer_id, request.producer_epoch},
       .version = call->version() >= kFirstTxnCommitThatAddsPartition ? TransactionVersion::k2
                                                                      : TransactionVersion::k1},
      ShardOperation::Of<GroupTable>(commit, std::move(done)));
}

void HandleOffsetDelete(const BrokerServices& services, RequestContext context) {
  const auto call = OffsetDeleteCall::Decode(std::move(context), MakeDeleteResponse);
  if (call == nullptr || !call->CheckItemCount(TopicAndPartitionCount(call->request))) return;
  const Rights rights(services, call->context());
  if (!CheckGroupRight(rights, AclOperation::kDelete, call->request.group_id, call->result.errors))
    return;
  SetAsideUnreadableTopics(rights, *call);
  if (call->request.group_id.empty()) {
    call->result.errors.of_group = ErrorCode::kInvalidGroupId;
    return;
  }
  services.groups->Run(
      call->request.group_id,
      [call](GroupTable& table) { call->result.errors = table.DeleteOffsets(call->request); },
      ReplaceOnError(call, call->result.errors));
}

}  // namespace gyre
