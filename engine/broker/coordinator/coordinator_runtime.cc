#include "engine/broker/coordinator/coordinator_runtime.h"

#include <cstddef>
#include <cstdint>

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
  const MetadataImage::TopicPtr topic = metadata_.Current()->FindTopic(topic_);
  const Uuid topic_id = topic == nullptr ? Uuid::kZero : topic->id;
  const size_t partition_count = topic == nullptr ? 0 : topic->partitions.size();
  if (topic_id != topic_id_) {
    LOG_IF(WARNING, !shards_.empty()) << topic_ << " was deleted with all of its state";
    for (const ShardPtr& shard : shards_) {
      if (shard != nullptr) shard->Resign();
    }
    shards_.assign(partition_count, nullptr);
    topic_id_ = topic_id;
  }
  has_grown_ = partition_count > shards_.size();
  StartMissingShards();
}

void CoordinatorRuntime::StartMissingShards() {
  const auto count = static_cast<int32_t>(shards_.size());
  for (int32_t index = 0; index < count; ++index) {
    ShardPtr& shard = shards_[static_cast<size_t>(index)];
    if (shard != nullptr) continue;
    PartitionRef partition = replicas_.Find(topic_, index);
    if (!partition || partition->topic_id() != topic_id_) continue;
    shard = std::make_shared<CoordinatorShard>(options_, std::move(partition), count);
    shard->Start();
  }
}

void CoordinatorRuntime::Stop() {
  for (const ShardPtr& shard : All()) shard->Stop();
  MutexLock lock(mutex_);
  is_running_ = false;
  shards_.clear();
}

CoordinatorRuntime::ShardPtr CoordinatorRuntime::Find(absl::string_view key) const {
  MutexLock lock(mutex_);
  if (shards_.empty()) return nullptr;
  return shards_[static_cast<size_t>(PartitionOfKey(key, static_cast<int32_t>(shards_.size())))];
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

}  // namespace gyre
