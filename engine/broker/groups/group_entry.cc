#include "engine/broker/groups/group_entry.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/group_records.h"
#include "glog/logging.h"
#include "proto/consumer_group_metadata_record.h"
#include "proto/wire/error_code.h"

namespace gyre {

GroupEntry::GroupEntry(GroupContext& context, GroupsByProducer& index, absl::string_view id)
    : context_(context),
      id_(id),
      classic_(std::make_unique<ClassicGroup>(context, id_)),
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
  return consumer_ != nullptr ? kConsumerProtocolType : classic_->protocol_type();
}

GroupSubscription GroupEntry::ReadSubscription() const {
  return Visit([](const auto& group) { return group.ReadSubscription(); });
}

int64_t GroupEntry::size_bytes() const {
  constexpr int64_t kNodeBytes = 192;  // in the table's groups and deadlines
  const auto bytes_of = [](const auto& group) {
    return group == nullptr ? 0 : int64_t{sizeof(*group)} + group->size_bytes();
  };
  return int64_t{sizeof(GroupEntry)} + kNodeBytes + std::ssize(id_) + bytes_of(classic_) +
         bytes_of(consumer_) + bytes_of(stale_consumer_);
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

void GroupEntry::BecomeClassic() {
  consumer_.reset();
  classic_ = std::make_unique<ClassicGroup>(context_, id_);
}

void GroupEntry::ReplaceByClassic() {
  consumer_->WriteTombstones();
  BecomeClassic();
}

ConsumerHeartbeatResult GroupEntry::Upgrade(const proto::ConsumerGroupHeartbeatRequest& request,
                                            const HeartbeatSender& sender, bool is_new) {
  if (classic_->members().empty()) return UpgradeEmpty(request, sender, is_new);
  const ClassicSnapshot snapshot = classic_->Snapshot();
  const std::string obstacle =
      classic_->is_of_consumers()
          ? ConsumerGroup::WhyNotConvertible(context_, snapshot)
          : absl::StrCat("its members are no consumers but of the type ",
                         QuotedForLog(protocol_type()), "; choose another group.id");
  if (!obstacle.empty()) {
    std::string message = absl::StrCat("The classic group ", QuotedForLog(id_),
                                       " cannot become a consumer group, because ", obstacle);
    LOG_EVERY_T(WARNING, 10) << message;
    return {ErrorCode::kGroupIdNotFound, std::move(message)};
  }
  // A member that is refused anyway must not cost the others a rebalance.
  auto consumer = std::make_unique<ConsumerGroup>(context_, id_);
  ConsumerHeartbeatResult refusal = consumer->CheckNewcomer(request, sender);
  if (refusal.error != ErrorCode::kNone) return refusal;
  LOG(INFO) << "group " << QuotedForLog(id_) << " moves to the consumer protocol with its "
            << snapshot.members.size() << " classic members";
  classic_->RefuseAllWaiting(ErrorCode::kRebalanceInProgress);
  WriteClassicTombstone();
  classic_.reset();
  consumer_ = std::move(consumer);
  consumer_->Adopt(snapshot);
  return consumer_->Heartbeat(request, sender);
}

ConsumerHeartbeatResult GroupEntry::UpgradeEmpty(
    const proto::ConsumerGroupHeartbeatRequest& request, const HeartbeatSender& sender,
    bool is_new) {
  if (!is_new) WriteClassicTombstone();
  auto consumer = std::make_unique<ConsumerGroup>(context_, id_);
  ConsumerHeartbeatResult result = consumer->Heartbeat(request, sender);
  if (consumer->is_stored()) {
    classic_.reset();
    consumer_ = std::move(consumer);
  } else if (!protocol_type().empty()) {
    classic_->TryStore();  // The retention of the offsets depends on the record.
  }
  return result;
}

void GroupEntry::AfterChange() {
  if (consumer_ != nullptr && consumer_->ShouldBecomeClassic()) {
    ClassicSnapshot snapshot = consumer_->ToClassic();
    ReplaceByClassic();
    classic_->Adopt(std::move(snapshot));
  }
  Recount();
}

// --- Records.

void GroupEntry::ReplayClassic(const proto::GroupMetadataValue* value, bool ends_migration) {
  if (consumer_ != nullptr) stale_consumer_ = std::move(consumer_);
  BecomeClassic();
  if (value != nullptr) classic_->Restore(*value, ends_migration);
  Recount();
}

bool GroupEntry::TryReplayConsumer(int16_t type, wire::Reader& key,
                                   std::optional<absl::string_view> value) {
  std::unique_ptr<ConsumerGroup>& held = consumer_ != nullptr ? consumer_ : stale_consumer_;
  // Compaction may have removed the records that a tombstone ends.
  if (held == nullptr && !value.has_value()) return true;
  if (held == nullptr) {
    auto made = std::make_unique<ConsumerGroup>(context_, id_);
    if (!made->TryReplay(type, key, value)) return false;
    held = std::move(made);
  } else if (!held->TryReplay(type, key, value)) {
    return false;
  }
  if (value.has_value() && consumer_ == nullptr) {
    classic_.reset();
    consumer_ = std::move(stale_consumer_);
  } else if (!value.has_value() && type == proto::ConsumerGroupMetadataKey::kRecordType) {
    stale_consumer_.reset();
    if (consumer_ != nullptr) BecomeClassic();
  }
  Recount();
  return true;
}

bool GroupEntry::is_blank() const {
  return offsets_.empty() && stale_consumer_ == nullptr && protocol_type().empty() &&
         state() == GroupState::kEmpty;
}

bool GroupEntry::MaybeEndStaleConsumerGroup() {
  if (stale_consumer_ == nullptr) return false;
  LOG(INFO) << "group " << QuotedForLog(id_)
            << " drops the records of the consumer group that it has replaced";
  // The records keep the order of a change of type, since Kafka may load them.
  WriteClassicTombstone();
  std::exchange(stale_consumer_, nullptr)->WriteTombstones();
  if (!protocol_type().empty()) classic_->TryStore();
  Recount();
  return true;
}

void GroupEntry::ForgetMembership() {
  stale_consumer_.reset();
  BecomeClassic();
  Recount();
}

void GroupEntry::WriteClassicTombstone() { context_.host.Write(EncodeGroupKey(id_), std::nullopt); }

void GroupEntry::WriteTombstones() {
  if (consumer_ != nullptr) return consumer_->WriteTombstones();
  WriteClassicTombstone();
}

void GroupEntry::CheckInvariants() const {
  CHECK_NE(classic_ != nullptr, consumer_ != nullptr) << id_;
  CHECK(consumer_ == nullptr || stale_consumer_ == nullptr) << id_;
  Visit([](const auto& group) { group.CheckInvariants(); });
  offsets_.CheckInvariants();
  CHECK_EQ(counted_bytes_, size_bytes()) << id_;
  CHECK_EQ(counted_state_, &context_.counts.groups_in(type(), state())) << id_;
}

}  // namespace gyre
