// The frame of one record of the metadata log: uvarint frame version (1),
// uvarint record type, uvarint record version, then the body in the flexible
// encoding; nothing follows it. Key null, no headers.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_METADATA_METADATA_RECORD_H_
#define GYRE_ENGINE_BROKER_METADATA_METADATA_RECORD_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "proto/wire/reader.h"
#include "proto/wire/varint.h"
#include "proto/wire/writer.h"

namespace gyre {

inline constexpr uint32_t kMetadataFrameVersion = 1;

struct MetadataRecordFrame {
  int16_t type = -1;
  int16_t version = -1;
  absl::string_view body;
};

// INVALID_ARGUMENT for a malformed frame, UNIMPLEMENTED for a frame version
// that this program does not know.
absl::StatusOr<MetadataRecordFrame> ParseMetadataRecord(absl::string_view value);

// The record points into the frame. Errors are those of ParseMetadataRecord.
template <typename Record>
absl::StatusOr<Record> DecodeMetadataRecord(const MetadataRecordFrame& frame) {
  if (frame.version < Record::kMinVersion || frame.version > Record::kMaxVersion) {
    return absl::UnimplementedError(absl::StrCat("metadata record type ", frame.type, " version ",
                                                 frame.version, ": only up to ",
                                                 Record::kMaxVersion, " is known"));
  }
  wire::Reader reader(frame.body);
  Record record;
  record.Decode(reader, frame.version);
  if (!reader.ok() || reader.remaining() != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("metadata record type ", frame.type, ": malformed body"));
  }
  return record;
}

// `Record` is a generated metadata record.
template <typename Record>
std::string EncodeMetadataRecord(const Record& record, int16_t version) {
  const size_t size = wire::UvarintSize(kMetadataFrameVersion) +
                      wire::UvarintSize(Record::kRecordType) + wire::UvarintSize(version) +
                      record.EncodedSize(version);
  std::string value(size, '\0');
  wire::Writer writer(value.data(), value.size());
  writer.WriteUvarint(kMetadataFrameVersion);
  writer.WriteUvarint(Record::kRecordType);
  writer.WriteUvarint(version);
  record.Encode(writer, version);
  return value;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_METADATA_RECORD_H_
