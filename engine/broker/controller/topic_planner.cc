#include "engine/broker/controller/topic_planner.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/metadata/topic_name.h"
#include "glog/logging.h"
#include "proto/partition_record.h"
#include "proto/remove_topic_record.h"
#include "proto/topic_record.h"

namespace gyre {

namespace {

constexpr int16_t kPartitionRecordVersion = 2;
constexpr int16_t kPartitionRecordWithoutDirectoriesVersion = 0;

constexpr char kOverQuota[] =
    "The client has exceeded its controller_mutation_rate. Try again after the throttle time.";

bool Admits(const MutationGate& gate, size_t partition_count) {
  return !gate || gate(static_cast<int64_t>(partition_count));
}

bool Refuse(NewTopicResult& result, ErrorCode error, std::string message) {
  result.error = error;
  result.message = std::move(message);
  return false;
}

// Why a topic that is to be deleted cannot be looked up, or null.
const char* WhyMalformed(const TopicSelector& topic) {
  if (topic.name.has_value() && !topic.id.is_zero()) {
    return "You may not specify both topic name and topic id.";
  }
  if (!topic.name.has_value() && topic.id.is_zero()) {
    return "Neither topic name nor id were specified.";
  }
  return nullptr;
}

// Why a partition cannot have these replicas, or "".
std::string WhyMisplaced(const std::vector<int32_t>& replicas, int32_t node_id) {
  constexpr char kStart[] = "The manual partition assignment includes ";
  if (replicas.empty()) return absl::StrCat(kStart, "an empty replica list.");
  for (const int32_t replica : replicas) {
    if (replica == node_id) continue;
    return absl::StrCat(kStart, "broker ", replica, ", but no such broker is registered.");
  }
  if (replicas.size() > 1) return absl::StrCat(kStart, "the broker ", node_id, " more than once.");
  return "";
}

}  // namespace

Uuid RandomUuid(Random& random) {
  constexpr uint64_t kVersionMask = 0xf000, kVersion4 = 0x4000;
  constexpr uint64_t kVariantMask = uint64_t{3} << 62, kVariant = uint64_t{2} << 62;
  Uuid uuid;
  do {
    uuid.hi = (random.Next() & ~kVersionMask) | kVersion4;
    uuid.lo = (random.Next() & ~kVariantMask) | kVariant;
  } while (uuid.ToString().front() == '-');
  return uuid;
}

bool TopicPlanner::CheckName(const NewTopic& topic, NewTopicResult& result) const {
  if (const char* why = WhyTopicNameIsInvalid(topic.name)) {
    return Refuse(result, ErrorCode::kInvalidTopic, absl::StrCat("Topic name is invalid: ", why));
  }
  if (image_.FindTopic(topic.name) != nullptr) {
    return Refuse(result, ErrorCode::kTopicAlreadyExists,
                  absl::StrCat("Topic '", topic.name, "' already exists."));
  }
  std::string other = image_.FindCollision(topic.name);
  if (other.empty()) {
    const auto it = planned_collision_keys_.find(TopicCollisionKey(topic.name));
    if (it != planned_collision_keys_.end()) other = it->second;
  }
  if (!other.empty()) {
    return Refuse(result, ErrorCode::kInvalidTopic,
                  absl::StrCat("Topic '", topic.name, "' collides with existing topic: ", other));
  }
  return true;
}

bool TopicPlanner::CheckConfigs(const NewTopic& topic, TopicConfigOverrides& configs,
                                NewTopicResult& result) const {
  for (const auto& [name, value] : topic.configs) {
    if (!value.has_value()) {
      return Refuse(result, ErrorCode::kInvalidConfig,
                    absl::StrCat("Null value not supported for topic configs: ", name));
    }
    const absl::Status status = ValidateTopicConfig(name, *value);
    if (!status.ok()) {
      return Refuse(result, ErrorCode::kInvalidConfig, std::string(status.message()));
    }
    configs[name] = *value;
  }
  const absl::Status status = ValidateTogether(configs, defaults_);
  if (!status.ok()) return Refuse(result, ErrorCode::kInvalidConfig, std::string(status.message()));
  return true;
}

bool TopicPlanner::PlaceManually(const NewTopic& topic, Placement& placement,
                                 NewTopicResult& result) const {
  if (topic.replication_factor != -1) {
    return Refuse(result, ErrorCode::kInvalidRequest,
                  "A manual partition assignment was specified, but replication factor was not "
                  "set to -1.");
  }
  if (topic.num_partitions != -1) {
    return Refuse(result, ErrorCode::kInvalidRequest,
                  "A manual partition assignment was specified, but numPartitions was not set to "
                  "-1.");
  }
  std::map<int32_t, std::vector<int32_t>> by_partition;
  for (const NewTopic::Assignment& assignment : topic.assignments) {
    if (!by_partition.emplace(assignment.partition, assignment.replicas).second) {
      return Refuse(result, ErrorCode::kInvalidReplicaAssignment,
                    absl::StrCat("Found multiple manual partition assignments for partition ",
                                 assignment.partition));
    }
  }
  for (const auto& [partition, replicas] : by_partition) {
    if (partition != static_cast<int32_t>(placement.size())) {
      return Refuse(result, ErrorCode::kInvalidReplicaAssignment,
                    "partitions should be a consecutive 0-based integer sequence");
    }
    if (std::string why = WhyMisplaced(replicas, config_.node_id); !why.empty()) {
      return Refuse(result, ErrorCode::kInvalidReplicaAssignment, std::move(why));
    }
    placement.push_back(replicas);
  }
  return true;
}

bool TopicPlanner::Place(const NewTopic& topic, Placement& placement,
                         NewTopicResult& result) const {
  if (!topic.assignments.empty()) return PlaceManually(topic, placement, result);
  const int32_t factor = topic.replication_factor == -1 ? config_.default_replication_factor
                                                        : topic.replication_factor;
  if (factor <= 0) {
    return Refuse(result, ErrorCode::kInvalidReplicationFactor,
                  "Replication factor must be larger than 0, or -1 to use the default value.");
  }
  const int32_t count = topic.num_partitions == -1 ? config_.num_partitions : topic.num_partitions;
  if (count <= 0) {
    return Refuse(result, ErrorCode::kInvalidPartitions,
                  "Number of partitions was set to an invalid non-positive value.");
  }
  if (factor > 1) {
    return Refuse(result, ErrorCode::kInvalidReplicationFactor,
                  absl::StrCat("Unable to replicate the partition ", factor,
                               " time(s): The target replication factor of ", factor,
                               " cannot be reached because only 1 broker(s) are registered."));
  }
  placement.assign(static_cast<size_t>(count), {config_.node_id});
  return true;
}

std::vector<std::string> TopicPlanner::CreationRecords(absl::string_view name, const Uuid& id,
                                                       const TopicConfigOverrides& configs,
                                                       const Placement& placement) const {
  std::vector<std::string> records;
  records.reserve(1 + configs.size() + placement.size());
  proto::TopicRecord topic;
  topic.name = name;
  topic.topic_id = id;
  records.push_back(EncodeMetadataRecord(topic, 0));
  for (const auto& [key, value] : configs) {
    records.push_back(
        EncodeConfigRecord({ConfigResourceType::kTopic, std::string(name)}, key, value));
  }
  AddPartitionRecords(id, 0, placement, records);
  return records;
}

void TopicPlanner::AddPartitionRecords(const Uuid& id, size_t first_index,
                                       const Placement& placement,
                                       std::vector<std::string>& records) const {
  for (size_t i = 0; i < placement.size(); ++i) {
    proto::PartitionRecord partition;
    partition.partition_id = static_cast<int32_t>(first_index + i);
    partition.topic_id = id;
    partition.replicas = placement[i];
    partition.isr = placement[i];
    partition.leader = placement[i].front();
    partition.leader_epoch = 0;
    partition.partition_epoch = 0;
    if (next_directory_) partition.directories.assign(placement[i].size(), next_directory_());
    records.push_back(EncodeMetadataRecord(
        partition,
        next_directory_ ? kPartitionRecordVersion : kPartitionRecordWithoutDirectoriesVersion));
  }
}

bool TopicPlanner::AsksForTooMuch(const std::vector<NewTopic>& topics) const {
  int64_t partitions = 0;
  for (const NewTopic& topic : topics) {
    if (!topic.assignments.empty()) {
      partitions += static_cast<int64_t>(topic.assignments.size());
    } else if (topic.num_partitions == -1) {
      partitions += config_.num_partitions;
    } else {
      partitions += std::max(topic.num_partitions, 0);
    }
  }
  return partitions > static_cast<int64_t>(PlannedBatch::kMaxRecords);
}

bool TopicPlanner::TryCreate(const NewTopic& topic, const MutationGate& gate,
                             NewTopicResult& result) {
  result.name = topic.name;
  TopicConfigOverrides configs;
  Placement placement;
  if (!CheckName(topic, result) || !CheckConfigs(topic, configs, result) ||
      !Place(topic, placement, result)) {
    return true;
  }
  if (!Admits(gate, placement.size())) {
    Refuse(result, ErrorCode::kThrottlingQuotaExceeded, kOverQuota);
    return true;
  }
  const Uuid id = RandomUuid(random_);
  if (!batch_.TryAdd(CreationRecords(topic.name, id, configs, placement))) return false;
  planned_collision_keys_[TopicCollisionKey(topic.name)] = topic.name;
  result.id = id;
  result.num_partitions = static_cast<int32_t>(placement.size());
  result.replication_factor = static_cast<int16_t>(placement.front().size());
  result.configs = ListTopicConfig(configs, defaults_);
  return true;
}

std::vector<NewTopicResult> TopicPlanner::Create(const std::vector<NewTopic>& topics,
                                                 const MutationGate& gate) {
  std::vector<NewTopicResult> results(topics.size());
  const char* refusal =
      AsksForTooMuch(topics) ? "Excessively large number of partitions per request." : nullptr;
  for (size_t i = 0; i < topics.size() && refusal == nullptr; ++i) {
    if (!TryCreate(topics[i], gate, results[i])) {
      refusal = "Unable to perform excessively large batch operation.";
    }
  }
  if (refusal == nullptr) return results;
  batch_ = {};
  for (size_t i = 0; i < topics.size(); ++i) {
    results[i] = {};
    results[i].name = topics[i].name;
    Refuse(results[i], ErrorCode::kPolicyViolation, refusal);
  }
  return results;
}

NewPartitionsResult TopicPlanner::Grow(const NewPartitions& wanted, const MutationGate& gate) {
  const auto refuse = [&](ErrorCode error, const auto&... why) {
    return NewPartitionsResult{wanted.topic, error,
                               absl::StrCat("Topic '", wanted.topic, "' cannot grow to ",
                                            wanted.total_count, " partition(s). ", why...)};
  };
  const MetadataImage::TopicPtr topic = image_.FindTopic(wanted.topic);
  if (topic == nullptr) return refuse(ErrorCode::kUnknownTopicOrPartition, "No such topic exists.");
  const size_t count = topic->partitions.size();
  if (std::cmp_less_equal(wanted.total_count, count)) {
    return refuse(ErrorCode::kInvalidPartitions, "The topic already has ", count, ".");
  }
  if (IsInternalTopic(topic->name)) {
    return refuse(ErrorCode::kInvalidTopic,
                  "The broker finds its own state in this topic by the number of partitions.");
  }
  const size_t added_count = static_cast<size_t>(wanted.total_count) - count;
  if (batch_.records().size() + added_count > PlannedBatch::kMaxRecords ||
      wanted.total_count > kMaxPartitionNumber) {
    return refuse(ErrorCode::kPolicyViolation, "A request may add ", PlannedBatch::kMaxRecords,
                  " partitions, and a topic may have ", kMaxPartitionNumber, ".");
  }
  const Placement placement = wanted.assignments.has_value()
                                  ? *wanted.assignments
                                  : Placement(added_count, {config_.node_id});
  if (placement.size() != added_count) {
    return refuse(ErrorCode::kInvalidReplicaAssignment, "The request needs ", added_count,
                  " assignment(s) but has ", placement.size(), ".");
  }
  for (const std::vector<int32_t>& replicas : placement) {
    const std::string why = WhyMisplaced(replicas, config_.node_id);
    if (!why.empty()) return refuse(ErrorCode::kInvalidReplicaAssignment, why);
  }
  if (!Admits(gate, added_count)) return refuse(ErrorCode::kThrottlingQuotaExceeded, kOverQuota);
  std::vector<std::string> records;
  AddPartitionRecords(topic->id, count, placement, records);
  CHECK(batch_.TryAdd(std::move(records))) << "the records were counted, and each is small";
  return {wanted.topic};
}

std::vector<NewPartitionsResult> TopicPlanner::Grow(const std::vector<NewPartitions>& topics,
                                                    const MutationGate& gate) {
  std::vector<NewPartitionsResult> results;
  results.reserve(topics.size());
  for (const NewPartitions& topic : topics) results.push_back(Grow(topic, gate));
  return results;
}

DeleteTopicResult TopicPlanner::Delete(const TopicImage& topic, const MutationGate& gate) {
  if (!Admits(gate, topic.partitions.size())) {
    return {topic.name, topic.id, ErrorCode::kThrottlingQuotaExceeded, kOverQuota};
  }
  proto::RemoveTopicRecord record;
  record.topic_id = topic.id;
  if (!batch_.TryAdd({EncodeMetadataRecord(record, 0)})) {
    return {topic.name, topic.id, ErrorCode::kPolicyViolation,
            "Excessively large number of topics per request."};
  }
  return {topic.name, topic.id, ErrorCode::kNone, ""};
}

std::vector<DeleteTopicResult> TopicPlanner::Delete(const std::vector<TopicSelector>& topics,
                                                    const MutationGate& gate) {
  // Counts how often the request has each name and each id.
  std::map<std::string, int, std::less<>> names;
  std::map<Uuid, int> ids;
  for (const TopicSelector& topic : topics) {
    if (WhyMalformed(topic) != nullptr) continue;
    ++(topic.name.has_value() ? names[*topic.name] : ids[topic.id]);
  }
  std::vector<DeleteTopicResult> results;
  const auto refuse = [&](const TopicSelector& topic, ErrorCode error, const char* why) {
    results.push_back({topic.name, topic.id, error, why});
  };
  for (const TopicSelector& topic : topics) {
    if (const char* why = WhyMalformed(topic)) {
      refuse(topic, ErrorCode::kInvalidRequest, why);
      continue;
    }
    const bool by_name = topic.name.has_value();
    int& count = by_name ? names[*topic.name] : ids[topic.id];
    if (count != 1) {
      if (count > 1) {
        refuse(topic, ErrorCode::kInvalidRequest,
               by_name ? "Duplicate topic name." : "Duplicate topic id.");
      }
      count = 0;  // one entry stands for all of them
      continue;
    }
    const MetadataImage::TopicPtr found =
        by_name ? image_.FindTopic(*topic.name) : image_.FindTopic(topic.id);
    if (found == nullptr && by_name) {
      refuse(topic, ErrorCode::kUnknownTopicOrPartition,
             "This server does not host this topic-partition.");
    } else if (found == nullptr) {
      refuse(topic, ErrorCode::kUnknownTopicId, "This server does not host this topic ID.");
    } else if (by_name && ids.contains(found->id)) {
      refuse({found->name, found->id}, ErrorCode::kInvalidRequest,
             "The provided topic name maps to an ID that was already supplied.");
    } else if (const auto name = names.find(found->name);
               by_name || name == names.end() || name->second != 1) {
      results.push_back(Delete(*found, gate));
    }  // Otherwise the refusal of the topic's name also answers for its id.
  }
  return results;
}

}  // namespace gyre
