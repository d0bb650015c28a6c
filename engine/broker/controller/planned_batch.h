// The records of one change of the metadata. A change is one batch, so a crash keeps all of the
// change or nothing.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_PLANNED_BATCH_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_PLANNED_BATCH_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/config/config_resource.h"

namespace gyre {

class PlannedBatch {
 public:
  // Kafka's readers accept batches up to these limits.
  static constexpr size_t kMaxRecords = 10'000;
  static constexpr size_t kMaxRecordBytes = size_t{8} << 20;

  // False, with nothing added, when the batch would grow beyond its limits.
  bool TryAdd(std::vector<std::string> records);
  // The frames of the records.
  const std::vector<std::string>& records() const { return records_; }

 private:
  std::vector<std::string> records_;
  size_t size_bytes_ = 0;
};

// The frame of a ConfigRecord. A record without a value deletes the config.
std::string EncodeConfigRecord(const ConfigResource& resource, absl::string_view name,
                               std::optional<absl::string_view> value);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_PLANNED_BATCH_H_
