#include "engine/broker/handlers/share_state/change_share_offsets.h"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "engine/base/uuid.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/groups/share/share_messages.h"
#include "engine/broker/handlers/share_state/key_count.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/alter_share_group_offsets.h"
#include "proto/delete_share_group_offsets.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

// A topic of the request. Only a topic without an error goes to the coordinator.
struct ChangedShareTopic {
  Uuid id;
  ErrorCode error = ErrorCode::kNone;
  const char* message = "";
};

struct ShareOffsetsChange {
  std::vector<ChangedShareTopic> topics;  // in the order of the request
  ShareOutcome outcome = {ErrorCode::kNotCoordinator};
};
using AlterShareCall = SharedCall<proto::AlterShareGroupOffsetsRequest, ShareOffsetsChange>;
using DeleteShareCall = SharedCall<proto::DeleteShareGroupOffsetsRequest, ShareOffsetsChange>;

template <typename Fields, typename Verdict>
void SetShareError(const Verdict& verdict, Fields& fields) {
  fields.error_code = verdict.error;
  const absl::string_view message = verdict.message;
  if (!message.empty()) fields.error_message = message;
}

// Gives `fields` the topic's own error, or else the coordinator's next verdict.
template <typename Fields>
void SetShareVerdict(const ChangedShareTopic& topic, const ShareOutcome& outcome, size_t& next_item,
                     Fields& fields) {
  if (topic.error != ErrorCode::kNone) return SetShareError(topic, fields);
  SetShareError(outcome.of_items[next_item++], fields);
}

proto::AlterShareGroupOffsetsResponse MakeAlterShareResponse(const AlterShareCall& call) {
  const auto& [topics, outcome] = call.result;
  proto::AlterShareGroupOffsetsResponse response;
  SetShareError(outcome, response);
  if (outcome.error != ErrorCode::kNone) return response;
  size_t next_item = 0;
  for (size_t i = 0; i < topics.size(); ++i) {
    const auto& asked = call.request.topics[i];
    response.responses.push_back({asked.topic_name, topics[i].id});
    for (const auto& partition : asked.partitions) {
      response.responses.back().partitions.push_back({partition.partition_index});
      SetShareVerdict(topics[i], outcome, next_item, response.responses.back().partitions.back());
    }
  }
  return response;
}

proto::DeleteShareGroupOffsetsResponse MakeDeleteShareResponse(const DeleteShareCall& call) {
  const auto& [topics, outcome] = call.result;
  proto::DeleteShareGroupOffsetsResponse response;
  SetShareError(outcome, response);
  if (outcome.error != ErrorCode::kNone) return response;
  size_t next_item = 0;
  for (size_t i = 0; i < topics.size(); ++i) {
    response.responses.push_back({call.request.topics[i].topic_name, topics[i].id});
    auto& answer = response.responses.back();
    SetShareVerdict(topics[i], outcome, next_item, answer);
    if (answer.error_code != ErrorCode::kNone) answer.topic_id = Uuid();  // as in Kafka
  }
  return response;
}

// Fills in the call's topics. False: the whole request is refused.
template <typename Call>
bool TryResolveShareTopics(const BrokerServices& services, AclOperation on_group, Call& call) {
  const std::shared_ptr<const MetadataImage> image = services.metadata.Current();
  const Rights rights(services, call.context());
  ShareOffsetsChange& change = call.result;
  if (image->FeatureLevel(kShareVersionFeature) == 0) {
    change.outcome = {ErrorCode::kUnsupportedVersion,
                      "Share groups are off; raise the feature share.version."};
    return false;
  }
  if (!rights.Allows(on_group, GroupResource(call.request.group_id))) {
    change.outcome = {ErrorCode::kGroupAuthorizationFailed, kGroupRefusal};
    return false;
  }
  if (call.request.group_id.empty()) {
    change.outcome = {ErrorCode::kInvalidGroupId, "The group id is empty."};
    return false;
  }
  for (const auto& asked : call.request.topics) {
    if (!rights.Allows(AclOperation::kRead, TopicResource(asked.topic_name))) {
      change.topics.push_back({{}, ErrorCode::kTopicAuthorizationFailed, kTopicRefusal});
    } else if (const MetadataImage::TopicPtr topic = image->FindTopic(asked.topic_name)) {
      change.topics.push_back({topic->id});
    } else {
      change.topics.push_back(
          {{}, ErrorCode::kUnknownTopicOrPartition, "The topic does not exist."});
    }
  }
  return true;
}

template <typename Call>
ShareAnswer KeepShareOutcome(std::shared_ptr<Call> call) {
  return
      [call = std::move(call)](ShareOutcome outcome) { call->result.outcome = std::move(outcome); };
}

}  // namespace

void HandleAlterShareGroupOffsets(const BrokerServices& services, RequestContext context) {
  const auto call = AlterShareCall::Decode(std::move(context), MakeAlterShareResponse);
  if (call == nullptr) return;
  const proto::AlterShareGroupOffsetsRequest& request = call->request;
  if (!call->CheckItemCount(CountShareKeys(request.group_id, request.topics)) ||
      !TryResolveShareTopics(services, AclOperation::kRead, *call)) {
    return;
  }
  std::vector<ShareStartOffset> offsets;
  for (size_t i = 0; i < request.topics.size(); ++i) {
    const ChangedShareTopic& topic = call->result.topics[i];
    if (topic.error != ErrorCode::kNone) continue;
    for (const auto& partition : request.topics[i].partitions) {
      offsets.push_back({topic.id, partition.partition_index, partition.start_offset});
    }
  }
  services.groups->AlterShareOffsets(request.group_id, std::move(offsets), KeepShareOutcome(call));
}

void HandleDeleteShareGroupOffsets(const BrokerServices& services, RequestContext context) {
  const auto call = DeleteShareCall::Decode(std::move(context), MakeDeleteShareResponse);
  if (call == nullptr || !call->CheckItemCount(call->request.topics.size())) return;
  DropRepeated(call->request.topics, [](const auto& topic) { return topic.topic_name; });
  if (!TryResolveShareTopics(services, AclOperation::kDelete, *call)) return;
  std::vector<Uuid> topic_ids;
  for (const ChangedShareTopic& topic : call->result.topics) {
    if (topic.error == ErrorCode::kNone) topic_ids.push_back(topic.id);
  }
  services.groups->DeleteShareOffsets(call->request.group_id, std::move(topic_ids),
                                      KeepShareOutcome(call));
}

}  // namespace gyre
