#include "engine/broker/partitions/replica_manager.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/storage/parallel_for.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// Fewer partitions are not worth starting threads for.
constexpr size_t kMinParallelCount = 8;

size_t ReplicaIndex(const PartitionImage& partition, int32_t node_id) {
  return static_cast<size_t>(absl::c_find(partition.replicas, node_id) -
                             partition.replicas.begin());
}

// Zero in the metadata of Kafka before 3.7.
Uuid AssignedDirectory(const PartitionImage& partition, int32_t node_id) {
  const size_t index = ReplicaIndex(partition, node_id);
  return index < partition.directories.size() ? partition.directories[index] : Uuid();
}

// A partition without replicas has no record yet.
bool IsElsewhere(const PartitionImage& partition, int32_t node_id) {
  return !partition.replicas.empty() && !absl::c_linear_search(partition.replicas, node_id);
}

bool HasReplica(const MetadataImage& image, const TopicPartition& topic_partition,
                int32_t node_id) {
  const MetadataImage::TopicPtr topic = image.FindTopic(topic_partition.topic);
  const size_t index = static_cast<size_t>(topic_partition.partition);
  return topic != nullptr && index < topic->partitions.size() &&
         absl::c_linear_search(topic->partitions[index].replicas, node_id);
}

}  // namespace

absl::Status ReplicaManager::UnmadePartitions::Describe() const {
  constexpr size_t kMaxNamed = 10;
  const size_t named = std::min(partitions.size(), kMaxNamed);
  return absl::UnavailableError(absl::StrCat(
      partitions.size(), " of ", topic->partitions.size(), " partitions of topic ", topic->name,
      " cannot be made (",
      absl::StrJoin(partitions.begin(), partitions.begin() + static_cast<ptrdiff_t>(named), ", "),
      named < partitions.size() ? ", ..." : "", "): ", why));
}

ReplicaManager::ReplicaManager(const BrokerConfig& config,
                               DelayedOperationPurgatory& produce_purgatory,
                               DelayedOperationPurgatory& fetch_purgatory)
    : config_(config),
      produce_purgatory_(produce_purgatory),
      fetch_purgatory_(fetch_purgatory),
      topic_defaults_(config.topic_defaults) {}

ReplicaManager::~ReplicaManager() {
  for (const PartitionRef& partition : All()) partition->RemoveListener(&waker_);
}

ReplicaManager::Shard& ReplicaManager::ShardOf(absl::string_view topic) const {
  return shards_[absl::Hash<absl::string_view>()(topic) % kShardCount];
}

PartitionRef ReplicaManager::Find(absl::string_view topic, int32_t partition) const {
  PartitionRef found;
  LookUp(topic, {{partition, &found}});
  return found;
}

PartitionRef ReplicaManager::Find(const Uuid& topic_id, int32_t partition) const {
  PartitionRef found;
  LookUp(topic_id, {{partition, &found}});
  return found;
}

void ReplicaManager::LookUp(absl::string_view topic, absl::Span<const Lookup> lookups) const {
  // A request may name millions of partitions under a name of 32 KB, which is slow to hash.
  if (topic.size() > kMaxTopicNameLength) return;
  const Shard& shard = ShardOf(topic);
  MutexLock lock(shard.mutex);
  const auto it = shard.topics.find(topic);
  if (it != shard.topics.end()) Pick(it->second, lookups);
}

void ReplicaManager::LookUp(const Uuid& topic_id, absl::Span<const Lookup> lookups) const {
  const Shard& shard = ShardOf(topic_id);
  MutexLock lock(shard.mutex);
  const auto it = shard.topics_by_id.find(topic_id);
  if (it != shard.topics_by_id.end()) Pick(it->second, lookups);
}

void ReplicaManager::Pick(const Partitions& partitions, absl::Span<const Lookup> lookups) {
  const auto at = [&](int32_t index) {
    const auto place = static_cast<size_t>(index);
    return place < partitions.size() ? partitions[place].get() : nullptr;
  };
  for (const Lookup& lookup : lookups) {
    if (const Partition* const partition = at(lookup.index)) partition->PrefetchForLookup();
  }
  for (const Lookup& lookup : lookups) {
    DCHECK(!*lookup.result) << "no partition may end under a shard's lock";
    Partition* const partition = at(lookup.index);
    if (partition == nullptr) continue;
    partition->log().PrefetchOffline();
    *lookup.result = PartitionRef(partition);
  }
}

