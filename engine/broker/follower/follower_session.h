// A follower's side of an incremental fetch session (KIP-227). The session knows the position that
// the leader has of each partition, so a request names only the changes, and costs only as much.
//
// Threads: a plain value, without clock, lock or I/O.
// Invariant: see CheckInvariants.
#ifndef GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_SESSION_H_
#define GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "engine/broker/follower/followed_key.h"
#include "engine/storage/log/offset.h"
#include "proto/fetch.h"

namespace gyre {

struct FetchPosition {
  int32_t leader_epoch = -1;
  int32_t last_fetched_epoch = -1;
  Offset fetch_offset;
  Offset log_start_offset;

  bool operator==(const FetchPosition&) const = default;
};

class FollowerSession {
 public:
  // Requests list partitions by rising `turn`. A leader fills its answer in that order, so the
  // partitions that were served last get the highest turn.
  void Want(const FollowedKey& key, const FetchPosition& position, uint64_t turn);
  void Drop(const FollowedKey& key);
  bool empty() const { return wanted_count_ == 0; }
  size_t size() const { return wanted_count_; }
  // None for a partition that is not wanted.
  std::optional<FetchPosition> Wanted(const FollowedKey& key) const;

  // Sets the session's fields and the partitions of the next request. OnAnswer or Restart follows.
  void Fill(proto::FetchRequest& request, int32_t partition_max_bytes);
  // True when a request has left changes to the next request.
  bool has_changes() const { return !changed_.empty(); }
  // False when the answer's entry for the partition concerns a position that is no longer wanted.
  bool IsCurrent(const FollowedKey& key) const;
  // The leader has answered without an error. Id 0: the leader keeps no session.
  void OnAnswer(int32_t session_id);
  // The state of the leader is unknown. The next request is full, and replaces the old session.
  void Restart() { epoch_ = 0; }

  // Ends the process, in every build, if a difference from the leader could go unsent.
  void CheckInvariants() const;

 private:
  struct Entry {
    std::optional<FetchPosition> wanted;
    std::optional<FetchPosition> sent;
    uint64_t turn = 0;
    // The leader tells a high watermark only once, also in an answer that the follower could not
    // use. A dropped partition therefore leaves the leader's session before it returns.
    bool must_forget = false;
    bool is_listed = false;  // in changed_
  };
  using Entries = std::map<FollowedKey, Entry>;

  void List(Entries::iterator entry);

  int32_t id_ = 0;
  int32_t epoch_ = 0;  // of the next request
  Entries entries_;
  std::vector<Entries::iterator> changed_;
  size_t wanted_count_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWER_SESSION_H_
