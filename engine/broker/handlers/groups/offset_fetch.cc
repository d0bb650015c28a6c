#include "engine/broker/handlers/groups/offset_fetch.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/groups/group_offsets.h"
#include "engine/broker/handlers/groups/group_call.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/offset_fetch.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int16_t kFirstFetchWithGroupError = 2;
constexpr int16_t kFirstFetchWithGroupList = 8;
constexpr int16_t kFirstOffsetFetchWithIds = 10;

struct FetchedPartition {
  int32_t index;
  ErrorCode error = ErrorCode::kNone;
  CommittedOffset committed;
};
struct FetchedTopic {
  std::string name;
  Uuid id;
  std::vector<FetchedPartition> partitions;
};
struct FetchedGroup {
  ErrorCode error = ErrorCode::kNone;
  std::vector<FetchedTopic> topics;
};
using OffsetFetchCall = SharedCall<proto::OffsetFetchRequest, std::vector<FetchedGroup>>;
using WantedGroup = proto::OffsetFetchRequest::Group;

void MoveIntoGroupList(proto::OffsetFetchRequest& request) {
  WantedGroup group{.group_id = request.group_id, .topics = std::nullopt};
  if (request.topics.has_value()) {
    auto& topics = group.topics.emplace();
    for (auto& topic : *request.topics) {
      topics.push_back(
          {.name = topic.name, .partition_indexes = std::move(topic.partition_indexes)});
    }
  }
  request.groups.push_back(std::move(group));
}

size_t ItemCount(const std::vector<WantedGroup>& groups) {
  size_t count = groups.size();
  for (const WantedGroup& group : groups) {
    if (!group.topics.has_value()) continue;
    for (const auto& topic : *group.topics) count += 1 + topic.partition_indexes.size();
  }
  return count;
}

// The offsets of a deleted topic stay until its shard hears of the deletion, and must not pass for
// those of a new topic with the same name. An id of zero is unknown, and matches any.
bool IsOfTopic(const CommittedOffset& committed, const Uuid& topic_id) {
  return topic_id.is_zero() || committed.topic_id.is_zero() || committed.topic_id == topic_id;
}

// Reads one group's offsets in its shard's turn.
struct OffsetReader {
  std::vector<FetchedTopic> ReadAll() const;
  std::vector<FetchedTopic> Read(const WantedGroup& wanted) const;
  bool IsUnstable(absl::string_view topic, int32_t partition) const {
    return requires_stable && offsets->IsPending(topic, partition);
  }

  const GroupOffsets* offsets;  // null for an unknown group
  const Rights& rights;
  const MetadataImage* image;  // null unless the request has topic ids
  bool requires_stable;
};

// A partition that has only a pending offset is left out, as in Kafka.
std::vector<FetchedTopic> OffsetReader::ReadAll() const {
  std::vector<FetchedTopic> topics;
  if (offsets == nullptr) return topics;
  for (const auto& [name, partitions] : offsets->by_topic()) {
    if (!rights.WouldAllow(AclOperation::kDescribe, TopicResource(name))) continue;
    FetchedTopic topic{name};
    if (image != nullptr) {
      const auto current = image->FindTopic(name);
      if (current == nullptr) continue;
      topic.id = current->id;
    }
    for (const auto& [index, committed] : partitions) {
      if (IsUnstable(name, index)) {
        topic.partitions.push_back({index, ErrorCode::kUnstableOffsetCommit});
      } else if (IsOfTopic(committed, topic.id)) {
        topic.partitions.push_back({index, ErrorCode::kNone, committed});
      }
    }
    if (!topic.partitions.empty()) topics.push_back(std::move(topic));
  }
  return topics;
}

std::vector<FetchedTopic> OffsetReader::Read(const WantedGroup& wanted) const {
  if (!wanted.topics.has_value()) return ReadAll();
  std::vector<FetchedTopic> topics;
  // Metadata is told once, however often the request repeats its partition.
  absl::flat_hash_set<const CommittedOffset*> told;
  for (const auto& topic : *wanted.topics) {
    topics.push_back({std::string(topic.name), topic.topic_id});
    std::vector<FetchedPartition>& partitions = topics.back().partitions;
    const absl::string_view name =
        image == nullptr ? topic.name : TopicNameOf(topic.topic_id, *image);
    ErrorCode error = ErrorCode::kNone;
    if (image != nullptr && name.empty()) {
      error = ErrorCode::kUnknownTopicId;
    } else if (!rights.Allows(AclOperation::kDescribe, TopicResource(name))) {
      error = ErrorCode::kTopicAuthorizationFailed;
    }
    for (const int32_t index : topic.partition_indexes) {
      if (offsets == nullptr || error != ErrorCode::kNone) {
        partitions.push_back({index, error});
      } else if (IsUnstable(name, index)) {
        partitions.push_back({index, ErrorCode::kUnstableOffsetCommit});
      } else if (const CommittedOffset* found = offsets->Find(name, index);
                 found == nullptr || !IsOfTopic(*found, topic.topic_id)) {
        partitions.push_back({index});
      } else if (found->metadata.empty() || told.insert(found).second) {
        partitions.push_back({index, ErrorCode::kNone, *found});
      }
    }
  }
  return topics;
}

