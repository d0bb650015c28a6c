// The load of a partition. Compaction may have removed any older record of a key, so no record
// relies on an earlier one.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/java_string.h"
#include "engine/broker/coordinator/record_codec.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/group_entry.h"
#include "engine/broker/groups/group_table.h"
#include "engine/broker/groups/share/share_group.h"
#include "engine/broker/groups/streams/streams_group.h"
#include "engine/broker/metadata/topic_name.h"
#include "glog/logging.h"
#include "proto/consumer_group_metadata_record.h"
#include "proto/group_metadata_record.h"
#include "proto/legacy_offset_commit_record.h"
#include "proto/offset_commit_record.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

// Kafka 4.4 has record types up to 23. A key that is text begins with a number far above this.
constexpr int16_t kMaxPlausibleRecordType = 255;

// The layouts of both types are the same.
bool IsOffsetRecordType(int16_t type) {
  return type == proto::OffsetCommitKey::kRecordType ||
         type == proto::LegacyOffsetCommitKey::kRecordType;
}

}  // namespace

bool GroupTable::TryReplay(absl::string_view key, std::optional<absl::string_view> value) {
  wire::Reader reader(key);
  const int16_t type = reader.ReadInt16();
  if (!reader.ok()) return false;
  if (type == proto::GroupMetadataKey::kRecordType) return TryReplayClassic(reader, value);
  if (IsOffsetRecordType(type)) return TryReplayOffset(reader, value, std::nullopt);
  if (ConsumerGroup::IsRecordType(type))
    return TryReplayWithEpochs<ConsumerGroup>(type, reader, value);
  if (ShareGroup::IsRecordType(type)) return TryReplayWithEpochs<ShareGroup>(type, reader, value);
  if (StreamsGroup::IsRecordType(type))
    return TryReplayWithEpochs<StreamsGroup>(type, reader, value);
  // Kafka too skips the types that it does not know.
  return type >= 0 && type <= kMaxPlausibleRecordType;
}

bool GroupTable::TryReplayPending(int64_t producer_id, absl::string_view key,
                                  std::optional<absl::string_view> value) {
  wire::Reader reader(key);
  const int16_t type = reader.ReadInt16();
  return reader.ok() && IsOffsetRecordType(type) && TryReplayOffset(reader, value, producer_id);
}

void GroupTable::OnTransactionEnded(int64_t producer_id, bool commits) {
  while (true) {
    const auto first = groups_by_producer_.lower_bound({producer_id, ""});
    if (first == groups_by_producer_.end() || first->first != producer_id) return;
    Find(first->second)->offsets().ApplyMarker(producer_id, commits);  // erases `first`
  }
}

bool GroupTable::TryReplayOffset(wire::Reader& key_reader, std::optional<absl::string_view> bytes,
                                 std::optional<int64_t> producer_id) {
  proto::OffsetCommitKey key;
  if (!key.Decode(key_reader, 0)) return false;
  if (bytes.has_value()) {
    proto::OffsetCommitValue value;
    if (!DecodeRecordValue(*bytes, value)) return false;
    GroupEntry& group = FindOrAdd(key.group);
    // A share group takes no commits, so a release that did not know the type has reused the id.
    if (group.type() == GroupType::kShare) group.ReplayClassic(nullptr, /*ends_migration=*/false);
    GroupOffsets& offsets = group.offsets();
    if (producer_id.has_value()) {
      offsets.ApplyPending(*producer_id, key.topic, key.partition, value);
    } else {
      offsets.Apply(key.topic, key.partition, value);
    }
  } else if (GroupEntry* group = Find(key.group)) {
    group->offsets().ApplyTombstone(key.topic, key.partition);
  }
  return true;
}

bool GroupTable::TryReplayClassic(wire::Reader& key_reader,
                                  std::optional<absl::string_view> bytes) {
  proto::GroupMetadataKey key;
  if (!key.Decode(key_reader, 0)) return false;
  const bool ends_migration = std::exchange(ended_consumer_group_id_, std::nullopt) == key.group;
  if (bytes.has_value()) {
    proto::GroupMetadataValue value;
    if (!DecodeRecordValue(*bytes, value)) return false;
    FindOrAdd(key.group).ReplayClassic(&value, ends_migration);
  } else if (GroupEntry* group = Find(key.group)) {
    // A group that changes its type keeps its offsets.
    group->ReplayClassic(nullptr, ends_migration);
    if (group->is_blank()) Erase(*group);
  }
  return true;
}

template <typename Group>
bool GroupTable::TryReplayWithEpochs(int16_t type, wire::Reader& key_reader,
                                     std::optional<absl::string_view> bytes) {
  // The key of every type begins with the group's id.
  wire::Reader id_reader = key_reader;
  proto::ConsumerGroupMetadataKey key;
  if (!key.Decode(id_reader, 0)) return false;
  const bool ends_group = type == Group::kEpochRecordType && !bytes.has_value();
  if (ends_group && Group::kType == GroupType::kConsumer)
    ended_consumer_group_id_ = std::string(key.group_id);
  const bool was_known = Find(key.group_id) != nullptr;
  GroupEntry& group = FindOrAdd(key.group_id);
  const bool is_readable = group.TryReplay<Group>(type, key_reader, bytes);
  if ((ends_group || !was_known) && group.is_blank()) Erase(group);
  return is_readable;
}

void GroupTable::OnLoaded() {
  // No request can reach a group that hashes to another partition.
  const size_t stray_count = std::erase_if(groups_, [&](const auto& entry) {
    return PartitionOfKey(entry.first, context_.partition_count) != context_.partition;
  });
  LOG_IF(WARNING, stray_count > 0)
      << kOffsetsTopicName << "-" << context_.partition << ": " << stray_count
      << " groups are ignored, because they were written when the topic had fewer partitions";
  for (auto next = groups_.begin(); next != groups_.end();) {
    GroupEntry& group = *(next++)->second;
    if (group.MaybeEndReplacedGroups() && group.is_blank()) {
      Erase(group);
    } else {
      group.Visit([](auto& membership) { membership.OnLoaded(); });
      AfterChange(group);
    }
    context_.host.EndAtomicWrite();
  }
  // A crash may have come between the deletion of a topic and the tombstones of its offsets.
  DeleteOffsetsOfDeletedTopics();
  context_.counts.memory.OnLoaded();
  next_expiry_ms_ = context_.host.now_ms() + context_.config.offsets_retention_check_interval_ms;
}

}  // namespace gyre
