// The control records of the metadata log and its snapshots. These records describe the log and
// the quorum, and are no part of the image.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_METADATA_CONTROL_RECORD_H_
#define GYRE_ENGINE_BROKER_METADATA_CONTROL_RECORD_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "proto/wire/reader.h"
#include "proto/wire/writer.h"

namespace gyre {

enum class MetadataControl : uint8_t {
  kLeaderChange = 2,
  kSnapshotHeader = 3,
  kSnapshotFooter = 4,
  kKraftVersion = 5,
  kVoters = 6,
};

// The latest values of kKraftVersion and kVoters. Only Kafka writes them, for a dynamic quorum
// (KIP-853), and Kafka elects no leader without them.
using QuorumRecords = std::map<MetadataControl, std::string>;

// The key is an int16 version, which is 0, and an int16 type.
inline std::string EncodeControlKey(MetadataControl type) {
  return {'\0', '\0', '\0', static_cast<char>(type)};
}

template <typename Record>
std::string EncodeControlValue(const Record& record, int16_t version) {
  std::string value(record.EncodedSize(version), '\0');
  wire::Writer writer(value.data(), value.size());
  record.Encode(writer, version);
  return value;
}

// Every control record begins with its own version. The record points into `value`.
template <typename Record>
std::optional<Record> DecodeControlValue(absl::string_view value) {
  const int16_t version = wire::Reader(value).ReadInt16();
  if (version < Record::kMinVersion || version > Record::kMaxVersion) return std::nullopt;
  wire::Reader reader(value);
  Record record;
  if (!record.Decode(reader, version)) return std::nullopt;
  return record;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_CONTROL_RECORD_H_