// `answer` is the whole response before version 8, and one of its groups from then on.
template <typename Answer>
void Tell(const FetchedGroup& group, Answer& answer) {
  answer.error_code = group.error;
  for (const FetchedTopic& topic : group.topics) {
    auto& told = answer.topics.emplace_back();
    told.name = topic.name;
    if constexpr (requires { told.topic_id; }) told.topic_id = topic.id;
    for (const auto& [index, error, committed] : topic.partitions) {
      told.partitions.push_back(
          {index, committed.offset, committed.leader_epoch, committed.metadata, error});
    }
  }
}

proto::OffsetFetchResponse RefuseEachPartition(const WantedGroup& wanted, ErrorCode error) {
  proto::OffsetFetchResponse response;
  if (!wanted.topics.has_value()) return response;
  for (const auto& topic : *wanted.topics) {
    response.topics.push_back({.name = topic.name});
    for (const int32_t index : topic.partition_indexes) {
      response.topics.back().partitions.push_back(
          {.partition_index = index, .committed_offset = -1, .error_code = error});
    }
  }
  return response;
}

proto::OffsetFetchResponse MakeFetchResponse(const OffsetFetchCall& call) {
  if (call.version() < kFirstFetchWithGroupError && call.result.front().error != ErrorCode::kNone) {
    return RefuseEachPartition(call.request.groups.front(), call.result.front().error);
  }
  proto::OffsetFetchResponse response;
  if (call.version() < kFirstFetchWithGroupList) {
    Tell(call.result.front(), response);
    return response;
  }
  for (size_t i = 0; i < call.result.size(); ++i) {
    response.groups.push_back({.group_id = call.request.groups[i].group_id});
    Tell(call.result[i], response.groups.back());
  }
  return response;
}

}  // namespace

void HandleOffsetFetch(const BrokerServices& services, RequestContext context) {
  const auto call = OffsetFetchCall::Decode(std::move(context), MakeFetchResponse);
  if (call == nullptr) return;
  if (call->version() < kFirstFetchWithGroupList) MoveIntoGroupList(call->request);
  std::vector<WantedGroup>& groups = call->request.groups;
  if (!call->CheckItemCount(ItemCount(groups))) return;
  DropRepeated(groups, [](const WantedGroup& group) { return group.group_id; });
  call->result.resize(groups.size());
  const Rights rights(services, call->context());
  const std::shared_ptr<const MetadataImage> image =
      call->version() >= kFirstOffsetFetchWithIds ? services.metadata.Current() : nullptr;
  for (size_t i = 0; i < groups.size(); ++i) {
    if (!CheckGroupRight(rights, AclOperation::kDescribe, groups[i].group_id, call->result[i])) {
      continue;
    }
    auto fetch = [call, i, rights, image](GroupTable& table) {
      const WantedGroup& wanted = call->request.groups[i];
      call->result[i].error = table.AdmitFetch(
          wanted.group_id,
          {.member_id = wanted.member_id.value_or(""), .generation = wanted.member_epoch});
      if (call->result[i].error != ErrorCode::kNone) return;
      const OffsetReader reader{table.FindOffsets(wanted.group_id), rights, image.get(),
                                call->request.require_stable};
      call->result[i].topics = reader.Read(wanted);
    };
    auto done = [call, i](ErrorCode error) {
      // As in Kafka: to older Java consumers, COORDINATOR_NOT_AVAILABLE is fatal in this answer.
      if (error == ErrorCode::kCoordinatorNotAvailable) error = ErrorCode::kNotCoordinator;
      if (error != ErrorCode::kNone) call->result[i] = {error};
    };
    services.groups->Run(groups[i].group_id, std::move(fetch), std::move(done));
  }
}

}  // namespace gyre
