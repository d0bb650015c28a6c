#include "engine/broker/fetch_sessions/fetch_session.h"

#include <algorithm>
#include <cstddef>
#include <ranges>
#include <utility>

#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {

using proto::FetchRequest;
using proto::FetchResponse;

namespace {

template <typename To, typename From>
To CopyWanted(const From& from) {
  To to = {.partition = from.partition,
           .current_leader_epoch = from.current_leader_epoch,
           .fetch_offset = from.fetch_offset,
           .last_fetched_epoch = from.last_fetched_epoch,
           .partition_max_bytes = from.partition_max_bytes};
  to.log_start_offset = from.log_start_offset;
  return to;
}

}  // namespace

int64_t FetchSession::BytesAddedBy(const FetchRequest& request) {
  size_t bytes = 0;
  for (const FetchRequest::Topic& topic : request.topics) {
    bytes += topic.partitions.size() * (kEntryBytes + topic.topic.size());
  }
  return static_cast<int64_t>(bytes);
}

int64_t FetchSession::size_bytes() const {
  // Only their bytes limit the number of implicit sessions.
  const size_t implicit_bytes =
      is_implicit_ ? sizeof(*this) + principal_.size() + named_.capacity() * sizeof(void*) : 0;
  return static_cast<int64_t>(entries_.size() * kEntryBytes + name_bytes_ + implicit_bytes);
}

FetchSession::Wanted FetchSession::WantedOf(const FetchRequest::Partition& partition) {
  return CopyWanted<Wanted>(partition);
}

FetchSession::Entry& FetchSession::FindOrAdd(const Key& key) {
  if (const auto found = entries_.find(key); found != entries_.end()) return **found;
  const auto& [topic, topic_id, partition] = key;
  auto entry = std::make_unique<Entry>(watcher_);
  entry->topic = std::string(topic);
  entry->topic_id = topic_id;
  entry->wanted.partition = partition;
  name_bytes_ += topic.size();
  // The next fetch may add another partition, whose records no watch would report.
  delay_choice_.Reset();
  return **entries_.insert(std::move(entry)).first;
}

void FetchSession::LearnName(Entry& entry, absl::string_view name) {
  if (!entry.topic.empty() || entry.topic_id.is_zero()) return;
  entry.topic = std::string(name);
  name_bytes_ += name.size();
}

void FetchSession::Wake(Entry& entry) {
  if (!std::exchange(entry.is_awake, true)) awake_.push_back(&entry);
}

bool FetchSession::WakeFired() {
  return watcher_.TakeFired([this](PartitionWatch& watch) { Wake(static_cast<Entry&>(watch)); });
}

void FetchSession::Update(const std::vector<FetchRequest::Topic>& topics) {
  for (const FetchRequest::Topic& topic : topics) {
    for (const FetchRequest::Partition& wanted : topic.partitions) {
      Entry& entry = FindOrAdd({topic.topic, topic.topic_id, wanted.partition});
      if (entry.turn == 0) entry.turn = ++last_turn_;
      entry.wanted = WantedOf(wanted);
      Wake(entry);
    }
  }
}

void FetchSession::Forget(const std::vector<FetchRequest::ForgottenTopic>& topics) {
  std::vector<Key> keys;
  for (const FetchRequest::ForgottenTopic& topic : topics) {
    for (const int32_t index : topic.partitions)
      keys.emplace_back(topic.topic, topic.topic_id, index);
  }
  Remove(keys);
}

void FetchSession::Remove(const std::vector<Key>& keys) {
  std::vector<std::unique_ptr<Entry>> forgotten;
  for (const Key& key : keys) {
    auto node = entries_.extract(key);
    if (node.empty()) continue;
    node.value()->is_awake = false;
    name_bytes_ -= node.value()->topic.size();
    forgotten.push_back(std::move(node.value()));
  }
  if (forgotten.empty()) return;
  std::erase_if(awake_, [](const Entry* entry) { return !entry->is_awake; });
  if (entries_.size() >= entries_.capacity() / 3) return;
  // size_bytes() would miss much spare capacity. Without exceptions, shrink_to_fit does nothing.
  awake_ = std::vector<Entry*>(awake_);
  entries_.rehash(0);
}

void FetchSession::List(size_t first, std::vector<FetchRequest::Topic>& topics) {
  const auto listed = std::ranges::subrange(awake_).next(static_cast<ptrdiff_t>(first));
  std::ranges::sort(listed, {}, &Entry::turn);
  for (const Entry* entry : listed) {
    if (topics.empty() || topics.back().topic_id != entry->topic_id ||
        topics.back().topic != entry->topic) {
      topics.push_back({.topic = entry->topic, .topic_id = entry->topic_id});
    }
    topics.back().partitions.push_back(CopyWanted<FetchRequest::Partition>(entry->wanted));
  }
}

void FetchSession::Expand(FetchRequest& request) {
  Update(request.topics);
  if (id_ != kNoFetchSession) Forget(request.forgotten_topics_data);
  ListAwake(request);
}

void FetchSession::ListAwake(FetchRequest& request) {
  WakeFired();
  request.topics.clear();
  List(0, request.topics);
}

bool FetchSession::ExpandByFired(std::vector<FetchRequest::Topic>& topics) {
  const size_t listed_count = awake_.size();
  const bool has_fired = WakeFired();
  List(listed_count, topics);
  return has_fired;
}

void FetchSession::ExpandAfterAclChange(uint64_t acls_version,
                                        std::vector<FetchRequest::Topic>& topics) {
  if (std::exchange(acls_version_, acls_version) == acls_version) return;
  const size_t listed_count = awake_.size();
  for (const std::unique_ptr<Entry>& entry : entries_) Wake(*entry);
  List(listed_count, topics);
}

bool FetchSession::Entry::NoteSent(const FetchResponse::Partition& answer) {
  DCHECK_EQ(answer.partition_index, wanted.partition);
  const bool failed = answer.error_code != ErrorCode::kNone;
  const bool moved = answer.high_watermark != sent.high_watermark ||
                     answer.log_start_offset != sent.log_start_offset;
  const bool would_repeat = failed || !answer.records.empty() ||
                            answer.diverging_epoch.end_offset >= 0 ||
                            answer.preferred_read_replica >= 0;
  // The -1 makes the first good answer after an error count as news.
  sent = {failed ? -1 : answer.high_watermark, answer.log_start_offset};
  is_awake = std::exchange(stays_awake, false) || would_repeat ||
             wanted.fetch_offset != answer.high_watermark || !was_ever_armed();
  return would_repeat || moved;
}

void FetchSession::Trim(FetchResponse& response) {
  const bool is_first = id_ == kNoFetchSession;
  size_t next = 0;
  for (FetchResponse::Topic& topic : response.responses) {
    CHECK_LE(next + topic.partitions.size(), awake_.size());
    size_t kept_count = 0;
    for (FetchResponse::Partition& answer : topic.partitions) {
      Entry& entry = *awake_[next++];
      LearnName(entry, topic.topic);
      if (!is_first && !answer.records.empty()) entry.turn = ++last_turn_;
      if (entry.NoteSent(answer) || is_first) std::swap(topic.partitions[kept_count++], answer);
    }
    topic.partitions.resize(kept_count);
  }
  DCHECK_EQ(next, awake_.size());
  std::erase_if(awake_, [](const Entry* entry) { return !entry->is_awake; });
  if (is_first) return;
  std::erase_if(response.responses, [](const auto& topic) { return topic.partitions.empty(); });
}

}  // namespace gyre
