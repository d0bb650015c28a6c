#include "engine/broker/groups/epochs/heartbeat.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/metadata/topic_name.h"

namespace gyre {

bool IsBlankField(std::optional<absl::string_view> text) {
  return text.has_value() &&
         std::all_of(text->begin(), text->end(), [](unsigned char c) { return c <= ' '; });
}

GroupVerdict RefuseMember(absl::string_view group_id, ErrorCode error, std::string message) {
  GYRE_LOG_EVERY(WARNING, 1) << "group " << QuotedForLog(group_id)
                             << " refuses a member: " << absl::Utf8SafeCHexEscape(message);
  return {error, std::move(message)};
}

GroupVerdict RefuseStranger(absl::string_view group_id, ErrorCode error) {
  if (error == ErrorCode::kUnknownMemberId) {
    return {error, "The group has no such member. The member must join again."};
  }
  return RefuseMember(group_id, error,
                      "Another member has this group.instance.id. Give each consumer its own.");
}

std::string OtherTypeMessage(absl::string_view group_id, GroupType found, GroupType wanted) {
  return absl::StrCat("The group ", QuotedForLog(group_id), " is a ", GroupTypeName(found),
                      " group, not a ", GroupTypeName(wanted),
                      " group. Choose another group.id, or delete the group.");
}

GroupVerdict CheckMemberEpoch(const MemberProgress& progress, int32_t epoch,
                              absl::FunctionRef<bool()> owns_only_assigned) {
  if (epoch == kJoinEpoch || epoch == progress.epoch) return {};
  if (epoch < progress.epoch && epoch == progress.previous_epoch && owns_only_assigned()) return {};
  return {ErrorCode::kFencedMemberEpoch,
          absl::StrCat("The member's epoch is ", progress.epoch, ", not ", epoch,
                       ". The member must give up its partitions and join again.")};
}

GroupVerdict CheckGroupSize(absl::string_view group_id, GroupType type, size_t size,
                            int32_t max_size) {
  if (size < static_cast<size_t>(max_size)) return {};
  return RefuseMember(
      group_id, ErrorCode::kGroupMaxSizeReached,
      absl::StrCat("The group is full. Raise group_", GroupTypeName(type), "_max_size=", max_size,
                   " on the broker, or run fewer consumers."));
}

GroupVerdict CheckRecordFits(absl::string_view group_id, absl::string_view subject,
                             const GroupRecord& record, const StateMachineHost& host) {
  if (record.size_bytes() <= host.max_record_bytes()) return {};
  return RefuseMember(group_id, ErrorCode::kMessageTooLarge,
                      absl::StrCat(subject, " takes ", record.size_bytes(),
                                   " bytes, and a record holds ", host.max_record_bytes(),
                                   ". Raise max.message.bytes of ", kOffsetsTopicName, "."));
}

GroupVerdict CheckGroupGrowth(absl::string_view group_id, int64_t added_bytes,
                              CoordinatorMemory& memory) {
  if (memory.AdmitsGrowth(group_id, added_bytes)) return {};
  return {ErrorCode::kGroupMaxSizeReached,
          "The broker has no memory left for groups. Delete unused groups, or raise the "
          "broker's memory_limit_bytes."};
}

}  // namespace gyre
