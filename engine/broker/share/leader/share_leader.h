// The part of share groups that lies with the leaders of partitions (decision 0068): the broker's
// share sessions, and the share-partitions that their fetches have loaded. A group's
// share-partitions are unloaded when its last session here ends, so a group whose offsets were
// altered meanwhile starts from the stored state.
//
// Threads: any; no call blocks. The lock covers the two tables and no work on records.
// Owns: the sessions; the share-partitions, shared with the requests that use them.
// Borrows: the objects in the options.
// Invariant: a group has an entry exactly while it has a session or a share-partition.
#ifndef GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_LEADER_H_
#define GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_LEADER_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/clock.h"
#include "engine/base/ref_ptr.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/share/channel/share_state_channel.h"
#include "engine/broker/share/dead_letters/dead_letter_sender.h"
#include "engine/broker/share/leader/loaded_share_partition.h"
#include "engine/broker/share/leader/share_leader_counts.h"
#include "engine/broker/share/leader/share_sessions.h"
#include "engine/broker/share/leader/share_watches.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "engine/timer/timer.h"

namespace gyre {

struct ShareLeaderOptions {
  const GroupConfig& config;
  ShareStateChannel& channel;
  DeadLetterSender& dead_letters;
  const Clock& clock;
  Timer& timer;
  ContinuationLane& lane;
  CoordinatorMemory& memory;  // of the groups
  int32_t node_id = 0;
};

inline constexpr ShareError kShareGroupsAreOff = {ErrorCode::kUnsupportedVersion,
                                                  "Share groups are off in this cluster; raise the "
                                                  "feature share.version with kafka-features.sh."};

class ShareLeader final : public MetricCollector, private Continuation {
 public:
  using PartitionPtr = RefPtr<LoadedSharePartition>;

  // One request's view of its session.
  struct Visit {
    ShareError error = {};  // of the whole request
    int32_t lock_duration_ms = 0;
    // Only for a fetch, which has borrowed the watches. A closing fetch watches no partition.
    std::shared_ptr<ShareWatches> watches = nullptr;
    std::vector<TopicIdPartition> must_answer;  // ascending
  };

  explicit ShareLeader(const ShareLeaderOptions& options);

  ContinuationLane& lane() const { return context_.lane; }
  // Whether share.version allows share groups.
  bool is_enabled() const { return is_enabled_.load(std::memory_order_relaxed); }
  // Follows share.version and the groups' configs. One call at a time.
  void OnMetadataPublished(std::shared_ptr<const MetadataImage> image) ABSL_LOCKS_EXCLUDED(mutex_);
  // Drops all sessions and share-partitions. Must precede the destructor, the channel's end, and
  // the lane's DropAll.
  void DropAll() ABSL_LOCKS_EXCLUDED(mutex_);

  // --- Sessions. After the closing epoch, the caller acknowledges and then calls CloseSession.

  // `close_tag` is Session::close_tag of the request's connection.
  Visit BeginFetch(const ShareSessionKey& key, int32_t epoch,
                   absl::Span<const TopicIdPartition> named,
                   absl::Span<const TopicIdPartition> forgotten, uint32_t& close_tag)
      ABSL_LOCKS_EXCLUDED(mutex_);
  Visit BeginAcknowledge(const ShareSessionKey& key, int32_t epoch) ABSL_LOCKS_EXCLUDED(mutex_);
  // A request on another connection may close the session while a fetch waits.
  bool HasSession(const ShareSessionKey& key) ABSL_LOCKS_EXCLUDED(mutex_);
  // The session's next answer must list these partitions, to say that their errors are over.
  void NoteErrors(const ShareSessionKey& key, absl::Span<const TopicIdPartition> partitions)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Releases the records that the member holds in the session's partitions.
  void CloseSession(const ShareSessionKey& key) ABSL_LOCKS_EXCLUDED(mutex_);
  // Has a handler close the sessions that the connection has opened.
  void EnqueueConnectionEnd(uint32_t close_tag) ABSL_LOCKS_EXCLUDED(ended_mutex_);

  // --- Share-partitions.

  // Null unless the share-partition is loaded or loading.
  PartitionPtr Find(absl::string_view group_id, const TopicIdPartition& id)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Sets `found`, whose load may still be under way, or returns an error.
  ShareError FindOrLoad(absl::string_view group_id, const PartitionRef& partition,
                        PartitionPtr& found) ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) override ABSL_LOCKS_EXCLUDED(mutex_);
  // Each Partition checks the share-partitions that listen to it.
  void CheckInvariants() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Group {
    LoadedSharePartition::GroupValues values;
    std::map<TopicIdPartition, PartitionPtr> partitions;
  };
  using Groups = std::map<std::string, Group, std::less<>>;

  // Adds the group's entry if there is none.
  Group& GroupOf(absl::string_view group_id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  LoadedSharePartition::GroupValues ValuesOf(absl::string_view group_id) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // False if `find` returns null.
  bool TryCloseSession(absl::FunctionRef<ShareSession*(ShareSessions&)> find)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void CloseEndedConnections() ABSL_LOCKS_EXCLUDED(mutex_, ended_mutex_);
  void OnUnloaded(const LoadedSharePartition& partition) ABSL_LOCKS_EXCLUDED(mutex_);

  const GroupConfig& config_;
  const int32_t node_id_;
  ShareLeaderCounts counts_;
  const SharePartitionContext context_;
  std::atomic<bool> is_enabled_{false};  // stored under mutex_

  mutable Mutex mutex_;
  std::shared_ptr<const MetadataImage> image_ ABSL_GUARDED_BY(mutex_);
  ShareSessions sessions_ ABSL_GUARDED_BY(mutex_);
  Groups groups_ ABSL_GUARDED_BY(mutex_);

  // Processors take only this lock. The leader is in the lane while the list is not empty.
  Mutex ended_mutex_;
  std::vector<uint32_t> ended_tags_ ABSL_GUARDED_BY(ended_mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_LEADER_H_
