#include "engine/broker/groups/group_records.h"

#include "proto/wire/writer.h"

namespace gyre {

namespace {

template <typename Message>
std::string Encode(int16_t prefix, const Message& message, int16_t version) {
  std::string bytes(sizeof(prefix) + message.EncodedSize(version), '\0');
  wire::Writer writer(bytes.data(), bytes.size());
  writer.WriteInt16(prefix);
  message.Encode(writer, version);
  return bytes;
}

}  // namespace

std::string EncodeGroupKey(absl::string_view group_id) {
  return Encode(proto::GroupMetadataKey::kRecordType, proto::GroupMetadataKey{.group = group_id},
                0);
}

std::string EncodeGroupValue(const proto::GroupMetadataValue& value) {
  constexpr int16_t kVersion = 3;
  return Encode(kVersion, value, kVersion);
}

std::string EncodeOffsetKey(const proto::OffsetCommitKey& key) {
  return Encode(proto::OffsetCommitKey::kRecordType, key, 0);
}

std::string EncodeOffsetValue(const proto::OffsetCommitValue& value) {
  // Only version 1 has a field for the expire time.
  const int16_t version = value.expire_timestamp == kNoExpireTime ? 4 : 1;
  return Encode(version, value, version);
}

}  // namespace gyre
