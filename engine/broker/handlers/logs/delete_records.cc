#include "engine/broker/handlers/logs/delete_records.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/limited_log.h"
#include "engine/base/ref_ptr.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/handlers/logs/gathered_records.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/purgatory/delayed_operation.h"
#include "proto/delete_records.h"

namespace gyre {
namespace {

constexpr int64_t kUpToHighWatermark = -1;
constexpr int64_t kNoLowWatermark = -1;

// A partition whose followers have yet to delete their records.
struct FollowedDeletion {
  PartitionRef partition;
  int32_t leader_epoch = -1;
  Offset offset;
  size_t topic_place = 0;  // in the answer
  size_t partition_place = 0;
};

// The least log start of the leader and of the followers that are not fenced.
Offset LowWatermarkOf(const Partition& partition, const MetadataImage& image) {
  Offset least(partition.log().log_start_offset());
  partition.Inspect([&](const ReplicaState& state) {
    for (const ReplicaState::Follower& follower : state.followers()) {
      const auto broker = image.brokers().find(follower.id);
      if (broker == image.brokers().end() || broker->second.fenced) continue;
      least = std::min(least, follower.facts.log_start);
    }
  });
  return least;
}

// Holds the answer back until no follower that may be elected would bring the records back.
class FollowerDeletionWait final : public DelayedOperation {
 public:
  FollowerDeletionWait(const BrokerServices& services, RequestContext context, int32_t timeout_ms,
                       proto::DeleteRecordsResponse response,
                       std::vector<FollowedDeletion> deletions)
      : DelayedOperation(std::max(timeout_ms, 0)),
        services_(services),
        context_(std::move(context)),
        response_(std::move(response)),
        deletions_(std::move(deletions)) {
    // The frame's memory must not wait for followers, whose fetches need some too.
    names_.reserve(response_.topics.size());
    for (auto& topic : response_.topics) topic.name = names_.emplace_back(topic.name);
    context_.ReleaseFrame();
  }

  void Start() {
    std::vector<WatchKey> keys;
    keys.reserve(deletions_.size());
    for (const FollowedDeletion& deletion : deletions_) {
      keys.push_back(deletion.partition->watch_key());
    }
    services_.replicas.fetch_purgatory().TryCompleteElseWatch(RefPtr<DelayedOperation>(this), keys);
  }

 private:
  // Writes the present state into the answer. True when every partition is decided.
  bool Look() {
    const std::shared_ptr<const MetadataImage> image = services_.metadata.Current();
    std::erase_if(deletions_, [&](const FollowedDeletion& deletion) {
      auto& out = response_.topics[deletion.topic_place].partitions[deletion.partition_place];
      const Offset low_watermark = LowWatermarkOf(*deletion.partition, *image);
      out.error_code = deletion.partition->LeadsIn(deletion.leader_epoch)
                           ? deletion.partition->CheckUsable()
                           : ErrorCode::kNotLeaderOrFollower;
      out.low_watermark =
          out.error_code == ErrorCode::kNone ? low_watermark.value() : kNoLowWatermark;
      if (out.error_code != ErrorCode::kNone || low_watermark >= deletion.offset) return true;
      out.error_code = ErrorCode::kRequestTimedOut;
      return false;
    });
    return deletions_.empty();
  }

  bool TryComplete() override { return Look() && ForceComplete(); }
  void OnComplete() override {
    Look();
    context_.Reply(response_);
  }
  void OnDrop() override { context_.Close("the broker stops"); }

  const BrokerServices& services_;
  RequestContext context_;
  proto::DeleteRecordsResponse response_;
  std::vector<std::string> names_;
  std::vector<FollowedDeletion> deletions_;  // the undecided ones
};

// Fills `deletion` if the answer must wait for followers.
proto::DeleteRecordsResponse::Partition Delete(const ReplicaManager& replicas,
                                               absl::string_view topic,
                                               const proto::DeleteRecordsRequest::Partition& asked,
                                               FollowedDeletion& deletion) {
  const int32_t index = asked.partition_index;
  const PartitionRef partition = replicas.Find(topic, index);
  if (!partition) return {index, kNoLowWatermark, replicas.WhyMissing(topic, index)};
  if (IsInternalTopic(topic)) return {index, kNoLowWatermark, ErrorCode::kInvalidTopic};
  const int32_t leader_epoch = partition->leader_epoch();
  const Offset offset =
      asked.offset == kUpToHighWatermark ? partition->high_watermark() : Offset(asked.offset);
  const ErrorCode error = partition->DeleteRecordsBefore(offset);
  if (error != ErrorCode::kNone) return {index, kNoLowWatermark, error};
  if (partition->has_followers()) deletion = {partition, leader_epoch, offset};
  return {index, partition->log().log_start_offset(), ErrorCode::kNone};
}

void WithdrawSuccesses(proto::DeleteRecordsResponse& response) {
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::kNone) continue;
      partition.error_code = ErrorCode::kKafkaStorageError;
      partition.low_watermark = kNoLowWatermark;
    }
  }
}

void Answer(const BrokerServices& services, RequestContext context,
            const proto::DeleteRecordsRequest& request) {
  const Rights rights(services, context);
  proto::DeleteRecordsResponse response;
  std::vector<FollowedDeletion> deletions;
  bool any_is_allowed = false;
  for (const auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    const bool is_allowed = rights.Allows(AclOperation::kDelete, TopicResource(topic.name));
    any_is_allowed |= is_allowed;
    for (const auto& asked : topic.partitions) {
      if (!is_allowed) {
        out.partitions.push_back(
            {asked.partition_index, kNoLowWatermark, ErrorCode::kTopicAuthorizationFailed});
        continue;
      }
      FollowedDeletion deletion;
      out.partitions.push_back(Delete(services.replicas, topic.name, asked, deletion));
      if (!deletion.partition) continue;
      deletion.topic_place = response.topics.size() - 1;
      deletion.partition_place = out.partitions.size() - 1;
      deletions.push_back(std::move(deletion));
    }
  }
  if (!any_is_allowed) return context.Reply(response);
  // The checkpoint comes last, because on a full disk the removed segments make room for it.
  if (const absl::Status written = services.replicas.logs().WriteLogStarts(); !written.ok()) {
    GYRE_LOG_EVERY(ERROR, 10)
        << written << "; a crash may bring deleted records back until DeleteRecords is repeated";
    WithdrawSuccesses(response);
    deletions.clear();
  }
  if (deletions.empty()) return context.Reply(response);
  MakeRef<FollowerDeletionWait>(services, std::move(context), request.timeout_ms,
                                std::move(response), std::move(deletions))
      ->Start();
}

}  // namespace

void HandleDeleteRecords(const BrokerServices& services, RequestContext context) {
  GatheredRecordsWait<proto::DeleteRecordsRequest>::Start(services, std::move(context),
                                                          AclOperation::kDelete, &Answer);
}

}  // namespace gyre
