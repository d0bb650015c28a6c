#include "engine/broker/handlers/records/follower_fetch.h"

#include <atomic>
#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/leader/replication_throttle.h"
#include "engine/broker/partitions/replica_manager.h"
#include "glog/logging.h"

namespace gyre {

FollowerFetch::FollowerFetch(const BrokerServices& services,
                             std::shared_ptr<const MetadataImage> image, int32_t replica_id,
                             int64_t broker_epoch)
    : services_(services),
      image_(std::move(image)),
      replica_id_(replica_id),
      broker_epoch_(broker_epoch < 0 ? -1 : broker_epoch),
      now_ms_(services.clock.NowMs()) {
  const auto found = image_->brokers().find(replica_id);
  if (found == image_->brokers().end()) return;
  const BrokerImage& broker = found->second;
  is_superseded_ = broker_epoch_ >= 0 && broker_epoch_ < broker.epoch;
  is_registered_ = !is_superseded_;
  is_eligible_ = !broker.fenced && !broker.in_controlled_shutdown &&
                 (broker_epoch_ < 0 || broker_epoch_ == broker.epoch);
}

bool FollowerFetch::MayJoin(const Partition& partition) const {
  if (!is_eligible_) return false;
  // A partition follows the metadata ahead of the image. An image that still has the follower in
  // the ISR may not show yet why the controller has taken the follower out.
  const MetadataImage::TopicPtr topic = image_->FindTopic(partition.topic_id());
  const auto index = static_cast<size_t>(partition.topic_partition().partition);
  return topic != nullptr && index < topic->partitions.size() &&
         !absl::c_linear_search(topic->partitions[index].isr, replica_id_);
}

bool FollowerFetch::CheckBrokerEpoch(const Partition& partition) const {
  if (is_superseded_) NoteOldBrokerEpoch(partition);
  return !is_superseded_;
}

FollowerStanding FollowerFetch::Report(Partition& partition, int32_t leader_epoch,
                                       Offset fetch_offset, Offset log_start) const {
  const FollowerStanding standing =
      partition.OnFollowerFetch(replica_id_, leader_epoch, fetch_offset, now_ms_,
                                {broker_epoch_, log_start, MayJoin(partition)});
  if (standing == FollowerStanding::kOldBrokerEpoch) NoteOldBrokerEpoch(partition);
  if (standing == FollowerStanding::kBeyondLogEnd) {
    NoteImpossibleOffset(partition, fetch_offset, /*last_fetched_epoch=*/-1);
  }
  if (standing == FollowerStanding::kNoReplica) {
    NoteFault(services_.replicas.follower_counts().no_replica, partition,
              "has no replica in this broker's metadata. That is normal for a moment of a "
              "reassignment; if it lasts, check that both brokers follow the metadata log");
  }
  return standing;
}

bool FollowerFetch::IsInSyncAt(const Partition& partition, Offset fetch_offset) const {
  bool is_in_sync = false;
  partition.Inspect([&](const ReplicaState& state) {
    const ReplicaState::Follower* const follower = state.FindFollower(replica_id_);
    is_in_sync =
        follower != nullptr && follower->end_offset == fetch_offset && state.IsInIsr(replica_id_);
  });
  return is_in_sync;
}

void FollowerFetch::NoteImpossibleOffset(const Partition& partition, Offset fetch_offset,
                                         int32_t last_fetched_epoch) const {
  NoteFault(services_.replicas.follower_counts().impossible_offset, partition,
            absl::StrCat("claims the records below offset ", fetch_offset.value(), " of epoch ",
                         last_fetched_epoch, ", but the leader's log ends at ",
                         partition.log().log_end_offset(), " in epoch ", partition.leader_epoch(),
                         ". The claim counts for nothing; if it lasts, stop that broker and "
                         "remove its copy of the partition"));
}

void FollowerFetch::NoteOldBrokerEpoch(const Partition& partition) const {
  NoteFault(services_.replicas.follower_counts().old_broker_epoch, partition,
            absl::StrCat("fetches with broker epoch ", broker_epoch_,
                         ", but has registered again since. The fetch counts for nothing; if it "
                         "lasts, stop the older of two processes with that node.id"));
}

void FollowerFetch::NoteFault(FollowerCounts::Fault& fault, const Partition& partition,
                              absl::string_view what) const {
  fault.count.fetch_add(1, std::memory_order_relaxed);
  if (uint64_t suppressed; fault.log.TryTake(services_.clock.NowNs(), &suppressed)) {
    LOG(WARNING) << partition.topic_partition().ToString() << ": broker " << replica_id_ << " "
                 << what << HeldBackSuffix(suppressed);
  }
}

bool FollowerFetch::IsThrottled(const Partition& partition) const {
  return services_.leader_throttle != nullptr &&
         services_.leader_throttle->IsThrottled(partition.topic_partition());
}

void FollowerFetch::CountSent(const Partition& partition, int64_t size_bytes) const {
  services_.replicas.follower_counts().bytes_out.fetch_add(size_bytes, std::memory_order_relaxed);
  if (IsThrottled(partition)) services_.leader_throttle->Record(size_bytes);
}

}  // namespace gyre
