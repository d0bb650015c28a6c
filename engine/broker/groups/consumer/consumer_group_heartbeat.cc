// ConsumerGroupHeartbeat, the one request with which a member joins, follows its target and leaves.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/assignors/assignors.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/consumer/regex_scan.h"
#include "engine/broker/groups/epochs/member_rules.h"
#include "engine/broker/metadata/topic_name.h"

namespace gyre {

namespace {

using ConsumerRequest = proto::ConsumerGroupHeartbeatRequest;

bool NamesSubscription(const ConsumerRequest& request) {
  return request.subscribed_topic_names.has_value() || request.subscribed_topic_regex.has_value();
}

// Empty for a well-formed heartbeat.
absl::string_view WhyHeartbeatIsMalformed(const ConsumerRequest& request, int16_t version) {
  const int32_t epoch = request.member_epoch;
  // In version 0 the broker chooses the id of a new member.
  const bool needs_member_id = version >= 1 || epoch > kJoinEpoch || epoch == kLeaveEpoch;
  if (needs_member_id && IsBlankField(request.member_id)) return "The member id is empty.";
  if (const absl::string_view why = WhyMemberIsMalformed(request); !why.empty()) return why;
  if (epoch != kJoinEpoch) return "";
  if (!request.topic_partitions.has_value() || !request.topic_partitions->empty()) {
    return "A joining member must give an empty list of owned partitions.";
  }
  if (!NamesSubscription(request)) return "A joining member must give topic names or a regex.";
  return "";
}

bool IsAssignorOffered(const ConsumerGroupConfig& config, absl::string_view name) {
  const std::vector<const NamedAssignor*> offered = ParseAssignors(config.assignors);
  return std::any_of(offered.begin(), offered.end(),
                     [&](const NamedAssignor* assignor) { return assignor->name == name; });
}

// A client sends all fields after an error, when it may have missed an assignment.
bool IsFullHeartbeat(const ConsumerRequest& request) {
  return request.rebalance_timeout_ms != -1 && NamesSubscription(request) &&
         request.topic_partitions.has_value();
}

// True for the usual heartbeat, which must not cost a walk over the member's subscription.
bool LeavesProfileAlone(const ConsumerRequest& request, const HeartbeatSender& sender,
                        const ConsumerMember& member) {
  const ConsumerProfile& profile = member.profile;
  const auto keeps = [](const auto& sent, const auto& known) { return !sent || sent == known; };
  return !member.is_classic() && !NamesSubscription(request) &&
         request.rebalance_timeout_ms == -1 && keeps(request.instance_id, profile.instance_id) &&
         keeps(request.rack_id, profile.rack_id) &&
         keeps(request.server_assignor, profile.assignor) &&
         sender.client_id == profile.client_id && sender.client_host == profile.client_host;
}

// A null field of the request means no change.
ProfileValue ProfileAfter(const ConsumerRequest& request, const HeartbeatSender& sender,
                          const ConsumerMember* known) {
  ProfileValue profile = known == nullptr ? BlankProfileValue() : ValueOfProfile(known->profile);
  const auto update = [](auto& field, const auto& sent) {
    if (sent.has_value()) field = *sent;
  };
  update(profile.instance_id, request.instance_id);
  update(profile.rack_id, request.rack_id);
  update(profile.subscribed_topic_names, request.subscribed_topic_names);
  update(profile.subscribed_topic_regex, request.subscribed_topic_regex);
  update(profile.server_assignor, request.server_assignor);
  if (request.rebalance_timeout_ms != -1)
    profile.rebalance_timeout_ms = request.rebalance_timeout_ms;
  profile.client_id = sender.client_id;
  profile.client_host = sender.client_host;
  profile.classic_member_metadata = std::nullopt;
  return profile;
}

}  // namespace

ConsumerHeartbeatResult ConsumerGroup::CheckHeartbeat(const GroupConfig& config,
                                                      const ConsumerRequest& request,
                                                      int16_t version) {
  if (const absl::string_view why = WhyHeartbeatIsMalformed(request, version); !why.empty()) {
    return RefuseMember(request.group_id, ErrorCode::kInvalidRequest, std::string(why));
  }
  const std::optional<absl::string_view> assignor = request.server_assignor;
  if (assignor.has_value() && !IsAssignorOffered(config.consumer, *assignor)) {
    return RefuseMember(
        request.group_id, ErrorCode::kUnsupportedAssignor,
        absl::StrCat("The broker has no assignor ", QuotedForLog(*assignor),
                     ". Set group.remote.assignor to one of ", config.consumer.assignors, "."));
  }
  const absl::string_view regex = request.subscribed_topic_regex.value_or("");
  if (regex.empty() || request.member_epoch < kJoinEpoch) return {};
  std::string why = WhyRegexIsRefused(regex);
  if (why.empty()) return {};
  return RefuseMember(request.group_id, ErrorCode::kInvalidRegularExpression, std::move(why));
}

ConsumerHeartbeatResult ConsumerGroup::Heartbeat(const ConsumerRequest& request,
                                                 const HeartbeatSender& sender) {
  const Image image = ReadMetadata();
  if (request.member_epoch < kJoinEpoch) return LeaveByHeartbeat(request, *image);
  MemberReport report;
  if (request.topic_partitions.has_value()) {
    report.owned = PartitionSet::FromTopics(*request.topic_partitions);
  }
  Applicant applicant;
  ConsumerHeartbeatResult result = Identify(request, report, applicant);
  if (result.error != ErrorCode::kNone) return result;
  if (applicant.known == nullptr || !LeavesProfileAlone(request, sender, *applicant.known)) {
    // A restarted instance is a new process, which does not know the fields of the old one.
    const ConsumerMember* earlier = applicant.takes_over ? nullptr : applicant.known;
    result = ProposeProfile(ProfileAfter(request, sender, earlier), *image, applicant);
    if (result.error != ErrorCode::kNone) return result;
  }

  ConsumerMember& member = Accept(applicant);
  const bool was_up_to_date = request.member_epoch == member.progress.epoch;
  report.has_new_subscription = applicant.has_new_subscription;
  ResolveRegex(member, sender, image);
  UpdateGroupEpoch(*image);
  MaybeAssign(*image);
  const bool has_changed = Reconcile(member, report, *image);
  RestartSession(member);
  NoteState();

  result.member_id = std::move(applicant.member_id);
  result.member_epoch = member.progress.epoch;
  result.heartbeat_interval_ms = durations_.heartbeat_interval_ms;
  if (has_changed || !was_up_to_date || IsFullHeartbeat(request)) {
    result.assignment.emplace().topic_partitions =
        member.assigned.ToTopics<proto::ConsumerGroupHeartbeatResponse::TopicPartitions>();
  }
  return result;
}

ConsumerHeartbeatResult ConsumerGroup::CheckNewcomer(const ConsumerRequest& request,
                                                     const HeartbeatSender& sender) {
  Applicant applicant;
  applicant.member_id = request.member_id.empty() ? NewMemberId() : std::string(request.member_id);
  return ProposeProfile(ProfileAfter(request, sender, nullptr), *context_.metadata.Current(),
                        applicant);
}

ConsumerHeartbeatResult ConsumerGroup::Identify(const ConsumerRequest& request,
                                                const MemberReport& report, Applicant& applicant) {
  applicant.member_id = request.member_id.empty() ? NewMemberId() : std::string(request.member_id);
  const Heartbeater<ConsumerMember> found = IdentifyHeartbeater(
      members(), id_, kType, context_.config.consumer.max_size,
      {applicant.member_id, request.instance_id, request.member_epoch},
      [&](const ConsumerMember& member) {
        return report.owned.has_value() && member.assigned.ContainsAll(*report.owned);
      });
  applicant.known = found.known;
  applicant.takes_over = found.takes_over;
  return found.verdict;
}

ConsumerHeartbeatResult ConsumerGroup::LeaveByHeartbeat(const ConsumerRequest& request,
                                                        const MetadataImage& image) {
  const auto [member, error] = members().Identify(request.member_id, request.instance_id);
  if (member == nullptr) return RefuseStranger(id_, error);
  if (request.member_epoch == kStaticLeaveEpoch) {
    // The session runs on, and the partitions wait for the instance until its end.
    MemberProgress progress = member->progress;
    progress.epoch = kStaticLeaveEpoch;
    Store(records_.Current(member->id, {progress, member->assigned.AtEpoch(0)}));
    members().SetRebalanceDeadline(*member, kNoDeadline);
  } else {
    Remove(*member, "left");
    AfterRemoval(image);
  }
  NoteState();
  return {.member_id = std::string(request.member_id), .member_epoch = request.member_epoch};
}

void ConsumerGroup::ResolveRegex(const ConsumerMember& member, const HeartbeatSender& sender,
                                 const Image& image) {
  const std::string& regex = member.profile.subscription->regex;
  if (regex.empty()) return;
  std::optional<RegexResolver::Matches> found = resolver_.Poll(regex, image);
  if (!found.has_value()) return;
  TopicNames& topics = found->topics;
  std::erase_if(topics, [&](const std::string& topic) { return !sender.may_describe(topic); });
  const TopicNames* old_topics = stored_.subscriptions().FindMatches(regex);
  if (old_topics != nullptr && *old_topics == topics) return;

  const GroupRecord record =
      records_.Matches(regex, topics, found->image_offset, context_.host.wall_time_ms());
  if (record.size_bytes() > context_.host.max_record_bytes()) {
    GYRE_LOG_EVERY(ERROR, 10) << "group " << QuotedForLog(id_) << " ignores the " << topics.size()
                              << " matches of " << QuotedForLog(regex)
                              << ", which do not fit into a record; raise max.message.bytes of "
                              << kOffsetsTopicName;
    return;
  }
  const int64_t added_bytes =
      stored_.subscriptions().BytesToAdd(topics, regex) -
      (old_topics == nullptr ? 0 : SubscriptionTable::BytesOf(*old_topics, regex));
  if (!context_.counts.memory.AdmitsGrowth(id_, added_bytes)) return;
  Store(record);
  trigger_.Invalidate(absl::StrCat(QuotedForLog(regex), " matches ", topics.size(), " topics"));
}

}  // namespace gyre