bool ReplicaManager::IsOffline(absl::string_view topic, int32_t partition) const {
  const PartitionRef found = Find(topic, partition);
  if (found) return found->log().is_offline();
  return WhyMissing(topic, partition) == ErrorCode::kKafkaStorageError;
}

ErrorCode ReplicaManager::WhyMissing(absl::string_view topic, int32_t partition) const {
  MutexLock lock(unmade_mutex_);
  const auto it = unmade_.find(topic);
  if (it != unmade_.end() && absl::c_binary_search(it->second.partitions, partition)) {
    return ErrorCode::kKafkaStorageError;
  }
  const auto known = elsewhere_.find(topic);
  const auto index = static_cast<size_t>(partition);
  const bool is_elsewhere = known != elsewhere_.end() && index < known->second->partitions.size() &&
                            IsElsewhere(known->second->partitions[index], config_.node_id);
  return is_elsewhere ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kUnknownTopicOrPartition;
}

void ReplicaManager::Apply(absl::Span<const MetadataImage::TopicPtr> removed,
                           absl::Span<const MetadataImage::TopicPtr> changed,
                           absl::Span<const std::vector<int32_t>> partitions, Removal removal) {
  for (const MetadataImage::TopicPtr& topic : removed) Remove(*topic, removal);
  for (const MetadataImage::TopicPtr& topic : changed) RemoveMovedAway(topic, removal);
  Change(changed, partitions);
}

absl::Status ReplicaManager::Undeleted() const {
  MutexLock lock(unmade_mutex_);
  return undeleted_;
}

void ReplicaManager::SetUndeleted(const absl::Status& failure) {
  MutexLock lock(unmade_mutex_);
  undeleted_ = Annotate(failure, "the files of a deleted topic are left, and are tried again");
}

void ReplicaManager::RetryUndeleted() {
  if (undeleted_topic_ids_.empty()) return;
  std::vector<LogRef> logs = logs_->All();
  std::erase_if(logs, [&](const LogRef& log) {
    if (!undeleted_topic_ids_.contains(log->topic_id())) return true;
    // A topic that has lost a replica keeps its other partitions, also those that are not made.
    const auto& [topic, index] = log->topic_partition();
    const PartitionRef partition = Find(topic, index);
    if (partition) return &partition->log() == log.get();
    MutexLock lock(unmade_mutex_);
    const auto unmade = unmade_.find(topic);
    return unmade != unmade_.end() && unmade->second.topic->id == log->topic_id() &&
           absl::c_binary_search(unmade->second.partitions, index);
  });
  const absl::Status deleted = logs_->DeleteLogs(logs);
  if (deleted.ok()) undeleted_topic_ids_.clear();
  SetUndeleted(deleted);
}

void ReplicaManager::RetryUnmade() {
  RetryUndeleted();
  logs_->ReopenLogsThatLackedRoom();
  std::vector<MetadataImage::TopicPtr> topics;
  {
    MutexLock lock(unmade_mutex_);
    for (const auto& [name, unmade] : unmade_) topics.push_back(unmade.topic);
  }
  Change(topics);
}

absl::Status ReplicaManager::UnmadeOf(absl::string_view topic) const {
  MutexLock lock(unmade_mutex_);
  const auto it = unmade_.find(topic);
  return it == unmade_.end() ? absl::OkStatus() : it->second.Describe();
}

absl::Status ReplicaManager::Unmade() const {
  MutexLock lock(unmade_mutex_);
  if (unmade_.empty()) return absl::OkStatus();
  const absl::Status first = unmade_.begin()->second.Describe();
  if (unmade_.size() == 1) return first;
  return absl::UnavailableError(
      absl::StrCat("partitions of ", unmade_.size(), " topics cannot be made; ", first.message()));
}

int64_t ReplicaManager::unmade_count() const {
  MutexLock lock(unmade_mutex_);
  int64_t count = 0;
  for (const auto& [name, unmade] : unmade_) {
    count += static_cast<int64_t>(unmade.partitions.size());
  }
  return count;
}

