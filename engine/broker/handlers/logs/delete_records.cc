#include "engine/broker/handlers/logs/delete_records.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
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
#include "engine/storage/parallel_for.h"
#include "proto/delete_records.h"

namespace gyre {
namespace {

constexpr int64_t kUpToHighWatermark = -1;
constexpr int64_t kNoLowWatermark = -1;

struct Deletion {
  proto::DeleteRecordsResponse::Partition& AnswerIn(proto::DeleteRecordsResponse& response) const {
    return response.topics[topic_place].partitions[partition_place];
  }

  PartitionRef partition;
  int32_t leader_epoch = -1;
  bool has_followers = false;  // in that epoch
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
                       proto::DeleteRecordsResponse response, std::vector<Deletion> deletions)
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
    for (const Deletion& deletion : deletions_) {
      keys.push_back(deletion.partition->watch_key());
    }
    services_.replicas.fetch_purgatory().TryCompleteElseWatch(RefPtr<DelayedOperation>(this), keys);
  }

 private:
  // Writes the present state into the answer. True when every partition is decided.
  bool Look() {
    const std::shared_ptr<const MetadataImage> image = services_.metadata.Current();
    std::erase_if(deletions_, [&](const Deletion& deletion) {
      auto& out = deletion.AnswerIn(response_);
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
  std::vector<Deletion> deletions_;  // the undecided ones
};

// Lays the answer out with its refusals, and returns the other partitions. Of a repeated partition
// the last offset counts, as in Kafka.
std::vector<Deletion> FindDeletions(const ReplicaManager& replicas, const Rights& rights,
                                    const proto::DeleteRecordsRequest& request,
                                    proto::DeleteRecordsResponse& response) {
  std::vector<Deletion> deletions;
  std::map<const Partition*, size_t> places;  // in deletions
  for (const auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    const bool is_allowed = rights.Allows(AclOperation::kDelete, TopicResource(topic.name));
    for (const auto& asked : topic.partitions) {
      const int32_t index = asked.partition_index;
      const PartitionRef partition = is_allowed ? replicas.Find(topic.name, index) : PartitionRef();
      const ErrorCode error = !is_allowed                   ? ErrorCode::kTopicAuthorizationFailed
                              : !partition                  ? replicas.WhyMissing(topic.name, index)
                              : IsInternalTopic(topic.name) ? ErrorCode::kInvalidTopic
                                                            : ErrorCode::kNone;
      if (error == ErrorCode::kNone) {
        const auto [place, is_first] = places.try_emplace(partition.get(), deletions.size());
        if (!is_first) {
          deletions[place->second].offset = Offset(asked.offset);
          continue;
        }
        deletions.push_back({.partition = partition,
                             .offset = Offset(asked.offset),
                             .topic_place = response.topics.size() - 1,
                             .partition_place = out.partitions.size()});
      }
      out.partitions.push_back({index, kNoLowWatermark, error});
    }
  }
  return deletions;
}

void Delete(Deletion& deletion, proto::DeleteRecordsResponse& response) {
  Partition& partition = *deletion.partition;
  deletion.leader_epoch = partition.leader_epoch();
  deletion.has_followers = partition.has_followers();
  if (deletion.offset == Offset(kUpToHighWatermark)) deletion.offset = partition.high_watermark();
  auto& out = deletion.AnswerIn(response);
  out.error_code = partition.DeleteRecordsBefore(deletion.offset);
  if (out.error_code != ErrorCode::kNone) return;
  out.low_watermark = partition.log().log_start_offset();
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
  proto::DeleteRecordsResponse response;
  std::vector<Deletion> deletions =
      FindDeletions(services.replicas, Rights(services, context), request, response);
  if (deletions.empty()) return context.Reply(response);
  ParallelFor(deletions.size(), services.replicas.logs().SyncThreads(),
              [&](size_t i) { Delete(deletions[i], response); });
  // The checkpoint comes last, because on a full disk the removed segments make room for it.
  if (const absl::Status written = services.replicas.logs().WriteLogStarts(); !written.ok()) {
    GYRE_LOG_EVERY(ERROR, 10)
        << written << "; a crash may bring deleted records back until DeleteRecords is repeated";
    WithdrawSuccesses(response);
  }
  std::erase_if(deletions, [&](const Deletion& deletion) {
    return deletion.AnswerIn(response).error_code != ErrorCode::kNone || !deletion.has_followers;
  });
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
