#include "engine/broker/share/leader/share_leader.h"

#include <utility>

#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/group_configs.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr ShareError kNoShareSession = {
    ErrorCode::kShareSessionNotFound,
    "The member has no share session at this broker; open one with epoch 0."};
constexpr ShareError kWrongShareEpoch = {
    ErrorCode::kInvalidShareSessionEpoch,
    "The share session expects another epoch; open a new session with a ShareFetch of epoch 0."};
constexpr ShareError kNoRoomForShareSession = {
    ErrorCode::kShareSessionLimitReached,
    "The broker has no room for this share session; raise its group.share.max.share.sessions or "
    "its memory limit."};
constexpr ShareError kNoRoomForSharePartition = {
    ErrorCode::kUnknownServerError,
    "The broker has no memory for another share-partition; raise its memory_limit_bytes."};

}  // namespace

ShareLeader::ShareLeader(const ShareLeaderOptions& options)
    : config_(options.config),
      node_id_(options.node_id),
      context_{options.channel,
               options.dead_letters,
               options.clock,
               options.timer,
               options.lane,
               options.memory,
               counts_,
               [this](const LoadedSharePartition& partition) { OnUnloaded(partition); }},
      sessions_(options.config.share.max_share_sessions, options.memory) {
  Continuation::run = [](Continuation* self) {
    static_cast<ShareLeader*>(self)->CloseEndedConnections();
  };
}

void ShareLeader::OnMetadataPublished(std::shared_ptr<const MetadataImage> image) {
  const int16_t level = image->FeatureLevel(kShareVersionFeature);
  {
    MutexLock lock(mutex_);
    is_enabled_.store(level > 0, std::memory_order_relaxed);
    const std::shared_ptr<const MetadataImage> old = std::exchange(image_, std::move(image));
    if (old == nullptr || (&old->other_configs() == &image_->other_configs() &&
                           old->FeatureLevel(kShareVersionFeature) == level)) {
      return;
    }
    for (auto& [group_id, group] : groups_) {
      LoadedSharePartition::GroupValues values = ValuesOf(group_id);
      if (*values == *group.values) continue;
      group.values = std::move(values);
      for (const auto& [id, partition] : group.partitions) partition->SetValues(group.values);
    }
  }
  if (level == 0) DropAll();
}

void ShareLeader::DropAll() {
  Groups dropped;
  {
    MutexLock lock(mutex_);
    sessions_.Clear();
    dropped.swap(groups_);
  }
  for (const auto& [group_id, group] : dropped) {
    for (const auto& [id, partition] : group.partitions) {
      partition->Unload({ErrorCode::kNotLeaderOrFollower});
    }
  }
}

LoadedSharePartition::GroupValues ShareLeader::ValuesOf(absl::string_view group_id) const {
  return std::make_shared<const ShareGroupValues>(
      EffectiveShareGroupValues(config_, node_id_, *image_, group_id));
}

ShareLeader::Group& ShareLeader::GroupOf(absl::string_view group_id) {
  const auto found = groups_.find(group_id);
  if (found != groups_.end()) return found->second;
  return groups_.emplace(group_id, Group{.values = ValuesOf(group_id)}).first->second;
}

// --- Sessions.

ShareLeader::Visit ShareLeader::BeginFetch(const ShareSessionKey& key, int32_t epoch,
                                           absl::Span<const TopicIdPartition> named,
                                           absl::Span<const TopicIdPartition> forgotten,
                                           uint32_t& close_tag) {
  if (epoch == kClosingShareEpoch) {
    Visit visit = BeginAcknowledge(key, epoch);
    visit.watches = std::make_shared<ShareWatches>(ShareSession());
    return visit;
  }
  // Watches that get replaced leave their queues after the lock, which processors wait for.
  std::shared_ptr<ShareWatches> earlier;
  {
    MutexLock lock(mutex_);
    if (!is_enabled()) return {kShareGroupsAreOff};
    const bool opens = epoch == kOpeningShareEpoch;
    ShareSession* session = sessions_.Find(key);
    if (session != nullptr) earlier = session->watches;
    if (opens) session = sessions_.TryOpen(key, close_tag);
    if (session == nullptr) return {opens ? kNoRoomForShareSession : kNoShareSession};
    if (!opens && !session->TryAdvance(epoch)) return {kWrongShareEpoch};
    Visit visit{.lock_duration_ms = GroupOf(key.group_id).values->record_lock_duration_ms};
    if (sessions_.TryChange(*session, named, forgotten)) {
      // The member's last fetch may still wait on another connection.
      if (session->watches == nullptr || !session->watches->TryBorrow()) {
        session->watches = std::make_shared<ShareWatches>(*session);
        if (earlier != nullptr) session->watches->set_first_served(earlier->first_served());
      }
      visit.watches = session->watches;
      visit.must_answer = session->TakeMarked();
      return visit;
    }
  }
  CloseSession(key);
  return {kNoRoomForShareSession};
}

ShareLeader::Visit ShareLeader::BeginAcknowledge(const ShareSessionKey& key, int32_t epoch) {
  if (epoch == kOpeningShareEpoch) return {kWrongShareEpoch};
  MutexLock lock(mutex_);
  ShareSession* const session = sessions_.Find(key);
  if (session == nullptr) return {kNoShareSession};
  if (!session->TryAdvance(epoch)) return {kWrongShareEpoch};
  return {.lock_duration_ms = GroupOf(key.group_id).values->record_lock_duration_ms};
}

bool ShareLeader::HasSession(const ShareSessionKey& key) {
  MutexLock lock(mutex_);
  return sessions_.Find(key) != nullptr;
}

