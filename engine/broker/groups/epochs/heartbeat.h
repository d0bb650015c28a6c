// The parts of a heartbeat that consumer groups, share groups and streams groups have in common:
// the sender, the checks of the member, and the refusals.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_HEARTBEAT_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_HEARTBEAT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/group_record.h"
#include "engine/broker/groups/group_messages.h"
#include "proto/wire/error_code.h"

namespace gyre {

// The client that has sent a heartbeat. Borrows everything.
struct HeartbeatSender {
  absl::string_view client_id;
  absl::string_view client_host;
  // Filters the topics that a regular expression matches.
  absl::FunctionRef<bool(absl::string_view topic)> may_describe;
};

// The result of a heartbeat in a group whose work is partitions.
template <typename Assignment>
struct HeartbeatResult {
  ErrorCode error = ErrorCode::kNone;
  std::string message;  // only with an error

  // Only without an error.
  std::string member_id;
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  std::optional<Assignment> assignment;  // null: unchanged
};

// The outcome of a check. Converts to every result that begins with the same two fields.
struct GroupVerdict {
  bool refuses() const { return error != ErrorCode::kNone; }

  template <typename Result>
    requires requires(Result result) { result.error, result.message; }
  operator Result() const {  // NOLINT(google-explicit-constructor)
    return {error, message};
  }

  ErrorCode error = ErrorCode::kNone;
  std::string message;
};

// True for an empty text. Kafka takes white space for nothing.
bool IsBlankField(std::optional<absl::string_view> text);

// Logs the refusal, because several clients do not show the message.
GroupVerdict RefuseMember(absl::string_view group_id, ErrorCode error, std::string message);
// `error` comes from EpochGroup::Identify.
GroupVerdict RefuseStranger(absl::string_view group_id, ErrorCode error);

// Says that the group is of the type `found`, and what a client of the type `wanted` can do.
std::string OtherTypeMessage(absl::string_view group_id, GroupType found, GroupType wanted);

// The previous epoch passes if the member has only missed the answer with its new epoch.
// `owns_only_assigned` says whether the member reports no work that it has lost since.
GroupVerdict CheckMemberEpoch(const MemberProgress& progress, int32_t epoch,
                              absl::FunctionRef<bool()> owns_only_assigned);
// For a new member. `max_size` is the value of the flag group_TYPE_max_size.
GroupVerdict CheckGroupSize(absl::string_view group_id, GroupType type, size_t size,
                            int32_t max_size);
// `subject` opens the message: "The subscription".
GroupVerdict CheckRecordFits(absl::string_view group_id, absl::string_view subject,
                             const GroupRecord& record, const StateMachineHost& host);
GroupVerdict CheckGroupGrowth(absl::string_view group_id, int64_t added_bytes,
                              CoordinatorMemory& memory);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_HEARTBEAT_H_
