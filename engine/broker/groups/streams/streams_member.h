// A member of a streams group, in the three parts that have records of their own.
//
// Threads: the shard's turn.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_MEMBER_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_MEMBER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/record_codec.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/streams/task_set.h"
#include "glog/logging.h"
#include "proto/streams_group_member_metadata_record.h"

namespace gyre {

// The value of a record, together with the bytes from which it borrows its strings.
template <typename Value>
class OwnedValue : public Value {
 public:
  // Precondition: `value` borrows nothing.
  explicit OwnedValue(const Value& value = {}) : Value(value) {}
  // Precondition: the bytes are readable.
  explicit OwnedValue(absl::string_view bytes) : bytes_(std::make_unique<std::string>(bytes)) {
    CHECK(DecodeRecordValue<Value>(*bytes_, *this));
  }

 private:
  std::unique_ptr<const std::string> bytes_;  // on the heap, so that a move keeps the address
};

// All that a member says about itself. The client tags are sorted by key.
using StreamsProfile = proto::StreamsGroupMemberMetadataValue;

// The profile of a member that has said nothing yet.
inline StreamsProfile BlankStreamsProfile() {
  return {.instance_id = std::nullopt, .rack_id = std::nullopt, .topology_epoch = -1};
}

// The place of a member on its way to the target.
struct CurrentTasks {
  MemberProgress progress;
  TasksByRole assigned;
  TasksByRole revoking;  // The member was told to give these up, and has not confirmed it.
};

// A position in the changelogs of a task, as a member has reported it.
struct TaskPosition {
  StreamsTask task;
  int64_t offset = 0;
};

struct StreamsMember : EpochMember {
  static bool is_classic() { return false; }
  // Null unless the task is active here, or is still to be given up.
  const StreamsTask* FindActive(const StreamsTask& task) const {
    const StreamsTask* found = assigned.active.Find(task);
    return found != nullptr ? found : revoking.active.Find(task);
  }

  OwnedValue<StreamsProfile> profile{BlankStreamsProfile()};
  // With `progress`, the member's CurrentTasks.
  TasksByRole assigned;
  TasksByRole revoking;
  TasksByRole target;
  bool has_target = false;  // False until the assignor has seen the member.

  // No record holds these two.
  std::vector<TaskPosition> positions;
  std::vector<TaskPosition> end_positions;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_STREAMS_MEMBER_H_
