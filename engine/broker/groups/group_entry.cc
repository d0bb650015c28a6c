#include "engine/broker/groups/group_entry.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/group_records.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {

GroupEntry::GroupEntry(GroupContext& context, GroupsByProducer& index, absl::string_view id)
    : context_(context),
      id_(id),
      membership_(std::make_unique<ClassicGroup>(context, id_)),
      offsets_(context, index, id_) {
  Recount();
}

GroupEntry::~GroupEntry() {
  context_.counts.memory.Add(-counted_bytes_);
  counted_state_->Add(-1);
}

GroupState GroupEntry::state() const {
  return Visit([](const auto& group) { return group.state(); });
}

absl::string_view GroupEntry::protocol_type() const {
  const ClassicGroup* classic = As<ClassicGroup>();
  if (classic == nullptr) return GroupTypeName(type());
  return classic->protocol_type();
}

GroupSubscription GroupEntry::ReadSubscription() const {
  return Visit([](const auto& group) { return group.ReadSubscription(); });
}

int64_t GroupEntry::size_bytes() const {
  constexpr int64_t kNodeBytes = 192;  // in the table's groups and deadlines
  const auto bytes_of = [](const auto& group) {
    return int64_t{sizeof(group)} + group.size_bytes();
  };
  int64_t bytes = int64_t{sizeof(GroupEntry)} + kNodeBytes + std::ssize(id_) + Visit(bytes_of);
  for (const Membership& old : replaced_) bytes += VisitMembership(old, bytes_of);
  return bytes;
}

void GroupEntry::Recount() {
  const int64_t bytes = size_bytes();
  context_.counts.memory.Add(bytes - std::exchange(counted_bytes_, bytes));
  GroupCounts::Count* const count = &context_.counts.groups_in(type(), state());
  if (count == counted_state_) return;
  if (counted_state_ != nullptr) counted_state_->Add(-1);
  count->Add(1);
  counted_state_ = count;
}

// --- Changes of the type.

void GroupEntry::ReplaceByClassic() {
  WriteTombstones();
  membership_ = std::make_unique<ClassicGroup>(context_, id_);
}

ConsumerHeartbeatResult GroupEntry::Upgrade(const proto::ConsumerGroupHeartbeatRequest& request,
                                            const HeartbeatSender& sender) {
  ClassicGroup& classic = *As<ClassicGroup>();
  const ClassicSnapshot snapshot = classic.Snapshot();
  const std::string obstacle =
      classic.is_of_consumers()
          ? ConsumerGroup::WhyNotConvertible(context_, snapshot)
          : absl::StrCat("its members are no consumers but of the type ",
                         QuotedForLog(protocol_type()), "; choose another group.id");
  if (!obstacle.empty()) {
    std::string message = absl::StrCat("The classic group ", QuotedForLog(id_),
                                       " cannot become a consumer group, because ", obstacle);
    GYRE_LOG_EVERY(WARNING, 10) << message;
    return {ErrorCode::kGroupIdNotFound, std::move(message)};
  }
  // A member that is refused anyway must not cost the others a rebalance.
  auto consumer = std::make_unique<ConsumerGroup>(context_, id_);
  ConsumerHeartbeatResult refusal = consumer->CheckNewcomer(request, sender);
  if (refusal.error != ErrorCode::kNone) return refusal;
  LOG(INFO) << "group " << QuotedForLog(id_) << " moves to the consumer protocol with its "
            << snapshot.members.size() << " classic members";
  classic.RefuseAllWaiting(ErrorCode::kRebalanceInProgress);
  WriteClassicTombstone();
  ConsumerGroup& adopter = *consumer;
  membership_ = std::move(consumer);
  adopter.Adopt(snapshot);
  return adopter.Heartbeat(request, sender);
}

void GroupEntry::AfterChange() {
  const ConsumerGroup* consumer = As<ConsumerGroup>();
  if (consumer != nullptr && consumer->ShouldBecomeClassic()) {
    ClassicSnapshot snapshot = consumer->ToClassic();
    ReplaceByClassic();
    As<ClassicGroup>()->Adopt(std::move(snapshot));
  }
  Recount();
}

// --- Records.

void GroupEntry::ReplayChangeTo(Membership next) {
  // A classic group has one record, which any later one ends.
  if (type() != GroupType::kClassic) replaced_.push_back(std::move(membership_));
  membership_ = std::move(next);
}

void GroupEntry::ReplayClassic(const proto::GroupMetadataValue* value, bool ends_migration) {
  ReplayChangeTo(std::make_unique<ClassicGroup>(context_, id_));
  if (value != nullptr) As<ClassicGroup>()->Restore(*value, ends_migration);
  Recount();
}

bool GroupEntry::is_blank() const {
  return offsets_.empty() && replaced_.empty() && protocol_type().empty() &&
         state() == GroupState::kEmpty;
}

bool GroupEntry::MaybeEndReplacedGroups() {
  if (replaced_.empty()) return false;
  LOG(INFO) << "group " << QuotedForLog(id_)
            << " drops the records of the group of another type that it has replaced";
  // The records keep the order of a change of type, since Kafka may load them.
  ClassicGroup* classic = As<ClassicGroup>();
  if (classic != nullptr) WriteClassicTombstone();
  for (const Membership& old : std::exchange(replaced_, {})) WriteTombstonesOf(old);
  if (classic != nullptr && !protocol_type().empty()) classic->TryStore();
  Recount();
  return true;
}

void GroupEntry::WriteClassicTombstone() { context_.host.Write(EncodeGroupKey(id_), std::nullopt); }

void GroupEntry::WriteTombstonesOf(const Membership& membership) {
  VisitMembership(membership, [this]<typename Group>(Group& group) {
    if constexpr (FollowsEpochs<Group>) {
      group.WriteTombstones();
    } else {
      WriteClassicTombstone();
    }
  });
}

void GroupEntry::WriteTombstones() { WriteTombstonesOf(membership_); }

void GroupEntry::CheckInvariants() const {
  Visit([this](const auto& group) {
    CHECK(group.kType == type()) << id_;
    group.CheckInvariants();
  });
  for (const Membership& old : replaced_) CHECK_NE(old.index(), membership_.index()) << id_;
  offsets_.CheckInvariants();
  CHECK_EQ(counted_bytes_, size_bytes()) << id_;
  CHECK_EQ(counted_state_, &context_.counts.groups_in(type(), state())) << id_;
}

}  // namespace gyre
