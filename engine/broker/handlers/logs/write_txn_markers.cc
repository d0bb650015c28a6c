#include "engine/broker/handlers/logs/write_txn_markers.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/limited_log.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/transactions/channel/transaction_channel.h"
#include "engine/record/transaction_marker.h"
#include "proto/write_txn_markers.h"

namespace gyre {
namespace {

using AskedMarker = proto::WriteTxnMarkersRequest::Marker;
// The result has an error for each partition of each marker.
using MarkersCall = SharedCall<proto::WriteTxnMarkersRequest, std::vector<std::vector<ErrorCode>>>;

proto::WriteTxnMarkersResponse DescribeMarkerWrites(const MarkersCall& call) {
  proto::WriteTxnMarkersResponse response;
  // Kafka's coordinator may name a producer twice, and reads only one entry for each producer.
  std::map<int64_t, size_t> positions;
  for (size_t m = 0; m < call.request.markers.size(); ++m) {
    const AskedMarker& asked = call.request.markers[m];
    const auto [position, is_new] = positions.try_emplace(asked.producer_id, positions.size());
    if (is_new) response.markers.push_back({.producer_id = asked.producer_id});
    auto& marker = response.markers[position->second];
    auto error = call.result[m].begin();
    for (const auto& asked_topic : asked.topics) {
      auto& topic = marker.topics.emplace_back();
      topic.name = asked_topic.name;
      for (const int32_t index : asked_topic.partition_indexes) {
        topic.partitions.push_back({.partition_index = index, .error_code = *error++});
      }
    }
  }
  return response;
}

std::vector<TopicPartition> PartitionsOfMarker(const AskedMarker& asked) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : asked.topics) {
    // A huge name must not be copied for each partition, and is just as unknown when cut.
    const std::string name(topic.name.substr(0, kMaxTopicNameLength + 1));
    for (const int32_t index : topic.partition_indexes) partitions.push_back({name, index});
  }
  return partitions;
}

TransactionMarker AsTransactionMarker(const AskedMarker& asked) {
  return {
      .producer = {asked.producer_id, asked.producer_epoch},
      .coordinator_epoch = asked.coordinator_epoch,
      .commits = asked.transaction_result,
      .version = asked.transaction_version >= 2 ? TransactionVersion::k2 : TransactionVersion::k1};
}

bool MayWriteMarkers(const Rights& rights) {
  return rights.WouldAllow(AclOperation::kAlter, kClusterResource)
             ? rights.Allows(AclOperation::kAlter, kClusterResource)
             : rights.Allows(AclOperation::kClusterAction, kClusterResource);
}

}  // namespace

void HandleWriteTxnMarkers(const BrokerServices& services, RequestContext context) {
  const bool is_single_node = services.forwarder == nullptr;
  if (!is_single_node &&
      Rights(services, context).WouldAllow(AclOperation::kClusterAction, kClusterResource)) {
    context.ExemptFromQuotas();
  }
  const auto call = MarkersCall::Decode(std::move(context), &DescribeMarkerWrites);
  if (call == nullptr) return;
  const bool is_allowed = MayWriteMarkers(Rights(services, call->context()));
  call->result.resize(call->request.markers.size());
  for (size_t m = 0; m < call->result.size(); ++m) {
    const TransactionMarker marker = AsTransactionMarker(call->request.markers[m]);
    std::vector<TopicPartition> partitions = PartitionsOfMarker(call->request.markers[m]);
    std::vector<ErrorCode>& errors = call->result[m];
    errors.assign(partitions.size(),
                  is_allowed ? ErrorCode::kInvalidRequest : ErrorCode::kClusterAuthorizationFailed);
    if (!is_allowed || marker.producer.id < 0 || marker.producer.epoch < 0) continue;
    // In a cluster, the other brokers send markers all the time.
    if (is_single_node) {
      GYRE_LOG_EVERY(INFO, 1) << "a client has asked to " << (marker.commits ? "commit" : "abort")
                              << " the transaction of producer " << marker.producer.id << " in "
                              << partitions.size() << " partitions";
    }
    services.transaction_channel->local().WriteMarkers(
        marker, std::move(partitions),
        [call, &errors](std::vector<ErrorCode> written) { errors = std::move(written); });
  }
}

}  // namespace gyre
