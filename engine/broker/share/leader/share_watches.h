// A share session's places in the queues of its share-partitions. The places outlast a fetch, so
// the next fetch visits only the partitions that may have news (decision 0068).
//
// A watch is in one of four states: it is due for a visit; the fetch has taken it; it rests in its
// share-partition's queue, until a wake-up makes it due; or it is in the backlog, because a fetch
// has left records there. The backlog gets no wake-ups, so a fetch must empty it before a wait.
//
// Threads: the fetch that has borrowed the watches; TryBorrow, first_served and wake-ups any.
// Lock order: ShareLeader's lock, the share-partition's lock, mutex_.
// Owns: references to share-partitions. Between fetches none of them is unloaded, so an idle
// session keeps no deleted log alive.
#ifndef GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_WATCHES_H_
#define GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_WATCHES_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "engine/base/ref_ptr.h"
#include "engine/base/uuid.h"
#include "engine/broker/share/leader/loaded_share_partition.h"
#include "engine/broker/share/leader/share_sessions.h"
#include "engine/concurrent/mutex.h"
#include "engine/purgatory/delayed_operation.h"

namespace gyre {

class ShareWatches {
 public:
  class Watch final : public LoadedSharePartition::Waiter {
   public:
    const TopicIdPartition& id() const { return id_; }
    // The records below this offset get no further preload. For the fetch that has taken the watch.
    int64_t next_preload_offset() const { return next_preload_offset_; }
    void set_next_preload_offset(int64_t offset) { next_preload_offset_ = offset; }

   private:
    friend class ShareWatches;

    bool Wake() override { return owner_->Wake(*this); }

    ShareWatches* owner_ = nullptr;
    TopicIdPartition id_;
    int64_t next_preload_offset_ = 0;
    RefPtr<LoadedSharePartition> resting_at_;  // under the owner's lock
  };
  struct Due {
    Watch* watch = nullptr;
    RefPtr<LoadedSharePartition> woken_by = nullptr;  // null unless the wake-up reached this fetch
  };

  // All watches are due, and the caller has borrowed them.
  explicit ShareWatches(const ShareSession& session);
  ~ShareWatches();
  ShareWatches(const ShareWatches&) = delete;
  ShareWatches& operator=(const ShareWatches&) = delete;

  size_t size() const { return watches_.size(); }
  // False while another fetch has the watches.
  bool TryBorrow() ABSL_LOCKS_EXCLUDED(mutex_);
  // The partition that the latest fetch with records served first. The next fetch begins behind it.
  TopicIdPartition first_served() const ABSL_LOCKS_EXCLUDED(mutex_);
  void set_first_served(const TopicIdPartition& id) ABSL_LOCKS_EXCLUDED(mutex_);

  // --- The steps of a fetch, in this order.

  // Makes all watches of the chosen topics due.
  void WakeTopicsIf(absl::FunctionRef<bool(const Uuid& topic_id)> is_chosen)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Wake-ups call RequestCheck from now on. `may_decline`: the fetch wants more than one batch, so
  // the share-partition also wakes the next fetch.
  void Attach(DelayedOperation& fetch, bool may_decline) ABSL_LOCKS_EXCLUDED(mutex_);
  size_t due_count() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Ascending by partition.
  std::vector<Due> TakeDue() ABSL_LOCKS_EXCLUDED(mutex_);
  bool has_backlog() const { return !backlog_.empty(); }
  // The backlog's next watch behind first_served(), wrapping around. Null if there is none, or if
  // `rival` has its turn earlier. `rival` may be null.
  Watch* TryTakeFromBacklog(const Watch* rival) ABSL_LOCKS_EXCLUDED(mutex_);
  // Passes the wake-ups that the fetch has not taken on to other sessions.
  void Detach() ABSL_LOCKS_EXCLUDED(mutex_);
  // Each taken watch gets one of these three calls. Rest makes the watch due after all if the
  // share-partition has news. `polled` of MakeDue may be null.
  void Rest(Watch& watch, const RefPtr<LoadedSharePartition>& polled) ABSL_LOCKS_EXCLUDED(mutex_);
  void MakeDue(Watch& watch, LoadedSharePartition* polled) ABSL_LOCKS_EXCLUDED(mutex_);
  void AddToBacklog(Watch& watch, LoadedSharePartition& polled) ABSL_LOCKS_EXCLUDED(mutex_);
  void GiveBack() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  bool Wake(Watch& watch) ABSL_LOCKS_EXCLUDED(mutex_);
  // Takes a resting watch out of its queue, and makes it due.
  void EndRest(Watch& watch) ABSL_LOCKS_EXCLUDED(mutex_);

  std::vector<Watch> watches_;  // ascending
  absl::btree_set<Watch*> backlog_;

  mutable Mutex mutex_;
  std::vector<Due> due_ ABSL_GUARDED_BY(mutex_);
  DelayedOperation* fetch_ ABSL_GUARDED_BY(mutex_) = nullptr;
  TopicIdPartition first_served_ ABSL_GUARDED_BY(mutex_);
  bool may_decline_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_borrowed_ ABSL_GUARDED_BY(mutex_) = true;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_WATCHES_H_
