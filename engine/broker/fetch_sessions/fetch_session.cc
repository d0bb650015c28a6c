#include "engine/broker/fetch_sessions/fetch_session.h"

#include <algorithm>
#include <cstddef>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {

using proto::FetchRequest;
using proto::FetchResponse;

namespace {

template <typename To, typename From>
To CopyWanted(const From& from) {
  return {.partition = from.partition,
          .current_leader_epoch = from.current_leader_epoch,
          .fetch_offset = from.fetch_offset,
          .last_fetched_epoch = from.last_fetched_epoch,
          .partition_max_bytes = from.partition_max_bytes};
}

}  // namespace

int64_t FetchSession::BytesAddedBy(const FetchRequest& request) {
  size_t bytes = 0;
  for (const FetchRequest::Topic& topic : request.topics) {
    bytes += topic.partitions.size() * (sizeof(Entry) + topic.topic.size());
  }
  return static_cast<int64_t>(bytes);
}

int64_t FetchSession::size_bytes() const {
  size_t bytes = entries_.size() * sizeof(Entry);
  for (const Entry& entry : entries_) bytes += entry.topic.size();
  return static_cast<int64_t>(bytes);
}

FetchSession::TopicKey FetchSession::KeyOf(const Entry& entry) const {
  return {uses_topic_ids_ ? absl::string_view() : entry.topic, entry.topic_id};
}

void FetchSession::Update(const std::vector<FetchRequest::Topic>& topics) {
  absl::flat_hash_map<std::pair<TopicKey, int32_t>, const FetchRequest::Partition*> changes;
  for (const FetchRequest::Topic& topic : topics) {
    for (const FetchRequest::Partition& wanted : topic.partitions) {
      changes[{{topic.topic, topic.topic_id}, wanted.partition}] = &wanted;
    }
  }
  const auto take_change = [&changes](const TopicKey& topic, int32_t partition) {
    const auto node = changes.extract(std::pair(topic, partition));
    return node.empty() ? nullptr : node.mapped();
  };
  // The search starts at the end, where the partitions that just had records are.
  for (auto entry = entries_.rbegin(); entry != entries_.rend() && !changes.empty(); ++entry) {
    if (const auto* change = take_change(KeyOf(*entry), entry->wanted.partition)) {
      entry->wanted = CopyWanted<Wanted>(*change);
    }
  }
  if (changes.empty()) return;
  entries_.reserve(entries_.size() + changes.size());
  for (const FetchRequest::Topic& topic : topics) {
    for (const FetchRequest::Partition& wanted : topic.partitions) {
      if (const auto* added = take_change({topic.topic, topic.topic_id}, wanted.partition)) {
        entries_.push_back({std::string(topic.topic), topic.topic_id, CopyWanted<Wanted>(*added)});
      }
    }
  }
}

void FetchSession::Forget(const std::vector<FetchRequest::ForgottenTopic>& topics) {
  if (topics.empty()) return;
  absl::flat_hash_map<TopicKey, absl::flat_hash_set<int32_t>> forgotten;
  for (const FetchRequest::ForgottenTopic& topic : topics) {
    forgotten[{topic.topic, topic.topic_id}].insert(topic.partitions.begin(),
                                                    topic.partitions.end());
  }
  std::erase_if(entries_, [&](const Entry& entry) {
    const auto topic = forgotten.find(KeyOf(entry));
    return topic != forgotten.end() && topic->second.contains(entry.wanted.partition);
  });
  // The copy has no spare capacity, which size_bytes() would miss. Without exceptions,
  // shrink_to_fit does nothing.
  entries_ = std::vector<Entry>(entries_);
}

void FetchSession::Expand(FetchRequest& request) {
  Update(request.topics);
  if (id_ != kNoFetchSession) Forget(request.forgotten_topics_data);
  std::vector<FetchRequest::Topic>& topics = request.topics;
  topics.clear();
  for (const Entry& entry : entries_) {
    if (topics.empty() || topics.back().topic_id != entry.topic_id ||
        topics.back().topic != entry.topic) {
      topics.push_back({.topic = entry.topic, .topic_id = entry.topic_id});
    }
    topics.back().partitions.push_back(CopyWanted<FetchRequest::Partition>(entry.wanted));
  }
}

bool FetchSession::Entry::NoteSent(const FetchResponse::Partition& answer) {
  DCHECK_EQ(answer.partition_index, wanted.partition);
  const bool failed = answer.error_code != ErrorCode::kNone;
  const bool moved = answer.high_watermark != sent_high_watermark ||
                     answer.log_start_offset != sent_log_start_offset;
  // The -1 makes the first good answer after an error count as news.
  sent_high_watermark = failed ? -1 : answer.high_watermark;
  sent_log_start_offset = answer.log_start_offset;
  sent_records = !answer.records.empty();
  return failed || moved || sent_records || answer.diverging_epoch.end_offset >= 0;
}

void FetchSession::Trim(FetchResponse& response) {
  const bool is_first = id_ == kNoFetchSession;
  size_t next = 0;
  for (FetchResponse::Topic& topic : response.responses) {
    CHECK_LE(next + topic.partitions.size(), entries_.size());
    size_t kept_count = 0;
    for (FetchResponse::Partition& answer : topic.partitions) {
      Entry& entry = entries_[next++];
      if (entry.topic.empty()) entry.topic = std::string(topic.topic);
      if (entry.NoteSent(answer) || is_first) std::swap(topic.partitions[kept_count++], answer);
    }
    topic.partitions.resize(kept_count);
  }
  DCHECK_EQ(next, entries_.size());
  if (is_first) return;
  std::erase_if(response.responses, [](const auto& topic) { return topic.partitions.empty(); });
  std::stable_partition(entries_.begin(), entries_.end(),
                        [](const Entry& entry) { return !entry.sent_records; });
}

}  // namespace gyre
