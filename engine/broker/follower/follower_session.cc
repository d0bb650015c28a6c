#include "engine/broker/follower/follower_session.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "glog/logging.h"

namespace gyre {
namespace {

template <typename Topic>
auto& PartitionsOfLast(std::vector<Topic>& topics, const Uuid& topic_id) {
  if (topics.empty() || topics.back().topic_id != topic_id) {
    topics.emplace_back().topic_id = topic_id;
  }
  return topics.back().partitions;
}

}  // namespace

void FollowerSession::List(Entries::iterator entry) {
  if (!std::exchange(entry->second.is_listed, true)) changed_.push_back(entry);
}

void FollowerSession::Want(const FollowedKey& key, const FetchPosition& position, uint64_t turn) {
  const Entries::iterator found = entries_.try_emplace(key).first;
  Entry& entry = found->second;
  if (!entry.wanted.has_value()) ++wanted_count_;
  entry.wanted = position;
  entry.turn = turn;
  if (entry.sent != position) List(found);
}

void FollowerSession::Drop(const FollowedKey& key) {
  const Entries::iterator found = entries_.find(key);
  if (found == entries_.end() || !found->second.wanted.has_value()) return;
  Entry& entry = found->second;
  --wanted_count_;
  entry.wanted.reset();
  entry.must_forget = entry.sent.has_value();
  List(found);
}

std::optional<FetchPosition> FollowerSession::Wanted(const FollowedKey& key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? std::nullopt : found->second.wanted;
}

void FollowerSession::Fill(proto::FetchRequest& request, int32_t partition_max_bytes) {
  request.session_id = id_;
  request.session_epoch = epoch_;
  for (auto each = entries_.begin(); epoch_ == 0 && each != entries_.end(); ++each) {
    each->second.sent.reset();
    each->second.must_forget = false;
    List(each);
  }
  std::ranges::sort(changed_, [](Entries::iterator a, Entries::iterator b) {
    return std::tie(a->second.turn, a->first) < std::tie(b->second.turn, b->first);
  });
  size_t left_count = 0;
  for (const Entries::iterator each : changed_) {
    auto& [key, entry] = *each;
    if (std::exchange(entry.must_forget, false)) {
      PartitionsOfLast(request.forgotten_topics_data, key.topic_id).push_back(key.partition);
      entry.sent.reset();
    } else if (entry.wanted.has_value() && entry.wanted != entry.sent) {
      const FetchPosition& position = *entry.wanted;
      PartitionsOfLast(request.topics, key.topic_id)
          .push_back({.partition = key.partition,
                      .current_leader_epoch = position.leader_epoch,
                      .fetch_offset = position.fetch_offset.value(),
                      .last_fetched_epoch = position.last_fetched_epoch,
                      .log_start_offset = position.log_start_offset.value(),
                      .partition_max_bytes = partition_max_bytes});
      entry.sent = position;
    }
    entry.is_listed = entry.wanted != entry.sent;
    if (entry.is_listed) {
      changed_[left_count++] = each;
    } else if (!entry.wanted.has_value()) {
      entries_.erase(each);
    }
  }
  changed_.resize(left_count);
}

bool FollowerSession::IsCurrent(const FollowedKey& key) const {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return false;
  const Entry& entry = found->second;
  return entry.sent.has_value() && entry.sent == entry.wanted && !entry.must_forget;
}

void FollowerSession::OnAnswer(int32_t session_id) {
  const bool goes_on = session_id != 0 && (epoch_ == 0 || session_id == id_);
  id_ = session_id;
  // The epoch after the largest is 1.
  epoch_ = goes_on ? epoch_ % INT32_MAX + 1 : 0;
}

void FollowerSession::CheckInvariants() const {
  size_t wanted_count = 0;
  size_t listed_count = 0;
  for (const auto& [key, entry] : entries_) {
    wanted_count += entry.wanted.has_value() ? 1 : 0;
    listed_count += entry.is_listed ? 1 : 0;
    CHECK(entry.is_listed ||
          (entry.wanted.has_value() && entry.wanted == entry.sent && !entry.must_forget));
    CHECK(!entry.must_forget || entry.sent.has_value());
  }
  CHECK_EQ(wanted_count, wanted_count_);
  CHECK_EQ(listed_count, changed_.size());
  CHECK(epoch_ == 0 || id_ != 0);
}

}  // namespace gyre
