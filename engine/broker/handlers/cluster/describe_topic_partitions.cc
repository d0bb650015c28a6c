#include "engine/broker/handlers/cluster/describe_topic_partitions.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/handlers/cluster/partition_answers.h"
#include "engine/broker/metadata/listener_brokers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/describe_topic_partitions.h"

namespace gyre {
namespace {

using PageRequest = proto::DescribeTopicPartitionsRequest;
using Page = proto::DescribeTopicPartitionsResponse;

// The default of Kafka's max.request.partition.size.limit.
constexpr int32_t kMaxPartitionsPerPage = 2000;

// Sorted, each name once. A request without topics asks for all that the client may see.
std::vector<absl::string_view> RequestedNames(const PageRequest& request,
                                              const MetadataImage& image, const Rights& rights) {
  std::vector<absl::string_view> names;
  if (request.topics.empty()) {
    for (const MetadataImage::TopicPtr& topic : image.Topics()) {
      if (rights.WouldAllow(AclOperation::kDescribe, TopicResource(topic->name))) {
        names.emplace_back(topic->name);
      }
    }
    return names;
  }
  names.reserve(request.topics.size());
  for (const auto& topic : request.topics) names.push_back(topic.name);
  absl::c_sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

bool HasValidCursor(const PageRequest& request) {
  if (!request.cursor.has_value()) return true;
  const PageRequest::Cursor& cursor = *request.cursor;
  const auto is_at_cursor = [&](const auto& topic) { return topic.name == cursor.topic_name; };
  return cursor.partition_index >= 0 &&
         (request.topics.empty() || absl::c_any_of(request.topics, is_at_cursor));
}

// `topic` is null when no topic has the name.
Page::Topic DescribeTopic(absl::string_view name, const TopicImage* topic, const Rights& rights) {
  Page::Topic answer;
  answer.name = name;
  answer.topic_authorized_operations = rights.OperationsOn(TopicResource(name));
  if (topic == nullptr) {
    answer.error_code = WhyTopicNameIsInvalid(name) == nullptr ? ErrorCode::kUnknownTopicOrPartition
                                                               : ErrorCode::kInvalidTopic;
    return answer;
  }
  answer.topic_id = topic->id;
  answer.is_internal = IsInternalTopic(name);
  return answer;
}

void FillPage(const BrokerServices& services, const ListenerBrokers& brokers, const Rights& rights,
              const PageRequest& request, Page& page) {
  const MetadataImage& image = brokers.image();
  const PageRequest::Cursor cursor = request.cursor.value_or(PageRequest::Cursor());
  int32_t room = std::clamp(request.response_partition_limit, 1, kMaxPartitionsPerPage);
  const auto end_before = [&page](absl::string_view name, int32_t index) {
    page.next_cursor = Page::NextCursor{.topic_name = name, .partition_index = index};
  };
  for (const absl::string_view name : RequestedNames(request, image, rights)) {
    if (name < cursor.topic_name) continue;
    if (room == 0) return end_before(name, 0);
    if (!request.topics.empty() && !rights.Allows(AclOperation::kDescribe, TopicResource(name))) {
      page.topics.push_back({.error_code = ErrorCode::kTopicAuthorizationFailed, .name = name});
      continue;
    }
    const MetadataImage::TopicPtr topic = image.FindTopic(name);
    page.topics.push_back(DescribeTopic(name, topic.get(), rights));
    if (topic == nullptr) continue;
    const int32_t first = name == cursor.topic_name ? cursor.partition_index : 0;
    for (int32_t index = first; index < std::ssize(topic->partitions); ++index) {
      const PartitionImage* const partition = PartitionOf(topic.get(), index);
      if (partition == nullptr) continue;
      if (room == 0) return end_before(name, index);
      --room;
      Page::Partition& answer = page.topics.back().partitions.emplace_back();
      DescribePartition(services, brokers, *topic, index, answer);
      answer.eligible_leader_replicas = partition->eligible_leader_replicas;
      answer.last_known_elr = partition->last_known_elr;
    }
  }
}

}  // namespace

void HandleDescribeTopicPartitions(const BrokerServices& services, RequestContext context) {
  PageRequest request;
  if (!context.Decode(request)) return;
  const ListenerBrokers brokers(services.metadata.Current(),
                                context.session().listener->bound.listener_name);
  Page page;
  if (HasValidCursor(request)) {
    FillPage(services, brokers, Rights(services, context), request, page);
  } else {
    for (const auto& topic : request.topics) {
      page.topics.push_back({.error_code = ErrorCode::kInvalidRequest, .name = topic.name});
    }
  }
  context.Reply(page);
}

}  // namespace gyre
