// Quota entities as messages and metadata records carry them.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_METADATA_QUOTA_RECORD_H_
#define GYRE_ENGINE_BROKER_METADATA_QUOTA_RECORD_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/quotas/quota_rules.h"
#include "proto/client_quota_record.h"

namespace gyre {

// Of a type that is named twice, the last name counts.
template <typename Message>
QuotaEntity ReadQuotaEntity(const Message& message) {
  QuotaEntity entity;
  for (const auto& part : message.entity) {
    entity[std::string(part.entity_type)] = std::optional<std::string>(part.entity_name);
  }
  return entity;
}

// `message` points into `entity` afterwards.
template <typename Message>
void WriteQuotaEntity(const QuotaEntity& entity, Message& message) {
  for (const auto& [type, name] : entity) {
    message.entity.push_back({.entity_type = type, .entity_name = name});
  }
}

// The frame of a ClientQuotaRecord. A record without a value removes the quota.
inline std::string EncodeQuotaRecord(const QuotaEntity& entity, absl::string_view key,
                                     std::optional<double> value) {
  proto::ClientQuotaRecord record;
  WriteQuotaEntity(entity, record);
  record.key = key;
  record.value = value.value_or(0);
  record.remove = !value.has_value();
  return EncodeMetadataRecord(record, 0);
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_QUOTA_RECORD_H_
