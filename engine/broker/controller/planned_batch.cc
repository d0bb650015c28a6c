#include "engine/broker/controller/planned_batch.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "engine/broker/metadata/metadata_record.h"
#include "proto/config_record.h"

namespace gyre {

bool PlannedBatch::TryAdd(std::vector<std::string> records) {
  size_t size_bytes = size_bytes_;
  for (const std::string& record : records) size_bytes += record.size();
  if (records_.size() + records.size() > kMaxRecords || size_bytes > kMaxRecordBytes) return false;
  size_bytes_ = size_bytes;
  std::move(records.begin(), records.end(), std::back_inserter(records_));
  return true;
}

std::string EncodeConfigRecord(const ConfigResource& resource, absl::string_view name,
                               std::optional<absl::string_view> value) {
  proto::ConfigRecord record;
  record.resource_type = static_cast<int8_t>(resource.type);
  record.resource_name = resource.name;
  record.name = name;
  record.value = value;
  return EncodeMetadataRecord(record, 0);
}

}  // namespace gyre
