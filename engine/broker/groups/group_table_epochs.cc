// The requests for groups with epochs, and the calls of share groups to the share coordinator.
#include <algorithm>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/group_entry.h"
#include "engine/broker/groups/group_table.h"
#include "engine/broker/groups/share/share_group.h"
#include "engine/broker/groups/streams/streams_group.h"
#include "engine/broker/share/channel/share_state_channel.h"

namespace gyre {

namespace {

constexpr char kOffsetsLackReplicas[] =
    "The group's partition of __consumer_offsets has too few replicas in sync.";

// Decides whether a request for a group of the type `wanted` may go to `known`, which may be null.
GroupVerdict CheckGroupType(GroupContext& context, absl::string_view group_id,
                            const GroupEntry* known, GroupType wanted, bool may_create) {
  if (may_create && context.host.lacks_replicas()) {
    return {ErrorCode::kCoordinatorNotAvailable, kOffsetsLackReplicas};
  }
  if (known == nullptr && !may_create) {
    return {ErrorCode::kGroupIdNotFound, absl::StrCat("There is no ", GroupTypeName(wanted),
                                                      " group ", QuotedForLog(group_id), ".")};
  }
  if (known == nullptr) {
    if (context.counts.memory.AdmitsNewEntry(group_id)) return {};
    return {ErrorCode::kGroupMaxSizeReached,
            "The broker has no memory for another group; delete unused groups, or raise "
            "memory_limit_bytes"};
  }
  if (known->type() == wanted) return {};
  if (known->type() == GroupType::kClassic && wanted == GroupType::kConsumer) {
    if (may_create) return {};
    // The group may have turned classic because this member timed out. Kafka answers
    // GROUP_ID_NOT_FOUND, which is fatal to a Java consumer.
    return {ErrorCode::kUnknownMemberId,
            "The group is now a classic group. The member must join again."};
  }
  if (known->type() == GroupType::kClassic && wanted == GroupType::kStreams && may_create &&
      known->state() == GroupState::kEmpty) {
    return {};
  }
  return RefuseMember(group_id, ErrorCode::kGroupIdNotFound,
                      OtherTypeMessage(group_id, known->type(), wanted));
}

}  // namespace

template <typename Group>
const Group* GroupTable::FindAs(absl::string_view group_id) const {
  const GroupEntry* entry = Find(group_id);
  return entry == nullptr ? nullptr : entry->As<Group>();
}

template const ShareGroup* GroupTable::FindAs(absl::string_view group_id) const;
template const StreamsGroup* GroupTable::FindAs(absl::string_view group_id) const;

template <typename Group, typename Function>
auto GroupTable::CallGroup(absl::string_view group_id, bool may_create, Function call) {
  using Result = std::invoke_result_t<Function, Group&>;
  const GroupEntry* known = Find(group_id);
  const bool is_new = known == nullptr;
  const GroupVerdict verdict = CheckGroupType(context_, group_id, known, Group::kType, may_create);
  if (verdict.refuses()) return Result{verdict.error, verdict.message};
  GroupEntry& entry = FindOrAdd(group_id);
  Group* group = entry.As<Group>();
  Result result = group != nullptr ? call(*group) : entry.ReplaceEmptyClassic<Group>(is_new, call);
  if (is_new && entry.is_blank()) {
    Erase(entry);
  } else {
    AfterChange(entry);
  }
  return result;
}

ConsumerHeartbeatResult GroupTable::Heartbeat(const proto::ConsumerGroupHeartbeatRequest& request,
                                              const HeartbeatSender& sender) {
  const bool joins = request.member_epoch == kJoinEpoch;
  GroupEntry* known = joins ? Find(request.group_id) : nullptr;
  const ClassicGroup* classic = known == nullptr ? nullptr : known->As<ClassicGroup>();
  if (classic != nullptr && !classic->members().empty() && !context_.host.lacks_replicas()) {
    ConsumerHeartbeatResult result = known->Upgrade(request, sender);
    AfterChange(*known);
    return result;
  }
  return CallGroup<ConsumerGroup>(request.group_id, joins, [&](ConsumerGroup& group) {
    return group.Heartbeat(request, sender);
  });
}

StreamsHeartbeatResult GroupTable::Heartbeat(const proto::StreamsGroupHeartbeatRequest& request,
                                             const StreamsSender& sender) {
  return CallGroup<StreamsGroup>(
      request.group_id, request.member_epoch == kJoinEpoch,
      [&](StreamsGroup& group) { return group.Heartbeat(request, sender); });
}

// --- Share groups.

ShareAnswer GroupTable::AfterCommit(ShareAnswer answer) {
  return [&host = context_.host, answer = std::move(answer)](ShareOutcome outcome) mutable {
    host.WhenCommitted(
        [answer = std::move(answer), outcome = std::move(outcome)](ErrorCode error) mutable {
          answer(error == ErrorCode::kNone ? std::move(outcome) : ShareOutcome{error});
        });
  };
}

template <typename Call>
void GroupTable::SendStateCall(absl::string_view group_id, Call call, ShareAnswer then) {
  using Results = std::vector<ShareStateResult>;
  if (call.error != ErrorCode::kNone) return then({call.error, std::move(call.message)});
  std::vector<ShareStateRequest> requests = std::move(call.requests);
  auto finish = [this, id = std::string(group_id), call = std::move(call),
                 then = std::move(then)](const Results& results) mutable {
    then(CallGroup<ShareGroup>(id, /*may_create=*/false, [&](ShareGroup& group) {
      return group.Finish(std::move(call), results);
    }));
  };
  if (requests.empty()) return finish({});
  // Only the posted step may touch the table.
  auto done = [post = context_.host.poster(), finish = std::move(finish)](Results results) mutable {
    post([finish = std::move(finish), results = std::move(results)]() mutable { finish(results); });
  };
  context_.host.WhenCommitted([channel = context_.share_state, requests = std::move(requests),
                               done = std::move(done)](ErrorCode error) mutable {
    if (error != ErrorCode::kNone) return done(Results(requests.size(), {error}));
    channel->CallAll(std::move(requests), std::move(done));
  });
}

ShareHeartbeatResult GroupTable::Heartbeat(const proto::ShareGroupHeartbeatRequest& request,
                                           const HeartbeatSender& sender) {
  std::optional<ShareGroup::StateCall> call;
  ShareHeartbeatResult answer = CallGroup<ShareGroup>(
      request.group_id, request.member_epoch == kJoinEpoch, [&](ShareGroup& group) {
        ShareHeartbeatResult result = group.Heartbeat(request, sender);
        if (result.error == ErrorCode::kNone && request.member_epoch != kLeaveEpoch) {
          call = group.MaybeBeginInitialization();
        }
        return result;
      });
  if (call.has_value())
    SendStateCall(request.group_id, *std::move(call), [](const ShareOutcome&) {});
  return answer;
}

std::optional<std::vector<DescribedPartitions>> GroupTable::ListSharePartitions(
    absl::string_view group_id) const {
  const auto* group = FindAs<ShareGroup>(group_id);
  if (group == nullptr) return std::nullopt;
  std::vector<DescribedPartitions> listed;
  for (const auto& [id, topic] : group->topics()) {
    if (topic.initialized.empty()) continue;
    listed.push_back({id, topic.name, {topic.initialized.begin(), topic.initialized.end()}});
  }
  return listed;
}

void GroupTable::AlterShareOffsets(absl::string_view group_id,
                                   const std::vector<ShareStartOffset>& offsets,
                                   ShareAnswer answer) {
  const auto begin = [&](ShareGroup& group) { return group.BeginAlteration(offsets); };
  SendStateCall(group_id, CallGroup<ShareGroup>(group_id, /*may_create=*/true, begin),
                AfterCommit(std::move(answer)));
}

void GroupTable::DeleteShareOffsets(absl::string_view group_id, const std::vector<Uuid>& topic_ids,
                                    ShareAnswer answer) {
  if (context_.host.lacks_replicas()) {
    return answer({ErrorCode::kCoordinatorNotAvailable, kOffsetsLackReplicas});
  }
  const auto begin = [&](ShareGroup& group) { return group.BeginDeletion(topic_ids); };
  SendStateCall(group_id, CallGroup<ShareGroup>(group_id, /*may_create=*/false, begin),
                AfterCommit(std::move(answer)));
}

void GroupTable::DeleteWithState(absl::string_view group_id, ShareAnswer answer) {
  answer = AfterCommit(std::move(answer));
  if (TypeOf(group_id) != GroupType::kShare) return answer({Delete(group_id)});
  if (context_.host.lacks_replicas()) return answer({ErrorCode::kCoordinatorNotAvailable});
  const auto begin = [](ShareGroup& group) {
    group.ForgetDeletedTopics();
    std::vector<Uuid> topic_ids;
    for (const auto& [id, topic] : group.topics()) topic_ids.push_back(id);
    return group.BeginDeletion(topic_ids);
  };
  auto then = [this, id = std::string(group_id),
               answer = std::move(answer)](ShareOutcome outcome) mutable {
    const auto failed = std::ranges::find_if(outcome.of_items, &GroupVerdict::refuses);
    if (failed != outcome.of_items.end()) {
      // Administrators' clients repeat the request after this error, which resumes the deletion.
      return answer({ErrorCode::kCoordinatorNotAvailable, failed->message});
    }
    answer(outcome.error == ErrorCode::kNone ? ShareOutcome{Delete(id)} : std::move(outcome));
  };
  SendStateCall(group_id, CallGroup<ShareGroup>(group_id, /*may_create=*/false, begin),
                std::move(then));
}

}  // namespace gyre
