#include "engine/broker/coordinator/coordinator_runtime.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/coordinator/java_string.h"
#include "glog/logging.h"

namespace gyre {

void CoordinatorRuntime::Start() {
  {
    MutexLock lock(mutex_);
    is_running_ = true;
  }
  Reconcile();
}

void CoordinatorRuntime::Reconcile() {
  MutexLock lock(mutex_);
  if (!is_running_) return;
  MetadataImage::TopicPtr topic = metadata_.Current()->FindTopic(topic_);
  const size_t partition_count = topic == nullptr ? 0 : topic->partitions.size();
  if (topic == nullptr || image_ == nullptr || topic->id != image_->id ||
      partition_count < shards_.size()) {
    LOG_IF(WARNING, !shards_.empty()) << topic_ << " was deleted with all of its state";
    for (const ShardPtr& shard : shards_) {
      if (shard != nullptr) shard->Resign();
    }
    shards_.assign(partition_count, nullptr);
  }
  image_ = std::move(topic);
  has_grown_ = partition_count > shards_.size();
  for (size_t index = 0; index < shards_.size(); ++index) ReconcileShard(index);
}

bool CoordinatorRuntime::Leads(const PartitionImage& partition) const {
  return partition.leader == options_.node_id.value_or(partition.leader);
}

void CoordinatorRuntime::ReconcileShard(size_t index) {
  const PartitionImage& image = image_->partitions[index];
  ShardPtr& shard = shards_[index];
  if (shard != nullptr) {
    if (Leads(image) && shard->leader_epoch() == image.leader_epoch) return;
    // Even if this broker leads again, another leader may have written in between.
    std::exchange(shard, nullptr)->Resign();
  }
  if (!Leads(image)) return;
  PartitionRef partition = replicas_.Find(topic_, static_cast<int32_t>(index));
  if (!partition || partition->topic_id() != image_->id) return;
  auto elected = std::make_shared<CoordinatorShard>(options_, std::move(partition),
                                                    static_cast<int32_t>(shards_.size()));
  // The replica has failed to begin the epoch, or is ahead of the cache. A later call follows.
  if (elected->leader_epoch() != image.leader_epoch) return;
  shard = std::move(elected);
  shard->Start();
}

void CoordinatorRuntime::Stop() {
  for (const ShardPtr& shard : All()) shard->Stop();
  MutexLock lock(mutex_);
  is_running_ = false;
  image_ = nullptr;
  shards_.clear();
}

size_t CoordinatorRuntime::IndexOf(absl::string_view key) const {
  return static_cast<size_t>(PartitionOfKey(key, static_cast<int32_t>(shards_.size())));
}

CoordinatorRuntime::ShardPtr CoordinatorRuntime::Find(absl::string_view key) const {
  MutexLock lock(mutex_);
  return shards_.empty() ? nullptr : shards_[IndexOf(key)];
}

CoordinatorRuntime::ShardPtr CoordinatorRuntime::FindPartition(int32_t partition) const {
  MutexLock lock(mutex_);
  if (partition < 0 || partition >= std::ssize(shards_)) return nullptr;
  return shards_[static_cast<size_t>(partition)];
}

bool CoordinatorRuntime::Coordinates(absl::string_view key) const {
  const ShardPtr shard = Find(key);
  return shard != nullptr && shard->phase() != CoordinatorShard::Phase::kBroken;
}

int32_t CoordinatorRuntime::LeaderOf(absl::string_view key) const {
  MutexLock lock(mutex_);
  return shards_.empty() ? kNoLeader : image_->partitions[IndexOf(key)].leader;
}

size_t CoordinatorRuntime::led_count() const {
  MutexLock lock(mutex_);
  if (image_ == nullptr) return 0;
  return static_cast<size_t>(std::ranges::count_if(
      image_->partitions, [this](const PartitionImage& partition) { return Leads(partition); }));
}

std::vector<CoordinatorRuntime::ShardPtr> CoordinatorRuntime::All() const {
  MutexLock lock(mutex_);
  std::vector<ShardPtr> shards = shards_;
  std::erase(shards, nullptr);
  return shards;
}

absl::Status CoordinatorRuntime::Health() const {
  MutexLock lock(mutex_);
  if (has_grown_) {
    return absl::FailedPreconditionError(absl::StrCat(
        topic_, " has grown beyond ", shards_.size(), " partitions, so the next start will look ",
        "for its state in other partitions; export the state now and import it after a restart"));
  }
  for (const ShardPtr& shard : shards_) {
    if (shard != nullptr) GYRE_RETURN_IF_ERROR(shard->Health());
  }
  return absl::OkStatus();
}

void CoordinatorRuntime::CollectShardStates(absl::string_view metric_name, MetricSink& sink) const {
  using enum CoordinatorShard::Phase;
  std::map<CoordinatorShard::Phase, double> counts;
  for (const ShardPtr& shard : All()) ++counts[shard->phase()];
  const std::string help =
      absl::StrCat("Partitions of ", topic_, " by the state of their coordinator.");
  const auto tell = [&](absl::string_view state, double count) {
    sink.Gauge(metric_name, help, MetricLabel("state", state), count);
  };
  tell("loading", counts[kWaiting] + counts[kLoading]);
  tell("active", counts[kActive]);
  tell("failed", counts[kBroken]);
}

void CoordinatorRuntime::CheckInvariants() const {
  MutexLock lock(mutex_);
  CHECK(image_ == (is_running_ ? metadata_.Current()->FindTopic(topic_) : nullptr))
      << "the coordinator has missed a change of " << topic_;
  CHECK_LE(shards_.size(), image_ == nullptr ? 0 : image_->partitions.size());
  for (size_t index = 0; index < shards_.size(); ++index) {
    const ShardPtr& shard = shards_[index];
    if (shard == nullptr) continue;
    CHECK(Leads(image_->partitions[index])) << topic_ << "-" << index;
    CHECK_EQ(shard->leader_epoch(), image_->partitions[index].leader_epoch)
        << topic_ << "-" << index;
    shard->CheckInvariants();
  }
}

}  // namespace gyre
