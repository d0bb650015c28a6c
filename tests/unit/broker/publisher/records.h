// Records and batches as the controller of a cluster would write them.
#ifndef GYRE_TESTS_UNIT_BROKER_PUBLISHER_RECORDS_H_
#define GYRE_TESTS_UNIT_BROKER_PUBLISHER_RECORDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/record/batch_builder.h"
#include "proto/broker_registration_change_record.h"
#include "proto/config_record.h"
#include "proto/partition_change_record.h"
#include "proto/partition_record.h"
#include "proto/register_broker_record.h"
#include "proto/remove_topic_record.h"
#include "proto/topic_record.h"

namespace gyre::records {

inline constexpr Uuid kTopicId{7, 7};
inline constexpr Uuid kOtherId{8, 8};

inline Uuid DirectoryOf(int32_t broker) { return {100, static_cast<uint64_t>(broker)}; }

// Broker 2 is "host2:9002" in "rack2".
inline std::string LiveBroker(int32_t id, absl::string_view listener = "PLAINTEXT") {
  const std::string host = absl::StrCat("host", id);
  const std::string rack = absl::StrCat("rack", id);
  proto::RegisterBrokerRecord record{.broker_id = id, .rack = rack, .fenced = false};
  record.end_points = {{"INTERNAL", "inner", 1},
                       {listener, host, static_cast<uint16_t>(9000 + id)}};
  record.log_dirs = {DirectoryOf(id)};
  return EncodeMetadataRecord(record, 3);
}

inline std::string BrokerChange(const proto::BrokerRegistrationChangeRecord& change) {
  return EncodeMetadataRecord(change, 2);
}

inline std::string Topic(absl::string_view name, const Uuid& id = kTopicId) {
  return EncodeMetadataRecord(proto::TopicRecord{name, id}, 0);
}

inline std::string Removal(const Uuid& id = kTopicId) {
  return EncodeMetadataRecord(proto::RemoveTopicRecord{id}, 0);
}

// The first replica leads.
inline std::string Replicas(int32_t index, const std::vector<int32_t>& replicas,
                            const Uuid& id = kTopicId) {
  proto::PartitionRecord record{index, id, replicas, replicas};
  record.leader = replicas.front();
  record.leader_epoch = 0;
  record.partition_epoch = 0;
  for (const int32_t broker : replicas) {
    record.directories.push_back(broker == 1 ? Uuid() : DirectoryOf(broker));
  }
  return EncodeMetadataRecord(record, 1);
}

inline std::string Election(int32_t index, int32_t leader) {
  return EncodeMetadataRecord(
      proto::PartitionChangeRecord{.partition_id = index, .topic_id = kTopicId, .leader = leader},
      0);
}

inline std::string Isr(int32_t index, const std::vector<int32_t>& isr) {
  return EncodeMetadataRecord(proto::PartitionChangeRecord{index, kTopicId, isr}, 0);
}

inline std::string Config(ConfigResourceType type, absl::string_view resource,
                          absl::string_view name, std::optional<absl::string_view> value) {
  return EncodeMetadataRecord(proto::ConfigRecord{static_cast<int8_t>(type), resource, name, value},
                              0);
}

inline std::string BrokerSets(absl::string_view broker, absl::string_view name,
                              std::optional<absl::string_view> value) {
  return Config(ConfigResourceType::kBroker, broker, name, value);
}

inline std::string BatchAt(int64_t offset, const std::vector<std::string>& values) {
  BatchOptions options;
  options.base_offset = offset;
  options.leader_epoch = 1;
  BatchBuilder builder(options);
  for (const std::string& value : values) builder.Add(0, std::nullopt, absl::string_view(value));
  return builder.Build();
}

}  // namespace gyre::records

#endif  // GYRE_TESTS_UNIT_BROKER_PUBLISHER_RECORDS_H_
