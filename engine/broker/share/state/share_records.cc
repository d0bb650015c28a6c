#include "engine/broker/share/state/share_records.h"

#include "engine/broker/coordinator/record_codec.h"
#include "engine/broker/share/state/state_fields.h"
#include "proto/share_snapshot_record.h"
#include "proto/share_update_record.h"
#include "proto/wire/reader.h"

namespace gyre {

std::string EncodeShareSnapshotKey(const SharePartitionKey& key) {
  return EncodeRecordKey(proto::ShareSnapshotKey{key.group_id, key.topic_id, key.partition});
}

std::string EncodeShareSnapshot(const ShareState& state, int32_t snapshot_epoch,
                                int64_t create_time_ms, int64_t write_time_ms) {
  auto value = FieldsOfShareState<proto::ShareSnapshotValue>(state);
  value.snapshot_epoch = snapshot_epoch;
  value.create_timestamp = create_time_ms;
  value.write_timestamp = write_time_ms;
  return EncodeRecordValue(value, 0);
}

std::string EncodeShareUpdateKey(const SharePartitionKey& key) {
  return EncodeRecordKey(proto::ShareUpdateKey{key.group_id, key.topic_id, key.partition});
}

std::string EncodeShareUpdate(const ShareState& change, int32_t snapshot_epoch) {
  auto value = FieldsOfShareState<proto::ShareUpdateValue>(change);
  value.snapshot_epoch = snapshot_epoch;
  return EncodeRecordValue(value, 0);
}

size_t MaxShareRecordBytes(const SharePartitionKey& key, size_t range_count) {
  constexpr size_t kFixedBytes = 80;
  constexpr size_t kRangeBytes = 20;
  return kFixedBytes + key.group_id.size() + (range_count * kRangeBytes);
}

std::optional<ShareRecord> DecodeShareRecord(absl::string_view key,
                                             std::optional<absl::string_view> value) {
  wire::Reader reader(key);
  const int16_t type = reader.ReadInt16();
  proto::ShareSnapshotKey fields;  // An update's key has the same fields.
  if (!fields.Decode(reader, 0)) return std::nullopt;
  ShareRecord record{.key = {std::string(fields.group_id), fields.topic_id, fields.partition}};
  if (type == proto::ShareUpdateKey::kRecordType) {
    proto::ShareUpdateValue update;
    if (!value.has_value() || !DecodeRecordValue(*value, update)) return std::nullopt;
    record.kind = ShareRecord::Kind::kUpdate;
    record.snapshot_epoch = update.snapshot_epoch;
    record.state = ShareStateOfFields(update);
    return record;
  }
  if (type != proto::ShareSnapshotKey::kRecordType) return std::nullopt;
  if (!value.has_value()) {
    record.kind = ShareRecord::Kind::kTombstone;
    return record;
  }
  proto::ShareSnapshotValue snapshot;
  if (!DecodeRecordValue(*value, snapshot)) return std::nullopt;
  record.snapshot_epoch = snapshot.snapshot_epoch;
  record.state = ShareStateOfFields(snapshot);
  record.create_time_ms = snapshot.create_timestamp;
  return record;
}

}  // namespace gyre
