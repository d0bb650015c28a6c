// StreamsGroupHeartbeat, the one request with which a member joins, follows its target and leaves.
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/epochs/member_rules.h"
#include "engine/broker/groups/log_words.h"
#include "engine/broker/groups/streams/streams_group.h"
#include "glog/logging.h"

namespace gyre {

namespace {

using StreamsRequest = proto::StreamsGroupHeartbeatRequest;

absl::string_view WhyTaskListsAreMalformed(const StreamsRequest& request) {
  const bool joins = request.member_epoch == kJoinEpoch;
  for (const auto* lists : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (joins && (!lists->has_value() || !(*lists)->empty())) {
      return "A joining member must give empty lists of active, standby and warm-up tasks.";
    }
    if (lists->has_value() != request.active_tasks.has_value()) {
      return "A member must list its active, standby and warm-up tasks together.";
    }
    if (!lists->has_value()) continue;
    for (const StreamsRequest::TaskIds& list : **lists) {
      if (list.subtopology_id.size() > kMaxSubtopologyIdBytes) return "A task's id is too long.";
    }
  }
  return "";
}

// Empty for a well-formed heartbeat.
absl::string_view WhyStreamsHeartbeatIsMalformed(const StreamsRequest& request) {
  if (IsBlankField(request.member_id)) return "The member id is empty.";
  if (const absl::string_view why = WhyMemberIsMalformed(request); !why.empty()) return why;
  if (request.topology.has_value() != (request.member_epoch == kJoinEpoch)) {
    return "A member must give its topology when it joins, and only then.";
  }
  return WhyTaskListsAreMalformed(request);
}

// Null when the heartbeat lists no tasks.
std::optional<TasksByRole> OwnedTasksOf(const StreamsRequest& request) {
  if (!request.active_tasks || !request.standby_tasks || !request.warmup_tasks) return std::nullopt;
  return TasksByRole{TaskSet::FromLists(*request.active_tasks),
                     TaskSet::FromLists(*request.standby_tasks),
                     TaskSet::FromLists(*request.warmup_tasks)};
}

GroupVerdict CheckTasksExist(absl::string_view group_id, const TasksByRole& owned,
                             const TasksBySubtopology& subtopologies) {
  for (const StreamsTask& task : owned.InAnyRole()) {
    const auto found = subtopologies.find(task.subtopology_id);
    const int32_t task_count = found == subtopologies.end() ? 0 : found->second.task_count;
    if (task.partition >= 0 && task.partition < task_count) continue;
    return RefuseMember(
        group_id, ErrorCode::kInvalidRequest,
        absl::StrCat("The member reports task ", task.partition, " of subtopology ",
                     QuotedForLog(task.subtopology_id), ", which has ", task_count, " tasks."));
  }
  return {};
}

// Of tags with one key, the last counts.
std::vector<StreamsProfile::KeyValue> SortedClientTags(
    const std::vector<StreamsRequest::KeyValue>& sent) {
  std::map<absl::string_view, absl::string_view> by_key;
  for (const StreamsRequest::KeyValue& tag : sent) by_key[tag.key] = tag.value;
  std::vector<StreamsProfile::KeyValue> tags;
  tags.reserve(by_key.size());
  for (const auto& [key, value] : by_key) tags.push_back({key, value});
  return tags;
}

// A null field of the request means no change.
StreamsProfile StreamsProfileAfter(const StreamsRequest& request, const StreamsSender& sender,
                                   StreamsProfile profile) {
  if (request.instance_id.has_value()) profile.instance_id = request.instance_id;
  if (request.rack_id.has_value()) profile.rack_id = request.rack_id;
  if (request.rebalance_timeout_ms != -1) {
    profile.rebalance_timeout_ms = request.rebalance_timeout_ms;
  }
  if (request.topology.has_value()) profile.topology_epoch = request.topology->epoch;
  if (request.process_id.has_value()) profile.process_id = *request.process_id;
  if (request.client_tags.has_value()) profile.client_tags = SortedClientTags(*request.client_tags);
  if (request.user_endpoint.has_value()) {
    profile.user_endpoint = {request.user_endpoint->host, request.user_endpoint->port};
  } else if (request.member_epoch == kJoinEpoch) {
    profile.user_endpoint = std::nullopt;
  }
  profile.client_id = sender.client_id;
  profile.client_host = sender.client_host;
  return profile;
}

// A static member may change all other fields without a rebalance.
auto FieldsForAssignor(const StreamsProfile& profile) {
  return std::tie(profile.topology_epoch, profile.rack_id, profile.client_tags, profile.process_id);
}

void TellTasks(const TasksByRole& tasks, StreamsHeartbeatResult& result) {
  using TaskIds = proto::StreamsGroupHeartbeatResponse::TaskIds;
  result.response.active_tasks = KeepTaskLists<TaskIds>(tasks.active, result.strings);
  result.response.standby_tasks = KeepTaskLists<TaskIds>(tasks.standby, result.strings);
  result.response.warmup_tasks = KeepTaskLists<TaskIds>(tasks.warmup, result.strings);
}

}  // namespace

GroupVerdict StreamsGroup::CheckHeartbeat(const StreamsRequest& request) {
  const absl::string_view id = request.group_id;
  if (const absl::string_view why = WhyStreamsHeartbeatIsMalformed(request); !why.empty()) {
    return RefuseMember(id, ErrorCode::kInvalidRequest, std::string(why));
  }
  if (!request.topology.has_value()) return {};
  if (std::string why = WhyTopologyIsInvalid(TopologyOfRequest(*request.topology)); !why.empty()) {
    return RefuseMember(id, ErrorCode::kStreamsInvalidTopology, std::move(why));
  }
  for (const StreamsRequest::Subtopology& part : request.topology->subtopologies) {
    if (part.source_topic_regex.empty()) continue;
    return RefuseMember(id, ErrorCode::kInvalidRequest,
                        "A streams group cannot read topics by a regular expression. Name the "
                        "topics, or set group.protocol=classic.");
  }
  return {};
}

StreamsHeartbeatResult StreamsGroup::Heartbeat(const StreamsRequest& request,
                                               const StreamsSender& sender) {
  if (request.member_epoch < kJoinEpoch) return Leave(request);
  const Image image = ReadMetadata();
  const std::optional<TasksByRole> owned = OwnedTasksOf(request);
  Applicant applicant;
  const GroupVerdict verdict = Examine(request, sender, owned, *image, applicant);
  if (verdict.refuses()) return verdict;

  const bool was_empty = empty();
  if (was_empty && values_.initial_rebalance_delay_ms > 0) {
    initial_delay_end_ms_ = context_.host.now_ms() + values_.initial_rebalance_delay_ms;
  }
  StreamsMember& member = Accept(request.member_id, applicant);
  NotePositions(request.task_offsets, member.positions);
  NotePositions(request.task_end_offsets, member.end_positions);
  NoteShutdownRequest(request);
  UpdateGroupEpoch(*image);
  const absl::string_view why_delayed =
      MaybeAssign(*image, was_empty ? 0 : values_.durations.assignment_interval_ms);
  const bool has_changed = Reconcile(member, owned);
  if (applicant.has_new_endpoint || (has_changed && member.profile.user_endpoint.has_value())) {
    NoteNewEndpoints();
  }
  RestartSession(member);
  noted_.Note(state(), context_.host.wall_time_ms());

  StreamsHeartbeatResult result;
  result.response = {.member_id = result.strings.Keep(member.id),
                     .member_epoch = member.progress.epoch,
                     .heartbeat_interval_ms = values_.durations.heartbeat_interval_ms,
                     .task_offset_interval_ms = values_.task_offset_interval_ms,
                     .acceptable_recovery_lag = values_.acceptable_recovery_lag,
                     .endpoint_information_epoch = endpoints_epoch_};
  // A member that lists other tasks than it should have may have missed an answer.
  const bool is_behind = owned.has_value() && *owned != member.assigned;
  if (has_changed || is_behind || request.member_epoch == kJoinEpoch) {
    TellTasks(member.assigned, result);
  }
  if (request.endpoint_information_epoch != endpoints_epoch_) TellEndpoints(*image, result);
  TellStatus(member, sender, why_delayed, Resolve(*image), result);
  return result;
}

GroupVerdict StreamsGroup::Examine(const StreamsRequest& request, const StreamsSender& sender,
                                   const std::optional<TasksByRole>& owned,
                                   const MetadataImage& image, Applicant& applicant) {
  const Heartbeater<StreamsMember> found =
      IdentifyHeartbeater(members(), id_, kType, context_.config.streams.max_size,
                          {request.member_id, request.instance_id, request.member_epoch},
                          [&](const StreamsMember& member) {
                            return owned.has_value() && member.assigned.ContainsAll(*owned);
                          });
  if (found.verdict.refuses()) return found.verdict;
  applicant.known = found.known;
  applicant.takes_over = found.takes_over;

  if (GroupVerdict verdict = ProposeTopology(request, applicant); verdict.refuses()) return verdict;
  ResolvedTopology first;
  if (applicant.topology.has_value() && request.topology.has_value()) {
    first = ResolveWithinBounds(TopologyOfRequest(*request.topology), image);
  }
  const ResolvedTopology& topology = applicant.topology.has_value() ? first : Resolve(image);
  if (topology.verdict == ResolvedTopology::Verdict::kInvalid) {
    return RefuseMember(id_, ErrorCode::kStreamsInvalidTopology, topology.detail);
  }
  if (topology.is_ready() && owned.has_value()) {
    GroupVerdict verdict = CheckTasksExist(id_, *owned, topology.subtopologies);
    if (verdict.refuses()) return verdict;
  }
  const GroupVerdict verdict = ProposeProfile(request, sender, applicant);
  return verdict.refuses() ? verdict
                           : CheckGroupGrowth(id_, applicant.added_bytes, context_.counts.memory);
}

GroupVerdict StreamsGroup::ProposeTopology(const StreamsRequest& request, Applicant& applicant) {
  const StreamsTopology* stored = stored_.topology();
  if (!request.topology.has_value()) {
    if (stored != nullptr) return {};
    return {ErrorCode::kFencedMemberEpoch,
            "The group has no topology. The member must join again."};
  }
  const StreamsTopology sent = TopologyOfRequest(*request.topology);
  if (stored == nullptr) {
    applicant.added_bytes += StreamsState::BytesOf(sent);
    return CheckRecordFits(id_, "The topology", applicant.topology.emplace(records_.Topology(sent)),
                           context_.host);
  }
  if (sent.epoch < stored->epoch || sent == *stored) return {};
  return RefuseMember(id_, ErrorCode::kInvalidRequest,
                      "The group has another topology, and a topology cannot be updated. Stop all "
                      "members and delete the group, or choose another application.id.");
}

GroupVerdict StreamsGroup::ProposeProfile(const StreamsRequest& request,
                                          const StreamsSender& sender, Applicant& applicant) {
  const StreamsMember* known = applicant.known;
  const StreamsProfile blank = BlankStreamsProfile();
  const StreamsProfile& old_profile = known == nullptr ? blank : known->profile;
  const StreamsProfile profile = StreamsProfileAfter(request, sender, old_profile);
  if (known != nullptr && !applicant.takes_over && profile == old_profile) return {};
  applicant.needs_new_epoch = known == nullptr || !request.instance_id.has_value() ||
                              FieldsForAssignor(profile) != FieldsForAssignor(old_profile);
  applicant.has_new_endpoint = profile.user_endpoint != old_profile.user_endpoint;
  applicant.added_bytes += StreamsState::BytesOf(request.member_id, profile);
  if (known != nullptr) applicant.added_bytes -= StreamsState::BytesOf(known->id, old_profile);
  return CheckRecordFits(id_, "The member's description",
                         applicant.profile.emplace(records_.Profile(request.member_id, profile)),
                         context_.host);
}

StreamsMember& StreamsGroup::Accept(absl::string_view member_id, const Applicant& applicant) {
  const StreamsMember* known = applicant.known;
  if (applicant.topology.has_value()) Store(*applicant.topology);
  if (applicant.needs_new_epoch) {
    trigger_.Invalidate(MemberEventForLog(member_id, known == nullptr ? "joined" : "changed", ""));
  }
  std::vector<GroupRecord> inherited;
  if (applicant.takes_over && known != nullptr) {
    if (known->has_target) inherited.push_back(records_.Target(member_id, known->target));
    inherited.push_back(records_.Current(
        member_id, {{kJoinEpoch, kJoinEpoch, known->progress.state}, known->assigned}));
    StoreMemberTombstones(*known);
  }
  if (applicant.profile.has_value()) Store(*applicant.profile);
  for (const GroupRecord& record : inherited) Store(record);

  StreamsMember& member = *members().Find(member_id);
  // A crash may have kept the profile of a new member, and lost the epoch in the next batch.
  if (!member.has_target && stored_.epochs().assignment >= stored_.epochs().group) {
    trigger_.Invalidate(MemberEventForLog(member_id, "joined", ""));
  }
  return member;
}

// Positions are only hints for the assignor and for descriptions, so a group without room drops
// them.
void StreamsGroup::NotePositions(const std::optional<std::vector<Request::TaskOffset>>& reported,
                                 std::vector<TaskPosition>& field) {
  if (!reported.has_value()) return;
  std::vector<TaskPosition> positions;
  for (const Request::TaskOffset& each : *reported) {
    const StreamsTopology::Subtopology* part = stored_.FindSubtopology(each.subtopology_id);
    if (part != nullptr) positions.push_back({{part->subtopology_id, each.partition}, each.offset});
  }
  const int64_t added_count = std::ssize(positions) - std::ssize(field);
  if (!context_.counts.memory.HasRoomFor(added_count * StreamsState::kPositionBytes)) {
    positions.clear();
  }
  stored_.SetPositions(field, std::move(positions));
}

void StreamsGroup::NoteShutdownRequest(const StreamsRequest& request) {
  if (!request.shutdown_application || empty() || !shutdown_request_.empty()) return;
  shutdown_request_ = absl::StrCat("Member ", QuotedForLog(request.member_id),
                                   " has failed, and asks the whole application to shut down.");
  LOG(WARNING) << "group " << QuotedForLog(id_) << " tells all members to stop. "
               << shutdown_request_ << " The request ends when the group is empty.";
}

StreamsHeartbeatResult StreamsGroup::Leave(const StreamsRequest& request) {
  // A member that has failed may have timed out before it can say so.
  NoteShutdownRequest(request);
  const auto [member, error] = members().Identify(request.member_id, request.instance_id);
  if (member == nullptr) return RefuseStranger(id_, error);
  if (request.member_epoch == kStaticLeaveEpoch) {
    // The session runs on, and the tasks wait for the instance until its end.
    CurrentTasks current{member->progress, member->assigned};
    current.progress.epoch = kStaticLeaveEpoch;
    current.assigned.active = current.assigned.active.AtEpoch(kJoinEpoch);
    Store(records_.Current(member->id, current));
    members().SetRebalanceDeadline(*member, kNoDeadline);
  } else {
    BeginEpochWithout(*member, "left");
    Remove(*member);
  }
  noted_.Note(state(), context_.host.wall_time_ms());
  StreamsHeartbeatResult result;
  result.response.member_id = result.strings.Keep(request.member_id);
  result.response.member_epoch = request.member_epoch;
  return result;
}

}  // namespace gyre
