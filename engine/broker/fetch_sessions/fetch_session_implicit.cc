// The session of a reader that names all its partitions in each request, and expects all of them in
// each response (decision 0083).
#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "engine/broker/fetch_sessions/fetch_session.h"
#include "glog/logging.h"

namespace gyre {

bool FetchSession::TryReduce(proto::FetchRequest& request) {
  // The turns of a request are consecutive, so a turn tells the entry's place in that request.
  const std::vector<Entry*> earlier = std::exchange(named_, {});
  const uint64_t earlier_last_turn = last_turn_;
  size_t named_count = 0;
  for (const auto& topic : request.topics) named_count += topic.partitions.size();
  named_.reserve(named_count);
  named_topics_.reserve(request.topics.size());
  size_t guess = 0;
  for (const proto::FetchRequest::Topic& topic : request.topics) {
    named_topics_.push_back({std::string(topic.topic), topic.topic_id, topic.partitions.size()});
    for (const proto::FetchRequest::Partition& partition : topic.partitions) {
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

std::vector<FetchSession::NamedTopic> FetchSession::Complete(proto::FetchResponse& response,
                                                             bool lists_aborted) {
  std::vector<proto::FetchResponse::Topic> read = std::exchange(response.responses, {});
  std::vector<proto::FetchResponse::Partition*> answers(named_.size());
  size_t next = 0;
  for (proto::FetchResponse::Topic& topic : read) {
    CHECK_LE(next + topic.partitions.size(), awake_.size());
    for (proto::FetchResponse::Partition& answer : topic.partitions) {
      answers[place_in_request(next)] = &answer;
      Entry& entry = *awake_[next++];
      LearnName(entry, topic.topic);
      // The entry has no room for a stable offset of its own.
      entry.stays_awake = answer.last_stable_offset != answer.high_watermark;
      entry.NoteSent(answer);
    }
  }
  DCHECK_EQ(next, awake_.size());
  std::erase_if(awake_, [](const Entry* entry) { return !entry->is_awake; });

  size_t place = 0;
  response.responses.reserve(named_topics_.size());
  for (const NamedTopic& topic : named_topics_) {
    response.responses.push_back({.topic = topic.name, .topic_id = topic.id});
    auto& partitions = response.responses.back().partitions;
    partitions.reserve(topic.partition_count);
    for (; partitions.size() < topic.partition_count; ++place) {
      if (answers[place] != nullptr) {
        partitions.push_back(std::move(*answers[place]));
        continue;
      }
      const Entry& resting = *named_[place];
      proto::FetchResponse::Partition& answer = partitions.emplace_back();
      answer.partition_index = resting.wanted.partition;
      answer.high_watermark = answer.last_stable_offset = resting.sent.high_watermark;
      answer.log_start_offset = resting.sent.log_start_offset;
      if (!lists_aborted) answer.aborted_transactions.reset();
    }
  }
  return std::exchange(named_topics_, {});
}

}  // namespace gyre
