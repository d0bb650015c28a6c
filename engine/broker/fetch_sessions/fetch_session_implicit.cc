// The session of a reader that names all its partitions in each request, and expects all of them in
// each response (decision 0083).
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/broker/fetch_sessions/fetch_session.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A large session does not stay in the CPU's caches from one request to the next.
constexpr size_t kEntryPrefetchDistance = 8;

}  // namespace

bool FetchSession::TryReduce(proto::FetchRequest& request) {
  // The turns of a request are consecutive, so a turn tells the entry's place in that request.
  const std::vector<Entry*> earlier = std::exchange(named_, {});
  const uint64_t earlier_last_turn = last_turn_;
  size_t named_count = 0;
  size_t name_bytes = 0;
  for (const proto::FetchRequest::Topic& topic : request.topics) {
    named_count += topic.partitions.size();
    name_bytes += topic.topic.size();
  }
  topic_names_.reserve(name_bytes);
  named_.reserve(named_count);
  named_topics_.reserve(request.topics.size());
  size_t guess = 0;
  for (const proto::FetchRequest::Topic& topic : request.topics) {
    named_topics_.push_back({topic.topic_id, topic.topic.size(), topic.partitions.size()});
    topic_names_.append(topic.topic.data(), topic.topic.size());
    for (const proto::FetchRequest::Partition& partition : topic.partitions) {
      if (const size_t ahead = guess + kEntryPrefetchDistance; ahead < earlier.size()) {
        __builtin_prefetch(&earlier[ahead]->topic);
        __builtin_prefetch(&earlier[ahead]->wanted);
        __builtin_prefetch(&earlier[ahead]->turn);
      }
      // Most clients repeat their order, or rotate it.
      const Key key(topic.topic, topic.topic_id, partition.partition);
      const bool is_next = guess < earlier.size() && earlier[guess]->key() == key;
      Entry& entry = is_next ? *earlier[guess] : FindOrAdd(key);
      if (entry.turn > earlier_last_turn) return false;
      if (entry.turn > 0) guess = earlier.size() - (earlier_last_turn - entry.turn);
      if (const Wanted wanted = WantedOf(partition); entry.turn == 0 || entry.wanted != wanted) {
        entry.wanted = wanted;
        Wake(entry);
      }
      entry.turn = ++last_turn_;
      named_.push_back(&entry);
    }
  }
  if (named_.size() < entries_.size()) {
    std::vector<Key> unnamed;
    for (const Entry* entry : earlier) {
      if (entry->turn <= earlier_last_turn) unnamed.push_back(entry->key());
    }
    Remove(unnamed);
  }
  ListAwake(request);
  // The id of a deleted topic must be unknown again, so the caller resolves each id anew.
  if (uses_topic_ids_) {
    for (proto::FetchRequest::Topic& topic : request.topics) topic.topic = {};
  }
  return true;
}

FullFetchResponse FetchSession::Complete(proto::FetchResponse response, bool lists_aborted) {
  FullFetchResponse full{.lists_aborted = lists_aborted,
                         .names = std::exchange(topic_names_, {}),
                         .topics = std::exchange(named_topics_, {}),
                         .node_endpoints = std::move(response.node_endpoints)};
  full.partitions.reserve(named_.size());
  for (const Entry* entry : named_) {
    full.partitions.push_back(
        {entry->sent.high_watermark, entry->sent.log_start_offset, entry->wanted.partition});
  }
  full.read.reserve(awake_.size());
  for (proto::FetchResponse::Topic& topic : response.responses) {
    CHECK_LE(full.read.size() + topic.partitions.size(), awake_.size());
    for (proto::FetchResponse::Partition& answer : topic.partitions) {
      const auto next = static_cast<uint32_t>(full.read.size());
      full.partitions[place_in_request(next)] = {.place_in_read = next,
                                                 .error_code = answer.error_code};
      Entry& entry = *awake_[next];
      LearnName(entry, topic.topic);
      // The entry has no room for a stable offset of its own.
      entry.stays_awake = answer.last_stable_offset != answer.high_watermark;
      entry.NoteSent(answer);
      full.read.push_back(std::move(answer));
    }
  }
  DCHECK_EQ(full.read.size(), awake_.size());
  std::erase_if(awake_, [](const Entry* entry) { return !entry->is_awake; });
  return full;
}

}  // namespace gyre
