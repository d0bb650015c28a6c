// The committed offsets of one group. A live change writes a record and then applies the record
// with the function that replay uses.
//
// Threads: the shard's turn.
// Borrows: the context and the group's id.
// Invariant: no topic is without offsets.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_OFFSETS_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_OFFSETS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/groups/group_records.h"
#include "proto/offset_commit_record.h"

namespace gyre {

struct CommittedOffset {
  int64_t offset = -1;
  int32_t leader_epoch = -1;
  std::string metadata;
  int64_t commit_time_ms = -1;
  int64_t expire_time_ms = kNoExpireTime;  // OffsetCommit 2 to 4 can ask for one
  Uuid topic_id;

  bool operator==(const CommittedOffset&) const = default;
};

class GroupOffsets {
 public:
  using ByTopic = std::map<std::string, std::map<int32_t, CommittedOffset>, std::less<>>;

  GroupOffsets(GroupContext& context, absl::string_view group_id)
      : context_(context), group_id_(group_id) {}
  GroupOffsets(const GroupOffsets&) = delete;
  GroupOffsets& operator=(const GroupOffsets&) = delete;
  ~GroupOffsets();

  const ByTopic& by_topic() const { return by_topic_; }
  bool empty() const { return by_topic_.empty(); }
  // Null when nothing is committed.
  const CommittedOffset* Find(absl::string_view topic, int32_t partition) const;
  // The memory that a commit would add; negative when the metadata shrinks.
  int64_t BytesAddedBy(absl::string_view topic, int32_t partition,
                       absl::string_view metadata) const;
  // The same for a group without offsets, which is the most for any group.
  static int64_t BytesOfFirst(absl::string_view topic, absl::string_view metadata);

  void Apply(absl::string_view topic, int32_t partition, const proto::OffsetCommitValue& value);
  void ApplyTombstone(absl::string_view topic, int32_t partition);

  void Commit(absl::string_view topic, int32_t partition, const proto::OffsetCommitValue& value);
  // These three return the number of offsets that they deleted.
  int64_t Delete(absl::string_view topic, int32_t partition);
  int64_t DeleteIf(
      absl::FunctionRef<bool(absl::string_view topic, const CommittedOffset&)> must_go);
  // A topic counts as deleted even if a new topic has its name.
  int64_t DeleteThoseOfDeletedTopics();

 private:
  using Partitions = std::vector<std::pair<absl::string_view, int32_t>>;

  int64_t DeleteAll(const Partitions& partitions);

  GroupContext& context_;
  const absl::string_view group_id_;
  ByTopic by_topic_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_OFFSETS_H_