void ShareLeader::NoteErrors(const ShareSessionKey& key,
                             absl::Span<const TopicIdPartition> partitions) {
  MutexLock lock(mutex_);
  ShareSession* const session = sessions_.Find(key);
  if (session == nullptr) return;
  session->may_have_marks = true;
  for (const TopicIdPartition& id : partitions) {
    const auto found = session->partitions.find(id);
    if (found != session->partitions.end()) found->second = true;
  }
}

void ShareLeader::CloseSession(const ShareSessionKey& key) {
  TryCloseSession([&key](ShareSessions& sessions) { return sessions.Find(key); });
}

void ShareLeader::EnqueueConnectionEnd(uint32_t close_tag) {
  MutexLock lock(ended_mutex_);
  ended_tags_.push_back(close_tag);
  if (ended_tags_.size() == 1) context_.lane.Post(this);
}

void ShareLeader::CloseEndedConnections() {
  std::vector<uint32_t> tags;
  {
    MutexLock lock(ended_mutex_);
    tags.swap(ended_tags_);
  }
  for (const uint32_t tag : tags) {
    while (TryCloseSession([tag](ShareSessions& sessions) { return sessions.FindOpenedBy(tag); })) {
    }
  }
}

bool ShareLeader::TryCloseSession(absl::FunctionRef<ShareSession*(ShareSessions&)> find) {
  std::unique_ptr<ShareSession> session;
  std::vector<PartitionPtr> fetched;
  {
    MutexLock lock(mutex_);
    ShareSession* const found = find(sessions_);
    if (found == nullptr) return false;
    session = sessions_.Remove(*found);
    const Group& group = GroupOf(session->group_id);
    for (const auto& [id, must_answer] : session->partitions) {
      const auto loaded = group.partitions.find(id);
      if (loaded != group.partitions.end()) fetched.push_back(loaded->second);
    }
  }
  // The releases come first, so that the unload waits for their writes.
  for (const PartitionPtr& partition : fetched) partition->ReleaseMember(session->member_id);
  MutexLock lock(mutex_);
  const auto group = groups_.find(session->group_id);
  if (group == groups_.end() || sessions_.HasSessionOf(session->group_id)) return true;
  for (const auto& [id, partition] : group->second.partitions) partition->UnloadWhenIdle();
  if (group->second.partitions.empty()) groups_.erase(group);
  return true;
}

// --- Share-partitions.

ShareLeader::PartitionPtr ShareLeader::Find(absl::string_view group_id,
                                            const TopicIdPartition& id) {
  MutexLock lock(mutex_);
  const auto group = groups_.find(group_id);
  if (group == groups_.end()) return nullptr;
  const auto found = group->second.partitions.find(id);
  return found == group->second.partitions.end() ? nullptr : found->second;
}

ShareError ShareLeader::FindOrLoad(absl::string_view group_id, const PartitionRef& partition,
                                   PartitionPtr& found) {
  const TopicIdPartition id{partition->topic_id(), partition->topic_partition().partition};
  {
    MutexLock lock(mutex_);
    // Another connection has closed the request's session, and nothing would unload the partition.
    if (!sessions_.HasSessionOf(group_id)) return {ErrorCode::kNotLeaderOrFollower};
    Group& group = GroupOf(group_id);
    const auto loaded = group.partitions.find(id);
    if (loaded != group.partitions.end() && loaded->second->TryKeep()) {
      found = loaded->second;
      return {};
    }
    if (!context_.memory.AdmitsGrowth(group_id, sizeof(LoadedSharePartition))) {
      return kNoRoomForSharePartition;
    }
    found = MakeRef<LoadedSharePartition>(
        context_, SharePartitionKey{std::string(group_id), id.topic_id, id.index}, partition,
        group.values);
    group.partitions[id] = found;
    found->Listen();
  }
  found->Load();
  return {};
}

void ShareLeader::OnUnloaded(const LoadedSharePartition& partition) {
  const SharePartitionKey& key = partition.key();
  MutexLock lock(mutex_);
  const auto group = groups_.find(key.group_id);
  if (group == groups_.end()) return;
  auto& partitions = group->second.partitions;
  const auto found = partitions.find({key.topic_id, key.partition});
  // A successor may have taken the place already.
  if (found == partitions.end() || found->second.get() != &partition) return;
  partitions.erase(found);
  if (partitions.empty() && !sessions_.HasSessionOf(key.group_id)) groups_.erase(group);
}

// --- Inspection.

void ShareLeader::Collect(MetricSink& sink) {
  counts_.Collect(sink);
  MutexLock lock(mutex_);
  sink.Gauge("kafka_server_sharesessioncache_sharesessionscount", "Open share sessions.", "",
             static_cast<double>(sessions_.count()));
  sink.Gauge("kafka_server_sharesessioncache_sharepartitionscount",
             "Partitions of all share sessions.", "",
             static_cast<double>(sessions_.partition_count()));
  size_t loaded_count = 0;
  for (const auto& [group_id, group] : groups_) loaded_count += group.partitions.size();
  sink.Gauge("gyre_share_partitions_loaded", "Share-partitions in this leader's memory.", "",
             static_cast<double>(loaded_count));
}

void ShareLeader::CheckInvariants() const {
  MutexLock lock(mutex_);
  sessions_.CheckInvariants();
  for (const auto& [group_id, group] : groups_) {
    CHECK(!group.partitions.empty() || sessions_.HasSessionOf(group_id)) << group_id;
  }
}

}  // namespace gyre
