// The share sessions of one broker (KIP-932). A session belongs to one member of one group. It
// numbers the member's requests and remembers the partitions that the member fetches from. No
// session is evicted: a full table refuses newcomers.
//
// Threads: one at a time.
// Owns: the sessions.  Borrows: the memory's account.
// Invariant: each session is listed under the tag of the connection that opened it.
#ifndef GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_SESSIONS_H_
#define GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_SESSIONS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/intrusive_list.h"
#include "engine/base/uuid.h"
#include "engine/broker/coordinator/coordinator_memory.h"

namespace gyre {

class ShareWatches;

inline constexpr int32_t kOpeningShareEpoch = 0;
inline constexpr int32_t kClosingShareEpoch = -1;

struct TopicIdPartition {
  Uuid topic_id;
  int32_t index = 0;

  auto operator<=>(const TopicIdPartition&) const = default;
};

struct ShareSessionKey {
  absl::string_view group_id;
  absl::string_view member_id;

  bool operator<(const ShareSessionKey& other) const {
    return group_id != other.group_id ? group_id < other.group_id : member_id < other.member_id;
  }
};

struct ShareSession : IntrusiveListNode<> {
  // Takes a request's epoch. False leaves the session unchanged. The closing epoch always passes.
  bool TryAdvance(int32_t epoch);
  // Clears the marks in `partitions`, and returns the partitions that had one, ascending.
  std::vector<TopicIdPartition> TakeMarked();

  std::string group_id;
  std::string member_id;
  uint32_t close_tag = 0;
  int32_t next_epoch = 1;
  // True: the next answer lists the partition even without records, because the partition is new or
  // has had an error.
  std::map<TopicIdPartition, bool> partitions;
  bool may_have_marks = false;
  std::shared_ptr<ShareWatches> watches;  // null after a change of the partitions
};

class ShareSessions {
 public:
  ShareSessions(int32_t max_sessions, CoordinatorMemory& memory)
      : max_sessions_(max_sessions), memory_(memory) {}
  ShareSessions(const ShareSessions&) = delete;
  ShareSessions& operator=(const ShareSessions&) = delete;
  ~ShareSessions() { Clear(); }

  // A session without partitions, which replaces the member's old one. Null when there is no room.
  // `close_tag` is that of the request's connection, and gets a new value if it is 0.
  ShareSession* TryOpen(const ShareSessionKey& key, uint32_t& close_tag);
  // Adds, then forgets. False: there is no room, and the session is unchanged.
  bool TryChange(ShareSession& session, absl::Span<const TopicIdPartition> added,
                 absl::Span<const TopicIdPartition> forgotten);
  std::unique_ptr<ShareSession> Remove(ShareSession& session);
  void Clear();

  // Both are null when there is no such session.
  ShareSession* Find(const ShareSessionKey& key);
  ShareSession* FindOpenedBy(uint32_t close_tag);
  bool HasSessionOf(absl::string_view group_id) const;

  int64_t count() const { return std::ssize(sessions_); }
  int64_t partition_count() const { return partition_count_; }
  void CheckInvariants() const;

 private:
  // Logs a refusal.
  bool HasRoomFor(absl::string_view group_id, int64_t bytes) const;
  uint32_t NewTag();

  const int32_t max_sessions_;
  CoordinatorMemory& memory_;
  std::map<ShareSessionKey, std::unique_ptr<ShareSession>> sessions_;  // Keys point into values.
  absl::node_hash_map<uint32_t, IntrusiveList<ShareSession>> by_tag_;  // No list is empty.
  uint32_t last_tag_ = 0;
  int64_t partition_count_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_SESSIONS_H_
