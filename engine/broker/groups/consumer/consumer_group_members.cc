// How members of either protocol come, change and go, and the bounds that they must keep.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/consumer/target_assignment.h"
#include "engine/broker/groups/log_words.h"

namespace gyre {

namespace {

// Each expression is matched against all topics after each change of the metadata.
constexpr size_t kMaxRegexesOfGroup = 256;

// The memory that the subscription would add to a group, with the partitions of its new topics.
int64_t BytesToSubscribe(const ConsumerSubscription& subscription, const SubscriptionTable& table,
                         const MetadataImage& image) {
  if (table.Has(subscription)) return 0;
  int64_t bytes = table.BytesToAdd(subscription.topic_names, subscription.regex) +
                  2 * Tally::BytesOf(subscription.regex);
  for (const std::string& name : subscription.topic_names) {
    if (table.topics().CountOf(name) > 0) continue;
    const MetadataImage::TopicPtr topic = image.FindTopic(name);
    if (topic != nullptr) bytes += ConsumerState::kPartitionBytes * std::ssize(topic->partitions);
  }
  return bytes;
}

}  // namespace

std::string ConsumerGroup::NewMemberId() {
  return Uuid{context_.random.Next(), context_.random.Next()}.ToString();
}

GroupVerdict ConsumerGroup::CheckRoomForMember() const {
  return CheckGroupSize(id_, kType, members().size(), context_.config.consumer.max_size);
}

ConsumerHeartbeatResult ConsumerGroup::ProposeProfile(ProfileValue profile,
                                                      const MetadataImage& image,
                                                      Applicant& applicant) {
  const ConsumerSubscription subscription{SortedTopicNames(profile.subscribed_topic_names),
                                          std::string(profile.subscribed_topic_regex.value_or(""))};
  profile.subscribed_topic_names = {subscription.topic_names.begin(),
                                    subscription.topic_names.end()};
  const SubscriptionTable& table = stored_.subscriptions();
  int64_t added_bytes = ConsumerState::BytesOf(applicant.member_id, profile) +
                        BytesToSubscribe(subscription, table, image);
  if (const ConsumerMember* known = applicant.known) {
    const ProfileValue old_profile = ValueOfProfile(known->profile);
    if (profile == old_profile && !applicant.takes_over) return {};
    added_bytes -= ConsumerState::BytesOf(known->id, old_profile);
    applicant.has_new_subscription = subscription != *known->profile.subscription;
  } else {
    applicant.has_new_subscription = subscription != ConsumerSubscription();
  }

  if (!subscription.regex.empty() && table.regexes().size() >= kMaxRegexesOfGroup &&
      table.regexes().CountOf(subscription.regex) == 0) {
    return RefuseMember(id_, ErrorCode::kInvalidRegularExpression,
                        absl::StrCat("The group already has ", kMaxRegexesOfGroup,
                                     " different regular expressions. Let members share one."));
  }
  GroupRecord record = records_.Profile(applicant.member_id, profile);
  GroupVerdict verdict = CheckRecordFits(id_, "The subscription", record, context_.host);
  if (!verdict.refuses()) verdict = CheckGroupGrowth(id_, added_bytes, context_.counts.memory);
  if (verdict.refuses()) return verdict;
  applicant.profile = std::move(record);
  return {};
}

ConsumerMember& ConsumerGroup::Accept(const Applicant& applicant) {
  if (!applicant.profile.has_value()) return *applicant.known;
  const std::string& member_id = applicant.member_id;
  const ConsumerMember* known = applicant.known;
  const NamedAssignor* old_assignor = &ElectAssignor(context_.config.consumer, stored_);
  const ConsumerSubscription old_subscription =
      known == nullptr ? ConsumerSubscription() : *known->profile.subscription;

  if (applicant.takes_over && known != nullptr) {
    std::optional<GroupRecord> target;
    if (known->has_target) target = records_.Target(member_id, known->target);
    const GroupRecord current =
        records_.Current(member_id, {{kJoinEpoch, kJoinEpoch, known->progress.state},
                                     known->assigned.AtEpoch(0),
                                     known->revoking.AtEpoch(0)});
    StoreMemberTombstones(*known);
    Store(*applicant.profile);
    if (target.has_value()) Store(*target);
    Store(current);
  } else {
    Store(*applicant.profile);
  }

  ConsumerMember& member = *members().Find(member_id);
  const ConsumerSubscription& subscription = *member.profile.subscription;
  // An expression that is not resolved yet will begin an epoch when it is.
  const auto is_resolved = [&](const std::string& regex) {
    return stored_.subscriptions().FindMatches(regex) != nullptr;
  };
  if (subscription.topic_names != old_subscription.topic_names ||
      (subscription.regex != old_subscription.regex &&
       (is_resolved(subscription.regex) || is_resolved(old_subscription.regex)))) {
    const absl::string_view event = known == nullptr ? "joined" : "changed its subscription";
    trigger_.Invalidate(MemberEventForLog(member_id, event, ""));
  }
  if (&ElectAssignor(context_.config.consumer, stored_) != old_assignor) {
    trigger_.Invalidate("the members chose another assignor");
  }
  ForgetRegexIfUnused(old_subscription.regex);
  return member;
}

void ConsumerGroup::Remove(ConsumerMember& member, absl::string_view event) {
  trigger_.Invalidate(MemberEventForLog(member.id, event, ""));
  const std::string regex = member.profile.subscription->regex;
  StoreMemberTombstones(member);
  ForgetRegexIfUnused(regex);
}

void ConsumerGroup::AfterRemoval(const MetadataImage& image) {
  should_become_classic_ = MayBecomeClassic();
  // The classic group's generation must be the epoch that the members know.
  if (should_become_classic_) return trigger_.Cancel();
  UpdateGroupEpoch(image);
  if (empty()) StoreEmptyAssignment();
}

void ConsumerGroup::ForgetRegexIfUnused(const std::string& regex) {
  const SubscriptionTable& table = stored_.subscriptions();
  if (table.regexes().CountOf(regex) > 0) return;
  resolver_.Forget(regex);
  if (table.FindMatches(regex) != nullptr) Store(records_.MatchesTombstone(regex));
}

void ConsumerGroup::RestartSession(ConsumerMember& member) {
  const int32_t timeout_ms =
      member.is_classic() ? member.profile.session_timeout_ms : durations_.session_timeout_ms;
  members().SetSessionDeadline(member, context_.host.now_ms() + std::max(timeout_ms, 0));
}

}  // namespace gyre
