#include "engine/broker/handlers/cluster/elect_leaders.h"

#include <cstdint>
#include <iterator>
#include <vector>

#include "engine/broker/api/rights.h"
#include "engine/broker/handlers/cluster/partition_answers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/elect_leaders.h"

namespace gyre {
namespace {

using proto::ElectLeadersRequest;
using proto::ElectLeadersResponse;

constexpr int8_t kPreferredElection = 0;
constexpr int8_t kUncleanElection = 1;

bool IsKnownElection(int8_t type) { return type == kPreferredElection || type == kUncleanElection; }

ElectLeadersResponse::PartitionResult Elect(int8_t type, const TopicImage* topic, int32_t index) {
  if (!IsKnownElection(type)) {
    return {index, ErrorCode::kInvalidRequest,
            "Unknown election type; use 0 (preferred) or 1 (unclean)."};
  }
  const PartitionImage* const partition = PartitionOf(topic, index);
  if (partition == nullptr) {
    return {index, ErrorCode::kUnknownTopicOrPartition, kUnknownPartitionMessage};
  }
  // Only a data directory from a cluster of several brokers has the next two cases.
  static constexpr char kNoElections[] = "A single node holds no elections among several replicas.";
  if (type == kPreferredElection && partition->leader != partition->replicas.front()) {
    return {index, ErrorCode::kPreferredLeaderNotAvailable, kNoElections};
  }
  if (partition->leader == kNoLeader) {
    return {index, ErrorCode::kEligibleLeadersNotAvailable, kNoElections};
  }
  return {index, ErrorCode::kElectionNotNeeded, "Leader election not needed for topic partition."};
}

// As in Kafka, every topic is listed, without the partitions that need no election.
void ElectAll(int8_t type, const MetadataImage& image, ElectLeadersResponse& response) {
  for (const MetadataImage::TopicPtr& topic : image.Topics()) {
    auto& answer = response.replica_election_results.emplace_back();
    answer.topic = topic->name;
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      const auto result = Elect(type, topic.get(), index);
      if (result.error_code == ErrorCode::kElectionNotNeeded) continue;
      answer.partition_result.push_back(result);
    }
  }
}

void ElectNamed(int8_t type, const std::vector<ElectLeadersRequest::TopicPartition>& topics,
                const MetadataImage& image, ElectLeadersResponse& response) {
  if (NamesTooManyPartitions(topics)) {
    response.error_code = ErrorCode::kInvalidRequest;
    return;
  }
  for (const auto& named : topics) {
    const MetadataImage::TopicPtr topic = image.FindTopic(named.topic);
    auto& answer = response.replica_election_results.emplace_back();
    answer.topic = named.topic;
    for (const int32_t index : named.partitions) {
      answer.partition_result.push_back(Elect(type, topic.get(), index));
    }
  }
}

// Version 0 has errors only in its partitions.
ElectLeadersResponse Refuse(const ElectLeadersRequest& request) {
  ElectLeadersResponse response{.error_code = ErrorCode::kClusterAuthorizationFailed};
  const auto& topics = request.topic_partitions;
  if (!topics.has_value() || NamesTooManyPartitions(*topics)) return response;
  for (const auto& named : *topics) {
    auto& answer = response.replica_election_results.emplace_back();
    answer.topic = named.topic;
    for (const int32_t index : named.partitions) {
      answer.partition_result.push_back({index, response.error_code, kClusterRefusal});
    }
  }
  return response;
}

}  // namespace

void HandleElectLeaders(const BrokerServices& services, RequestContext context) {
  ElectLeadersRequest request;
  if (!context.Decode(request)) return;
  if (!Rights(services, context).Allows(AclOperation::kAlter, kClusterResource)) {
    return context.Reply(Refuse(request));
  }
  const auto image = services.metadata.Current();
  ElectLeadersResponse response;
  if (!IsKnownElection(request.election_type)) response.error_code = ErrorCode::kInvalidRequest;
  if (request.topic_partitions.has_value()) {
    ElectNamed(request.election_type, *request.topic_partitions, *image, response);
  } else if (response.error_code == ErrorCode::kNone) {
    ElectAll(request.election_type, *image, response);
  }
  context.Reply(response);
}

}  // namespace gyre