void ReplicaManager::Remove(const TopicImage& topic, Removal removal) {
  {
    MutexLock lock(unmade_mutex_);
    unmade_.erase(topic.name);
    elsewhere_.erase(topic.name);
  }
  {
    Shard& shard = ShardOf(topic.id);
    MutexLock lock(shard.mutex);
    shard.topics_by_id.erase(topic.id);
  }
  Partitions partitions;
  {
    Shard& shard = ShardOf(topic.name);
    MutexLock lock(shard.mutex);
    const auto it = shard.topics.find(topic.name);
    if (it != shard.topics.end()) {
      partitions = std::move(it->second);
      shard.topics.erase(it);
    }
  }
  std::vector<LogRef> logs;
  // A partition that could not be made may have a log all the same.
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    if (i < partitions.size() && partitions[i]) continue;
    LogRef log = logs_->Find({topic.name, static_cast<int32_t>(i)});
    if (log != nullptr && log->topic_id() == topic.id) logs.push_back(std::move(log));
  }
  std::erase_if(partitions, [](const PartitionRef& partition) { return !partition; });
  for (const PartitionRef& partition : partitions) {
    partition->MarkDeleted();
    logs.push_back(partition->log().shared_from_this());
  }
  RemoveLogsOf(topic, logs, removal);
  for (const PartitionRef& partition : partitions) partition->RemoveListener(&waker_);
}

void ReplicaManager::RemoveLogsOf(const TopicImage& topic, absl::Span<const LogRef> logs,
                                  Removal removal) {
  if (removal == Removal::kSetAside) return SetAside(logs);
  const absl::Status deleted = logs_->DeleteLogs(logs);
  if (deleted.ok()) return;
  LOG(ERROR) << "deleting topic " << topic.name << ": " << deleted.message();
  undeleted_topic_ids_.insert(topic.id);
  SetUndeleted(deleted);
}

void ReplicaManager::SetAside(absl::Span<const LogRef> logs) {
  for (const LogRef& log : logs) {
    LOG(WARNING) << log->topic_partition().ToString()
                 << ": the cluster has no such replica here, probably because it was deleted or "
                    "moved while this broker was away; remove the directory that ends in -stray to "
                    "free its space";
  }
  const absl::Status set_aside = logs_->SetLogsAside(logs);
  if (!set_aside.ok()) LOG(ERROR) << set_aside.message() << "; the next start tries again";
}

void ReplicaManager::RemoveMovedAway(const MetadataImage::TopicPtr& topic, Removal removal) {
  const auto is_elsewhere = [this](const PartitionImage& image) {
    return IsElsewhere(image, config_.node_id);
  };
  {
    MutexLock lock(unmade_mutex_);
    elsewhere_.erase(topic->name);
    if (absl::c_none_of(topic->partitions, is_elsewhere)) return;
    elsewhere_.emplace(topic->name, topic);
  }
  std::vector<LogRef> logs;
  for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
    const PartitionImage& image = topic->partitions[static_cast<size_t>(index)];
    if (!is_elsewhere(image)) continue;
    if (const PartitionRef partition = Find(topic->name, index)) {
      Put(*topic, index, nullptr);
      // Only a leader's start can fail.
      partition->Assign(AssignmentOf(image, 1)).IgnoreError();
      partition->MarkDeleted();
      partition->RemoveListener(&waker_);
    } else if (is_standalone_) {
      continue;  // No other broker is known to have the records of such a log.
    }
    LogRef log = logs_->Find({topic->name, index});
    if (log != nullptr && log->topic_id() == topic->id) logs.push_back(std::move(log));
  }
  RemoveLogsOf(*topic, logs, removal);
}

void ReplicaManager::Change(absl::Span<const MetadataImage::TopicPtr> topics,
                            absl::Span<const std::vector<int32_t>> partitions) {
  std::vector<TopicConfig> configs;
  std::vector<std::vector<absl::Status>> results;
  std::vector<std::pair<size_t, size_t>> ours;  // indexes of a topic and of its partition
  for (size_t t = 0; t < topics.size(); ++t) {
    const TopicImage& topic = *topics[t];
    configs.push_back(EffectiveTopicConfig(topic.configs, topic_defaults_));
    results.emplace_back(topic.partitions.size());
    // The results replace the topic's list of unmade partitions, so those are tried again too.
    const bool visits_all = partitions.empty() || !UnmadeOf(topic.name).ok();
    for (size_t p = 0; p < topic.partitions.size(); ++p) {
      if (!visits_all && !absl::c_binary_search(partitions[t], static_cast<int32_t>(p))) continue;
      if (absl::c_linear_search(topic.partitions[p].replicas, config_.node_id))
        ours.emplace_back(t, p);
    }
  }
  ParallelFor(ours.size(), ours.size() < kMinParallelCount ? ThreadRange() : logs_->SyncThreads(),
              [&](size_t i) {
                const auto [t, p] = ours[i];
                results[t][p] = ChangePartition(*topics[t], static_cast<int32_t>(p), configs[t]);
              });
  for (size_t t = 0; t < topics.size(); ++t) RememberUnmade(topics[t], results[t]);
}

