#include "engine/broker/handlers/logs/delete_records.h"

#include <utility>

#include <cstdint>

#include "engine/broker/api/rights.h"
#include "engine/broker/handlers/logs/gathered_records.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "glog/logging.h"
#include "proto/delete_records.h"

namespace gyre {
namespace {

constexpr int64_t kUpToHighWatermark = -1;
constexpr int64_t kNoLowWatermark = -1;

proto::DeleteRecordsResponse::Partition Delete(
    const ReplicaManager& replicas, absl::string_view topic,
    const proto::DeleteRecordsRequest::Partition& asked) {
  const int32_t index = asked.partition_index;
  const PartitionRef partition = replicas.Find(topic, index);
  if (!partition) return {index, kNoLowWatermark, replicas.WhyMissing(topic, index)};
  if (IsInternalTopic(topic)) return {index, kNoLowWatermark, ErrorCode::kInvalidTopic};
  const ErrorCode error = partition->DeleteRecordsBefore(
      asked.offset == kUpToHighWatermark ? partition->high_watermark() : Offset(asked.offset));
  if (error != ErrorCode::kNone) return {index, kNoLowWatermark, error};
  return {index, partition->log().log_start_offset(), ErrorCode::kNone};
}

void WithdrawSuccesses(proto::DeleteRecordsResponse& response) {
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::kNone) continue;
      partition.error_code = ErrorCode::kKafkaStorageError;
      partition.low_watermark = kNoLowWatermark;
    }
  }
}

void Answer(const BrokerServices& services, RequestContext context,
            const proto::DeleteRecordsRequest& request) {
  const Rights rights(services, context);
  proto::DeleteRecordsResponse response;
  bool any_is_allowed = false;
  for (const auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    const bool is_allowed = rights.Allows(AclOperation::kDelete, TopicResource(topic.name));
    any_is_allowed |= is_allowed;
    for (const auto& asked : topic.partitions) {
      if (is_allowed) {
        out.partitions.push_back(Delete(services.replicas, topic.name, asked));
      } else {
        out.partitions.push_back(
            {asked.partition_index, kNoLowWatermark, ErrorCode::kTopicAuthorizationFailed});
      }
    }
  }
  if (!any_is_allowed) return context.Reply(response);
  // The checkpoint comes last, because on a full disk the removed segments make room for it.
  if (const absl::Status written = services.replicas.logs().WriteLogStarts(); !written.ok()) {
    LOG_EVERY_N(ERROR, 100)
        << written << "; a crash may bring deleted records back until DeleteRecords is repeated";
    WithdrawSuccesses(response);
  }
  context.Reply(response);
}

}  // namespace

void HandleDeleteRecords(const BrokerServices& services, RequestContext context) {
  GatheredRecordsWait<proto::DeleteRecordsRequest>::Start(services, std::move(context),
                                                          AclOperation::kDelete, &Answer);
}

}  // namespace gyre
