// The metadata that this broker uses only in part or not at all, and that a snapshot must not lose:
// registrations of brokers and controllers. Each living item is kept as the record that would
// create the item in its present state.
//
// Threads: one at a time; immutable within an image.
#ifndef GYRE_ENGINE_BROKER_METADATA_KEPT_RECORDS_H_
#define GYRE_ENGINE_BROKER_METADATA_KEPT_RECORDS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "engine/broker/metadata/metadata_record.h"

namespace gyre {

class KeptRecords {
 public:
  // Maps the record type and the identity of an item to the item's frame.
  using Table = std::map<std::pair<int16_t, std::string>, std::string>;

  // True for the record types that create, change or remove an item.
  static bool Concerns(int16_t record_type);
  // Precondition: Concerns(frame.type). Errors are those of DecodeMetadataRecord.
  absl::Status Apply(const MetadataRecordFrame& frame);

  const Table& table() const { return table_; }

 private:
  Table table_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_KEPT_RECORDS_H_