void ReplicaManager::RememberUnmade(const MetadataImage::TopicPtr& changed_topic,
                                    absl::Span<const absl::Status> results) {
  const TopicImage& topic = *changed_topic;
  UnmadePartitions unmade{changed_topic, {}, ""};
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i].ok()) continue;
    if (unmade.partitions.empty()) unmade.why = std::string(results[i].message());
    unmade.partitions.push_back(static_cast<int32_t>(i));
  }
  MutexLock lock(unmade_mutex_);
  if (unmade.partitions.empty()) {
    unmade_.erase(topic.name);
    return;
  }
  UnmadePartitions& known = unmade_[topic.name];
  // RetryUnmade comes here every few seconds, so only a change is logged.
  if (known.partitions != unmade.partitions) {
    LOG(ERROR) << unmade.Describe().message() << "; tried again until it can";
  }
  known = std::move(unmade);
}

absl::StatusOr<LogRef> ReplicaManager::OpenLog(const TopicPartition& topic_partition,
                                               const Uuid& topic_id, const LogConfig& config,
                                               const Uuid& directory_id) {
  absl::StatusOr<LogRef> log = logs_->Create(topic_partition, topic_id, config, directory_id);
  if (!absl::IsAlreadyExists(log.status())) return log;
  // The existing log is deleted only if its topic is known to be removed.
  const LogRef existing = logs_->Find(topic_partition);
  const bool is_removed =
      existing != nullptr && undeleted_topic_ids_.contains(existing->topic_id());
  const absl::Status gone =
      is_removed ? logs_->Delete(topic_partition) : logs_->SetAside(topic_partition);
  if (!gone.ok()) return gone;
  return logs_->Create(topic_partition, topic_id, config, directory_id);
}

ReplicaAssignment ReplicaManager::AssignmentOf(const PartitionImage& image,
                                               int32_t min_insync_replicas) const {
  ReplicaAssignment assignment{image.leader,   image.leader_epoch, image.partition_epoch,
                               image.replicas, image.isr,          min_insync_replicas};
  if (is_standalone_ && image.leader == config_.node_id) {
    assignment.replicas = assignment.isr = {config_.node_id};
  }
  return assignment;
}

absl::Status ReplicaManager::ChangePartition(const TopicImage& topic, int32_t index,
                                             const TopicConfig& config) {
  const PartitionImage& image = topic.partitions[static_cast<size_t>(index)];
  PartitionRef partition = Find(topic.name, index);
  const bool is_new = !partition;
  if (is_new) {
    GYRE_ASSIGN_OR_RETURN(LogRef log, OpenLog({topic.name, index}, topic.id, config,
                                              AssignedDirectory(image, config_.node_id)));
    partition = MakeRef<Partition>(topic.id, std::move(log), config_.node_id);
  }
  partition->log().UpdateConfig(config);
  partition->SetOnlyCompacted(config.is_compacted && !config.cleanup_delete);
  GYRE_RETURN_IF_ERROR(
      partition->Assign(AssignmentOf(image, config.min_insync_replicas), logs_->clock().NowMs()));
  if (!is_new) return absl::OkStatus();
  partition->AddListener(&waker_);
  Put(topic, index, partition);
  return absl::OkStatus();
}

void ReplicaManager::Put(const TopicImage& topic, int32_t index, const PartitionRef& partition) {
  const auto put = [&](Partitions& partitions) {
    const auto place = static_cast<size_t>(index);
    if (partitions.size() <= place) partitions.resize(place + 1);
    partitions[place] = partition;
  };
  {
    Shard& shard = ShardOf(topic.id);
    MutexLock lock(shard.mutex);
    put(shard.topics_by_id[topic.id]);
  }
  Shard& shard = ShardOf(topic.name);
  MutexLock lock(shard.mutex);
  put(shard.topics[topic.name]);
}

std::optional<std::vector<Uuid>> ReplicaManager::CorrectedDirectories(const TopicImage& topic,
                                                                      int32_t index) const {
  const PartitionImage& image = topic.partitions[static_cast<size_t>(index)];
  const PartitionRef partition = Find(topic.name, index);
  const DataDirectory* actual = partition ? logs_->NextDirectoryOf(partition->log()) : nullptr;
  const size_t replica = ReplicaIndex(image, config_.node_id);
  std::vector<Uuid> directories = image.directories;
  directories.resize(image.replicas.size());  // The zero id names no directory.
  if (actual == nullptr || replica >= directories.size() ||
      directories[replica] == actual->directory_id()) {
    return std::nullopt;
  }
  directories[replica] = actual->directory_id();
  return directories;
}

