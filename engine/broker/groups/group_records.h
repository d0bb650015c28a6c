// The records of `__consumer_offsets`, in the versions that Kafka 4.4 writes. A key is an int16
// record type and the key's fields. A value is an int16 version and the value's fields.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_RECORDS_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_RECORDS_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "proto/group_metadata_record.h"
#include "proto/offset_commit_record.h"
#include "proto/wire/reader.h"

namespace gyre {

inline constexpr int64_t kNoExpireTime = -1;

std::string EncodeGroupKey(absl::string_view group_id);
std::string EncodeGroupValue(const proto::GroupMetadataValue& value);
std::string EncodeOffsetKey(const proto::OffsetCommitKey& key);
std::string EncodeOffsetValue(const proto::OffsetCommitValue& value);

// False for malformed bytes or an unknown version. `value` points into `bytes`.
template <typename Value>
bool DecodeRecordValue(absl::string_view bytes, Value& value) {
  wire::Reader reader(bytes);
  const int16_t version = reader.ReadInt16();
  return version >= Value::kMinVersion && version <= Value::kMaxVersion &&
         value.Decode(reader, version);
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_RECORDS_H_
