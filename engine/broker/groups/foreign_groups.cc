#include "engine/broker/groups/foreign_groups.h"

#include "engine/broker/coordinator/quoted_for_log.h"
#include "glog/logging.h"
#include "proto/consumer_group_metadata_record.h"
#include "proto/wire/reader.h"

namespace gyre {

bool ForeignGroups::IsRecordType(int16_t type) {
  const bool is_of_share_group = type >= 10 && type <= 15;                    // KIP-932
  const bool is_of_streams_group = type == 17 || (type >= 19 && type <= 23);  // KIP-1071
  return is_of_share_group || is_of_streams_group;
}

bool ForeignGroups::TryReplay(absl::string_view key, bool is_tombstone) {
  wire::Reader reader(key);
  reader.ReadInt16();
  // The key of every type begins with the group's id, as this key does.
  proto::ConsumerGroupMetadataKey start;
  if (!start.Decode(reader, 0)) return false;
  const auto [group, is_new] = keys_by_group_.try_emplace(std::string(start.group_id));
  if (is_new) Count(start.group_id, 1);
  std::set<std::string>& keys = group->second;
  if (is_tombstone) {
    if (keys.erase(std::string(key)) > 0) Count(key, -1);
  } else if (keys.emplace(key).second) {
    Count(key, 1);
  }
  if (keys.empty()) {
    Count(start.group_id, -1);
    keys_by_group_.erase(group);
  }
  return true;
}

void ForeignGroups::OnLoaded() {
  for (auto& [id, keys] : keys_by_group_) {
    for (const std::string& key : keys) Count(key, -1);
    keys.clear();
  }
}

bool ForeignGroups::Refuses(absl::string_view group_id) const {
  if (!Contains(group_id)) return false;
  LOG_EVERY_T(WARNING, 10) << "a change of group " << QuotedForLog(group_id)
                           << " is refused, because the id belongs to a share group or streams "
                              "group; choose another group.id, or let a Kafka broker lead the "
                              "group's partition of __consumer_offsets, and use or delete it there";
  return true;
}

void ForeignGroups::Count(absl::string_view text, int64_t sign) {
  constexpr int64_t kNodeBytes = 128;  // an estimate, with the allocator's overhead
  const int64_t bytes = sign * (kNodeBytes + std::ssize(text));
  size_bytes_ += bytes;
  memory_.Add(bytes);
}

}  // namespace gyre
