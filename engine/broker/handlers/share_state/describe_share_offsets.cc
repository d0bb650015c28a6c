#include "engine/broker/handlers/share_state/describe_share_offsets.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/uuid.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/handlers/share_state/key_count.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/share/channel/share_peers.h"
#include "engine/broker/share/channel/share_state_channel.h"
#include "engine/broker/share/state/share_coordinator.h"
#include "proto/describe_share_group_offsets.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

using ShareOffsetsResponse = proto::DescribeShareGroupOffsetsResponse;

struct ShareOffsetsOfGroups {
  std::shared_ptr<const MetadataImage> image;  // holds the names of the topics
  std::vector<ShareOffsetsResponse::Group> groups;
};
using ShareOffsetsCall = SharedCall<proto::DescribeShareGroupOffsetsRequest, ShareOffsetsOfGroups>;
using ShareOffsetsCallPtr = std::shared_ptr<ShareOffsetsCall>;

ShareOffsetsResponse MakeShareOffsetsResponse(const ShareOffsetsCall& call) {
  return {.groups = call.result.groups};
}

// Each partition begins as one without state.
ShareOffsetsResponse::Topic& AddShareTopic(absl::string_view name, const Uuid& id,
                                           const std::vector<int32_t>& indexes,
                                           ShareOffsetsResponse::Group& group) {
  auto& topic = group.topics.emplace_back(ShareOffsetsResponse::Topic{name, id});
  for (const int32_t index : indexes) topic.partitions.push_back({index, kUndecidedStartOffset});
  return topic;
}

void FindLatestOffset(const BrokerServices& services, const TopicImage& topic, int32_t index,
                      SharePeers::OffsetDone done) {
  const int32_t leader = topic.partitions[static_cast<size_t>(index)].leader;
  if (leader == kNoLeader) return done(ErrorCode::kLeaderNotAvailable, -1);
  if (services.share_peers != nullptr && leader != services.config.node_id) {
    return services.share_peers->AskLatestOffset(leader, {topic.name, index}, std::move(done));
  }
  const PartitionRef partition = services.replicas.Find(topic.id, index);
  if (!partition) return done(services.replicas.WhyMissing(topic.name, index), -1);
  done(partition->CheckLeader(), partition->high_watermark().value());
}

void FillInSummary(const BrokerServices& services, const ShareOffsetsCallPtr& call,
                   const TopicImage& topic, const ShareState& state,
                   ShareOffsetsResponse::Partition& out) {
  out.start_offset = state.start_offset;
  out.leader_epoch = state.leader_epoch;
  if (call->version() == 0 || state.start_offset < 0 || state.delivery_complete_count < 0) return;
  FindLatestOffset(services, topic, out.partition_index,
                   [call, &out, complete_count = state.delivery_complete_count](ErrorCode error,
                                                                                int64_t latest) {
                     out.error_code = error;
                     if (error != ErrorCode::kNone) {
                       out.error_message =
                           "The lag is unknown, because the partition's leader gives no offset.";
                     } else if (latest >= 0) {
                       // An administrator may have set any start offset, and the difference must
                       // not overflow.
                       out.lag = std::max(latest - out.start_offset, INT64_MIN + complete_count) -
                                 complete_count;
                     }
                   });
}

// As in Kafka, a partition whose coordinator gives no summary looks like one without state.
// Precondition: no topic or partition is added to `group` afterwards.
void SummarizeShareGroup(const BrokerServices& services, const ShareOffsetsCallPtr& call,
                         ShareOffsetsResponse::Group& group) {
  const MetadataImage& image = *call->result.image;
  // Without the topic there is no state, and a question need not create the topic.
  if (image.FindTopic(kShareGroupsTopicName) == nullptr) return;
  for (ShareOffsetsResponse::Topic& each : group.topics) {
    const TopicImage* const topic = image.FindTopic(each.topic_id).get();
    for (ShareOffsetsResponse::Partition& out : each.partitions) {
      if (!HasPartition(image, each.topic_id, out.partition_index)) continue;
      services.share_state->Call(ShareStateRequest::Summarize({std::string(group.group_id),
                                                               each.topic_id, out.partition_index}),
                                 [&services, call, topic, &out](const ShareStateResult& summary) {
                                   if (summary.error != ErrorCode::kNone) return;
                                   FillInSummary(services, call, *topic, summary.state, out);
                                 });
    }
  }
}

