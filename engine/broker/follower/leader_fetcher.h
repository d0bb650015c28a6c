// Fetches the partitions of one leader over one link. A round is a fetch, the appends of its
// answer, and one wait for the disk; the next fetch then acknowledges all those records. A
// partition that cannot take part in a round leaves the session, so the other partitions go on.
//
// Threads: the NodeThread's; the constructor and the two counts any.
// Owns: the link and the replicas.  Borrows: the thread and the context.
// Invariant: at most one call is under way. Exactly the replicas that fetch or sync are wanted in
// the session.
#ifndef GYRE_ENGINE_BROKER_FOLLOWER_LEADER_FETCHER_H_
#define GYRE_ENGINE_BROKER_FOLLOWER_LEADER_FETCHER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/broker/follower/fetcher_context.h"
#include "engine/broker/follower/followed_key.h"
#include "engine/broker/follower/followed_replica.h"
#include "engine/broker/follower/follower_duty.h"
#include "engine/broker/follower/follower_session.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/storage/directory/topic_partition.h"
#include "proto/fetch.h"
#include "proto/list_offsets.h"

namespace gyre {

class LeaderFetcher {
 public:
  LeaderFetcher(int32_t leader_id, NodeThread& thread, FetcherContext& context);

  void Reassign(absl::Span<const FollowedKey> dropped,
                absl::Span<const std::shared_ptr<FollowerDuty>> added);

  int64_t request_count() const { return request_count_.load(std::memory_order_relaxed); }
  int64_t fetched_bytes() const { return fetched_bytes_.load(std::memory_order_relaxed); }

  // Ends the process if the schedule and the replicas disagree, or if no further step would come.
  void CheckInvariants() const;

 private:
  using Next = FollowedReplica::Next;
  struct Followed {
    Followed(std::shared_ptr<FollowerDuty> duty, FetcherContext& context, DiskWait& disk_wait)
        : replica(std::move(duty), context, disk_wait) {}

    FollowedReplica replica;
    Next next = Next::kFetch;
    int64_t paused_until_ms = 0;
    uint64_t served_in_call = 0;
  };
  // The partitions of a ListOffsets.
  using Asked = std::map<TopicPartition, FollowedKey>;

  // Does the work that is due, and makes the next call. May run at any time.
  void Step();
  void StepAt(int64_t time_ms, int64_t now_ms);
  void Schedule(Followed& followed, Next next);
  void Unschedule(const Followed& followed);
  bool has_logs_to_change() const { return !truncating_.empty() || !raising_start_.empty(); }
  void ChangeSomeLogs();
  void FinishRound(int64_t now_ms);
  bool IsScheduled(const FollowedKey& key, const Followed& followed) const;

  void Fetch();
  std::string EncodeFetch(int16_t version);
  int32_t MaxWaitMs();
  void OnFetchAnswer(const proto::FetchResponse& response);
  // Null if the answer for `key` is outdated or unasked.
  Followed* FindFetching(const FollowedKey& key);
  void PrepareLogs(const proto::FetchResponse& response);
  // Returns whether the answer had news.
  bool TakePartitions(const proto::FetchResponse& response, int64_t now_ms);
  void AskOffsets();
  void OnOffsets(const proto::ListOffsetsResponse& response);

  NodeLink& BeginCall();
  void OnCallAnswered();
  void OnCallFailed(const absl::Status& status);
  void InterruptLongPoll();
  void CloseLink();

  const int32_t leader_id_;
  NodeThread& thread_;
  FetcherContext& context_;
  DiskWait disk_wait_;  // outlives the replicas
  std::map<FollowedKey, Followed> followed_;
  FollowerSession session_;

  // The replicas by their next step. `syncing_` may name replicas that have left.
  std::vector<FollowedKey> syncing_;
  std::set<std::pair<int64_t, FollowedKey>> paused_;
  std::set<FollowedKey> truncating_;
  std::set<FollowedKey> asking_;
  std::set<FollowedKey> raising_start_;  // The replicas in the ISR also fetch.
  FollowedKey last_changed_;
  Asked asked_;

  std::shared_ptr<NodeLink> link_;  // null while no call needs it
  uint64_t call_number_ = 0;
  bool has_call_ = false;
  bool is_long_poll_ = false;
  bool was_interrupted_ = false;
  int64_t poll_ends_at_ms_ = 0;
  int32_t needless_answer_count_ = 0;  // in a row
  int64_t round_ends_at_ms_ = 0;
  int64_t failing_since_ms_ = -1;
  int64_t next_call_at_ms_ = 0;
  int64_t next_step_at_ms_ = INT64_MAX;

  // Relaxed: only the metrics read them.
  std::atomic<int64_t> request_count_{0};
  std::atomic<int64_t> fetched_bytes_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FOLLOWER_LEADER_FETCHER_H_
