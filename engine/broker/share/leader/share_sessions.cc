#include "engine/broker/share/leader/share_sessions.h"

#include <algorithm>
#include <utility>

#include "engine/base/limited_log.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// With the session's entries in the tables, and with the leader's entry for the group.
constexpr int64_t kShareSessionBytes = 896;
constexpr int64_t kShareSessionPartitionBytes = 160;  // with the watch

int64_t BytesOfSession(const ShareSession& session) {
  return kShareSessionBytes + 2 * std::ssize(session.group_id) +
         kShareSessionPartitionBytes * std::ssize(session.partitions);
}

// A fetch, however small its request, may take about four times the session's memory while it
// runs.
bool MayHavePartitions(const ShareSession& session, int64_t count,
                       const CoordinatorMemory& memory) {
  const int64_t max_count = memory.share_bytes() / 4 / kShareSessionPartitionBytes;
  if (count <= max_count) return true;
  GYRE_LOG_EVERY(WARNING, 10)
      << "a share session of group " << QuotedForLog(session.group_id)
      << " is refused, because it names more than " << max_count
      << " partitions; subscribe to fewer topics, or raise memory_limit_bytes";
  return false;
}

}  // namespace

bool ShareSession::TryAdvance(int32_t epoch) {
  if (epoch != next_epoch) return epoch == kClosingShareEpoch;
  next_epoch = epoch == INT32_MAX ? 1 : epoch + 1;
  return true;
}

std::vector<TopicIdPartition> ShareSession::TakeMarked() {
  std::vector<TopicIdPartition> marked;
  if (!std::exchange(may_have_marks, false)) return marked;
  for (auto& [id, is_marked] : partitions) {
    if (std::exchange(is_marked, false)) marked.push_back(id);
  }
  return marked;
}

ShareSession* ShareSessions::TryOpen(const ShareSessionKey& key, uint32_t& close_tag) {
  if (ShareSession* const old = Find(key)) {
    Remove(*old);
  } else if (count() >= max_sessions_) {
    GYRE_LOG_EVERY(WARNING, 10) << "a member of share group " << QuotedForLog(key.group_id)
                                << " gets no share session, because this broker has " << count()
                                << "; run fewer share consumers, or raise "
                                   "group_share_max_share_sessions";
    return nullptr;
  } else if (!HasRoomFor(key.group_id, kShareSessionBytes)) {
    return nullptr;
  }
  if (close_tag == 0) close_tag = NewTag();
  auto owned = std::make_unique<ShareSession>();
  ShareSession* const session = owned.get();
  session->group_id = std::string(key.group_id);
  session->member_id = std::string(key.member_id);
  session->close_tag = close_tag;
  sessions_.emplace(ShareSessionKey{session->group_id, session->member_id}, std::move(owned));
  by_tag_[close_tag].PushBack(session);
  memory_.Add(BytesOfSession(*session));
  return session;
}

bool ShareSessions::HasRoomFor(absl::string_view group_id, int64_t bytes) const {
  // Anybody who may read a group can open sessions, so they leave room for offsets and for locks.
  if (memory_.HasRoomFor(bytes + memory_.share_bytes() / 8)) return true;
  GYRE_LOG_EVERY(WARNING, 10)
      << "a share session of group " << QuotedForLog(group_id)
      << " is refused, because groups take " << memory_.used_bytes() << " of "
      << memory_.share_bytes() << " bytes, with " << partition_count_
      << " partitions in share sessions; run fewer share consumers, or raise memory_limit_bytes";
  return false;
}

uint32_t ShareSessions::NewTag() {
  ++last_tag_;
  while (last_tag_ == 0 || by_tag_.contains(last_tag_)) ++last_tag_;
  return last_tag_;
}

bool ShareSessions::TryChange(ShareSession& session, absl::Span<const TopicIdPartition> added,
                              absl::Span<const TopicIdPartition> forgotten) {
  auto& partitions = session.partitions;
  // Every acknowledgement names a partition again.
  const int64_t new_count = std::ranges::count_if(
      added, [&](const TopicIdPartition& id) { return !partitions.contains(id); });
  const int64_t old_count = std::ssize(partitions);
  if (new_count > 0 && !(MayHavePartitions(session, old_count + new_count, memory_) &&
                         HasRoomFor(session.group_id, new_count * kShareSessionPartitionBytes))) {
    return false;
  }
  for (const TopicIdPartition& id : added) partitions.try_emplace(id, true);
  for (const TopicIdPartition& id : forgotten) partitions.erase(id);
  const int64_t growth = std::ssize(partitions) - old_count;
  session.may_have_marks |= new_count > 0;
  if (new_count > 0 || growth != 0) session.watches = nullptr;
  partition_count_ += growth;
  memory_.Add(growth * kShareSessionPartitionBytes);
  return true;
}

std::unique_ptr<ShareSession> ShareSessions::Remove(ShareSession& session) {
  memory_.Add(-BytesOfSession(session));
  partition_count_ -= std::ssize(session.partitions);
  session.Unlink();
  if (by_tag_.at(session.close_tag).empty()) by_tag_.erase(session.close_tag);
  return std::move(sessions_.extract({session.group_id, session.member_id}).mapped());
}

void ShareSessions::Clear() {
  while (!sessions_.empty()) Remove(*sessions_.begin()->second);
}

ShareSession* ShareSessions::Find(const ShareSessionKey& key) {
  const auto found = sessions_.find(key);
  return found == sessions_.end() ? nullptr : found->second.get();
}

ShareSession* ShareSessions::FindOpenedBy(uint32_t close_tag) {
  const auto found = by_tag_.find(close_tag);
  return found == by_tag_.end() ? nullptr : found->second.front();
}

bool ShareSessions::HasSessionOf(absl::string_view group_id) const {
  const auto first = sessions_.lower_bound({group_id, ""});
  return first != sessions_.end() && first->first.group_id == group_id;
}

void ShareSessions::CheckInvariants() const {
  CHECK_LE(count(), max_sessions_);
  int64_t partitions = 0;
  for (const auto& [key, session] : sessions_) {
    CHECK(key.group_id == session->group_id && key.member_id == session->member_id);
    CHECK(session->linked() && by_tag_.contains(session->close_tag));
    CHECK_GT(session->next_epoch, 0);
    partitions += std::ssize(session->partitions);
  }
  CHECK_EQ(partitions, partition_count_);
  size_t listed_count = 0;
  for (const auto& [tag, list] : by_tag_) {
    CHECK(tag != 0 && !list.empty());
    listed_count += list.CountSlow();
  }
  CHECK_EQ(listed_count, sessions_.size());
}

}  // namespace gyre
