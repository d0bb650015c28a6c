#include "engine/broker/handlers/share/share_call.h"

#include <cstddef>

#include "engine/broker/api/rights.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/share/leader/share_leader.h"
#include "engine/concurrent/notify_batch.h"

namespace gyre {
namespace {

constexpr size_t kMaxShareMemberIdBytes = 36;

}  // namespace

ShareCall::ShareCall(const BrokerServices& services, RequestContext context)
    : services_(services), context_(std::move(context)) {}

ShareCall::~ShareCall() {
  if (next_ != nullptr) context_.Close("the broker stops");
}

ShareError ShareCall::Admit(std::optional<absl::string_view> group_id,
                            std::optional<absl::string_view> member_id) {
  if (!services_.share_leader->is_enabled()) return kShareGroupsAreOff;
  if (!group_id.has_value()) return {ErrorCode::kInvalidRequest, "The group id must not be null."};
  if (!Rights(services_, context_).Allows(AclOperation::kRead, GroupResource(*group_id))) {
    return {ErrorCode::kGroupAuthorizationFailed, kGroupRefusal};
  }
  if (!member_id.has_value() || member_id->empty() || member_id->size() > kMaxShareMemberIdBytes) {
    return {ErrorCode::kInvalidRequest, "The member id must have 1 to 36 characters."};
  }
  group_id_ = std::string(*group_id);
  member_id_ = std::string(*member_id);
  return {};
}

void ShareCall::Acknowledge(const AcknowledgementLists& lists, int32_t epoch, bool may_renew,
                            Next next) {
  next_ = std::move(next);
  StartWrites(lists, may_renew);
  if (epoch == kClosingShareEpoch) services_.share_leader->CloseSession(key());
  context_.ReleaseFrame();
  if (CountDown()) Run();
}

void ShareCall::StartWrites(const AcknowledgementLists& lists, bool may_renew) {
  const NotifyBatch batch;  // A coordinator's shard then finds all of its writes in one turn.
  ShareLeader& leader = *services_.share_leader;
  results_.reserve(lists.size());  // The callbacks point into the vector.
  for (const auto& [id, list] : lists) {
    PartitionRef partition;
    ShareError& error = results_.emplace_back(Result{id, {FindLedPartition(id, partition)}}).error;
    if (!error.ok()) continue;
    const ShareLeader::PartitionPtr loaded = leader.Find(group_id_, id);
    if (!loaded) {
      error = kShareStateNotLoaded;
      continue;
    }
    pending_count_.fetch_add(1, std::memory_order_relaxed);
    loaded->Acknowledge(member_id_, list, may_renew, context_.inline_lane(),
                        [self = RefPtr(this), &error, &lane = leader.lane()](ShareError result) {
                          error = result;
                          if (self->CountDown()) self->PostOn(lane, self->context_.inline_lane());
                        });
  }
}

void ShareCall::Run() { std::exchange(next_, nullptr)(RefPtr(this)); }

bool ShareCall::MayRead(const Uuid& topic_id, absl::string_view name) {
  if (!last_right_.has_value() || last_right_->first != topic_id) {
    const Rights rights(services_, context_);
    return last_right_.emplace(topic_id, rights.Allows(AclOperation::kRead, TopicResource(name)))
        .second;
  }
  return last_right_->second;
}

bool ShareCall::WouldRefuse(const Uuid& topic_id) const {
  const MetadataImage::TopicPtr topic = services_.metadata.Current()->FindTopic(topic_id);
  return topic != nullptr &&
         !Rights(services_, context_).WouldAllow(AclOperation::kRead, TopicResource(topic->name));
}

ErrorCode ShareCall::FindLedPartition(const TopicIdPartition& id, PartitionRef& partition) {
  PartitionRef found = services_.replicas.Find(id.topic_id, id.index);
  if (!found) {
    const MetadataImage::TopicPtr topic = services_.metadata.Current()->FindTopic(id.topic_id);
    if (topic == nullptr) return ErrorCode::kUnknownTopicId;
    if (!MayRead(id.topic_id, topic->name)) return ErrorCode::kTopicAuthorizationFailed;
    return services_.replicas.WhyMissing(topic->name, id.index);
  }
  if (!MayRead(id.topic_id, found->topic_partition().topic)) {
    return ErrorCode::kTopicAuthorizationFailed;
  }
  const ErrorCode error = found->CheckLeader();
  if (error == ErrorCode::kNone) partition = std::move(found);
  return error;
}

Partition::Leader ShareCall::FindLeader(const TopicIdPartition& id) {
  const PartitionRef partition = services_.replicas.Find(id.topic_id, id.index);
  return hints_.Find(partition.get(), "", id.topic_id, id.index);
}

}  // namespace gyre