void ReplicaManager::RemoveStrayLogs(const MetadataImage& image,
                                     absl::Span<const Uuid> removed_topic_ids) {
  const absl::flat_hash_set<Uuid> removed(removed_topic_ids.begin(), removed_topic_ids.end());
  std::vector<LogRef> strays;
  for (const LogRef& log : logs_->All()) {
    const TopicPartition& topic_partition = log->topic_partition();
    if (log->has_listener()) continue;  // A partition has claimed the log.
    if (topic_partition.topic == kMetadataTopicName) continue;
    if (log->is_missing()) {
      // A missing log is no loss when its topic was removed or moved to another broker.
      if (HasReplica(image, topic_partition, config_.node_id)) continue;
      const absl::Status forgotten = logs_->DeleteLogs({log});
      if (!forgotten.ok()) LOG(WARNING) << forgotten.message();
      continue;
    }
    if (image.FindTopic(log->topic_id()) != nullptr) continue;
    // The log has lost its topic id, but its name belongs to a topic.
    if (log->topic_id().is_zero() && image.FindTopic(topic_partition.topic) != nullptr) continue;
    if (!removed.contains(log->topic_id()) && !is_standalone_) {
      strays.push_back(log);
      continue;
    }
    if (!removed.contains(log->topic_id())) {
      LOG(WARNING) << topic_partition.ToString() << ": the metadata log knows no topic with id "
                   << log->topic_id() << "; its files are kept and not served";
      continue;
    }
    LOG(INFO) << topic_partition.ToString() << ": removing the log of a deleted topic";
    const absl::Status deleted = logs_->DeleteLogs({log});
    if (!deleted.ok()) {
      LOG(ERROR) << deleted.message();
      undeleted_topic_ids_.insert(log->topic_id());
      SetUndeleted(deleted);
    }
  }
  SetAside(strays);
}

void ReplicaManager::Waker::OnPartitionChanged(const Partition& partition) {
  manager_.produce_purgatory_.CheckAndComplete(partition.watch_key());
  partition.watches().Fire();  // before the fetches' key, since produces have watches too
  manager_.fetch_purgatory_.CheckAndComplete(partition.watch_key());
  // Otherwise a follower learns the high watermark with its next answer, as in Kafka.
  if (manager_.config_.cluster.replication.fetch_from_rack && partition.has_followers()) {
    OnNewsForFollowers(partition);
  }
}

void ReplicaManager::Waker::OnNewsForFollowers(const Partition& partition) {
  manager_.fetch_purgatory_.CheckAndComplete(partition.follower_watch_key());
  partition.follower_watches().Fire();
}

void ReplicaManager::Waker::OnIsrChangeWanted(Partition& partition) {
  if (manager_.isr_listener_) manager_.isr_listener_(partition);
}

void ReplicaManager::CheckInvariants() const {
  for (const PartitionRef& partition : All()) {
    const auto& [topic, index] = partition->topic_partition();
    CHECK(Find(topic, index) == partition) << topic << "-" << index << " is in the wrong place";
    CHECK(Find(partition->topic_id(), index) == partition) << topic << "-" << index;
    CHECK(!partition->log().is_deleted()) << topic << "-" << index;
    partition->CheckInvariants();
  }
}

std::vector<PartitionRef> ReplicaManager::All() const {
  std::vector<PartitionRef> all;
  for (const Shard& shard : shards_) {
    MutexLock lock(shard.mutex);
    for (const auto& [topic, partitions] : shard.topics) {
      for (const PartitionRef& partition : partitions) {
        if (partition) all.push_back(partition);
      }
    }
  }
  return all;
}

// A topic's partitions are in order already, so only the topics need sorting.
std::vector<PartitionRef> ReplicaManager::AllSorted() const {
  std::map<std::string, Partitions> topics;
  for (const Shard& shard : shards_) {
    MutexLock lock(shard.mutex);
    topics.insert(shard.topics.begin(), shard.topics.end());
  }
  std::vector<PartitionRef> all;
  for (auto& [topic, partitions] : topics) {
    for (PartitionRef& partition : partitions) {
      if (partition) all.push_back(std::move(partition));
    }
  }
  return all;
}

void ReplicaManager::CheckDelayedFetches() { fetch_purgatory_.CheckEveryOperation(); }

void ReplicaManager::CompleteDelayedFetches() { fetch_purgatory_.CompleteEveryOperation(); }

}  // namespace gyre