void DescribeNamedShareTopics(
    const BrokerServices& services, const ShareOffsetsCallPtr& call,
    const std::vector<proto::DescribeShareGroupOffsetsRequest::Topic>& topics,
    ShareOffsetsResponse::Group& group) {
  const Rights rights(services, call->context());
  for (const auto& asked : topics) {
    if (rights.Allows(AclOperation::kDescribe, TopicResource(asked.topic_name))) {
      const MetadataImage::TopicPtr topic = call->result.image->FindTopic(asked.topic_name);
      AddShareTopic(asked.topic_name, topic == nullptr ? Uuid() : topic->id, asked.partitions,
                    group);
      continue;
    }
    for (auto& out : AddShareTopic(asked.topic_name, Uuid(), asked.partitions, group).partitions) {
      out.error_code = ErrorCode::kTopicAuthorizationFailed;
      out.error_message = kTopicRefusal;
    }
  }
  SummarizeShareGroup(services, call, group);
}

void DescribeAllShareTopics(const BrokerServices& services, const ShareOffsetsCallPtr& call,
                            ShareOffsetsResponse::Group& group) {
  const auto list = [&services, &call = *call, &group](GroupTable& table) {
    const auto listed = table.ListSharePartitions(group.group_id);
    if (!listed.has_value()) return;
    const Rights rights(services, call.context());
    for (const auto& each : *listed) {
      const MetadataImage::TopicPtr topic = call.result.image->FindTopic(each.topic_id);
      if (topic != nullptr &&
          rights.WouldAllow(AclOperation::kDescribe, TopicResource(topic->name))) {
        AddShareTopic(topic->name, topic->id, each.partitions, group);
      }
    }
  };
  services.groups->Run(group.group_id, list, [&services, call, &group](ErrorCode error) {
    if (error == ErrorCode::kNone) return SummarizeShareGroup(services, call, group);
    group = {.group_id = group.group_id, .error_code = error};
  });
}

}  // namespace

void HandleDescribeShareGroupOffsets(const BrokerServices& services, RequestContext context) {
  const auto call = ShareOffsetsCall::Decode(std::move(context), MakeShareOffsetsResponse);
  if (call == nullptr) return;
  auto& asked = call->request.groups;
  DropRepeated(asked, [](const auto& group) { return group.group_id; });
  size_t count = asked.size();
  for (const auto& group : asked) {
    if (group.topics.has_value()) count += CountShareKeys(group.group_id, *group.topics);
  }
  if (!call->CheckItemCount(count)) return;

  const Rights rights(services, call->context());
  call->result.image = services.metadata.Current();
  call->result.groups.reserve(asked.size());  // Callbacks refer to the elements.
  for (const auto& each : asked) {
    auto& group = call->result.groups.emplace_back(ShareOffsetsResponse::Group{each.group_id});
    if (call->result.image->FeatureLevel(kShareVersionFeature) == 0) {
      group.error_code = ErrorCode::kUnsupportedVersion;
    } else if (!rights.Allows(AclOperation::kDescribe, GroupResource(each.group_id))) {
      group.error_code = ErrorCode::kGroupAuthorizationFailed;
    } else if (each.topics.has_value()) {
      DescribeNamedShareTopics(services, call, *each.topics, group);
    } else {
      DescribeAllShareTopics(services, call, group);
    }
  }
}

}  // namespace gyre
