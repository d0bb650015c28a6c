// The records of a group with epochs. Such a group changes only by applying a record, whether the
// group has just written the record or a load has read it, so the two cannot differ.
//
// Threads: any; StoreGroupRecord the shard's turn.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_GROUP_RECORD_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_GROUP_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/record_codec.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "glog/logging.h"
#include "proto/wire/reader.h"

namespace gyre {

struct GroupRecord {
  template <typename Key, typename Value>
  static GroupRecord Of(const Key& key, const Value& value) {
    return {EncodeRecordKey(key), EncodeRecordValue(value, 0)};
  }
  template <typename Key, typename... Fields>
  static GroupRecord Tombstone(Fields... key_fields) {
    return {EncodeRecordKey(Key{key_fields...}), std::nullopt};
  }

  size_t size_bytes() const { return key.size() + (value.has_value() ? value->size() : 0); }

  std::string key;
  std::optional<std::string> value;  // null: a tombstone
};

// Calls `apply(key, value)`, with a null value for a tombstone, if both are readable.
template <typename Key, typename Value, typename Function>
bool DecodeGroupRecord(wire::Reader& key_reader, std::optional<absl::string_view> bytes,
                       Function apply) {
  Key key;
  Value value;
  if (!key.Decode(key_reader, 0)) return false;
  if (bytes.has_value() && !DecodeRecordValue(*bytes, value)) return false;
  apply(key, bytes.has_value() ? &value : nullptr);
  return true;
}

// Writes the record, and gives it to `state.TryApply(type, key behind the type, value)`.
template <typename State>
void StoreGroupRecord(const GroupRecord& record, StateMachineHost& host, State& state) {
  host.Write(record.key, record.value);
  wire::Reader key(record.key);
  const int16_t type = key.ReadInt16();
  CHECK(state.TryApply(type, key, record.value)) << "a record of type " << type;
}

// The records of these two epochs have the same fields in every type of group. Null is a tombstone.
template <typename Value>
void ApplyGroupEpoch(const Value* value, GroupEpochs& epochs) {
  epochs.has_group_record = value != nullptr;
  epochs.group = value == nullptr ? GroupEpochs::kFirst : value->epoch;
  epochs.metadata_hash = value == nullptr ? 0 : value->metadata_hash;
}

template <typename Value>
void ApplyAssignmentEpoch(const Value* value, GroupEpochs& epochs) {
  epochs.assignment = value == nullptr ? GroupEpochs::kFirst : value->assignment_epoch;
  epochs.assignment_time_ms = value == nullptr ? 0 : value->assignment_timestamp;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_GROUP_RECORD_H_
