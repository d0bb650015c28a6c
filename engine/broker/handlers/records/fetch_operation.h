// One Fetch request. The operation reads at once, and answers if it has enough bytes or an urgent
// error. Otherwise it waits in purgatory until the partitions together hold min_bytes or
// max_wait_ms have passed, and reads again. The connection's next request may end the wait too.
//
// Consumers see whole batches below the high watermark only, and readers of committed records only
// those below the last stable offset. Followers read to the log end, ahead of the leader's own
// sync; fetch_operation_follower.cc has their part.
//
// Threads: handoff between handlers and the connection's processor. The processor reads only what
// needs no disk, and leaves every other read to a handler.
// Owns: decoded values and the session, until the answer; the request's bytes are released at once.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FETCH_OPERATION_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FETCH_OPERATION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/prefetch_list.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/fetch_sessions/fetch_session.h"
#include "engine/broker/handlers/records/follower_fetch.h"
#include "engine/broker/handlers/records/leader_hints.h"
#include "engine/broker/handlers/records/outgoing_records.h"
#include "engine/broker/leader/nearest_replica.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/partition_watch.h"
#include "engine/purgatory/delayed_operation.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/log/offset.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/preload.h"
#include "proto/fetch.h"

namespace gyre {

class FetchOperation final : public DelayedOperation {
 public:
  static constexpr int16_t kFirstVersionWithTopicIds = 13;
  static constexpr int16_t kFirstVersionWithReplicaState = 15;

  // `request` names the partitions to read, and has a name for each known topic id. `session` is
  // null, or borrowed from the broker's cache; the session adds partitions that change later.
  FetchOperation(const BrokerServices& services, RequestContext context,
                 const proto::FetchRequest& request, std::unique_ptr<FetchSession> session,
                 const std::optional<FollowerFetch>& follower);

  // Negative for a consumer.
  static int32_t ReplicaIdOf(const proto::FetchRequest& request, int16_t version) {
    return version < kFirstVersionWithReplicaState ? request.replica_id
                                                   : request.replica_state.replica_id;
  }

  // Leads to the answer, now or later. Call once.
  void Start();

 private:
  struct PartitionState : OutgoingRecords {
    // From the request.
    int32_t index = 0;
    int32_t current_leader_epoch = -1;
    int32_t last_fetched_epoch = -1;
    int64_t fetch_offset = 0;
    int64_t max_bytes = 0;
    PartitionRef partition;                                       // null: not here
    ErrorCode why_missing = ErrorCode::kUnknownTopicOrPartition;  // without partition
    PartitionWatch* watch = nullptr;                              // null without a session
    // Of a follower.
    int64_t follower_log_start = -1;
    FetchSession::Sent known;                      // to the follower
    bool is_reported = false;                      // The partition has heard of fetch_offset.
    bool may_rest = false;                         // The follower is in sync and has every record.
    PreloadResult preload = PreloadResult::kNone;  // for one pass
    // Results of the latest read.
    ErrorCode error = ErrorCode::kNone;
    Offset high_watermark{-1};
    Offset last_stable_offset{-1};
    Offset visible_end{-1};  // of the records that the read was allowed to return
    int64_t log_start_offset = -1;
    int32_t preferred_replica = NearestReplica::kNone;
    EpochEndOffset diverging;
    bool has_diverged = false;
    int64_t next_offset = -1;                 // after the slice; see ReadEnd
    std::vector<AbortedTransaction> aborted;  // that reach into the slice; for read_committed
    // The bytes that the slice counts towards min_bytes.
    int64_t ready_bytes = 0;
    // The result is worth an answer however few bytes there are.
    bool must_tell = false;
    // A consumer's read reached the end, so only a change of the partition can add to the result.
    bool has_reached_end = false;
    bool is_kept = false;  // The latest pass did not read the partition again.

    // A partition that the client may not read counts as unknown.
    bool is_unknown() const {
      return !partition && (why_missing == ErrorCode::kUnknownTopicOrPartition ||
                            why_missing == ErrorCode::kUnknownTopicId ||
                            why_missing == ErrorCode::kTopicAuthorizationFailed);
    }
  };
  struct TopicState {
    std::string name;
    Uuid id;
    std::vector<PartitionState> partitions;
  };

  ~FetchOperation() override = default;
  bool TryComplete() override;
  void OnComplete() override;
  void OnDrop() override { context_.Close("the broker stops"); }

  // `were_resting`: the session adds the partitions during the wait.
  void AddPartitions(const std::vector<proto::FetchRequest::Topic>& topics, bool were_resting);
  // Asked at every request for every topic that is read, so a lost right ends the reading.
  bool MayRead(const TopicState& topic) const;
  // Sets each state's `partition`, or else its `why_missing`.
  void FindPartitions(TopicState& topic);
  // Sets needs_read_ to whether the thread must not block, and leaves the read to a handler.
  void ReadAll();
  // Reading an idle partition touches little, and only a session tells which partitions are idle.
  static bool IsWorthPrefetching(const PartitionState& state);
  PrefetchList LogsToPrefetch() const;
  void ReadEach();
  Offset VisibleEndOf(const Partition& partition) const;
  // False where a throttle or a nearer replica may keep the records back.
  bool WillReadOldRecords(const PartitionState& state, int64_t now_ms) const;
  // Preloads old records before the first read, or sets needs_read_ if that takes a handler.
  // Returns the bytes that came from the disk.
  int64_t MaybePreload();
  // Whether another read could add nothing to the latest result.
  bool IsUpToDate(const PartitionState& state, int64_t max_bytes) const;
  // Compaction and a move between directories replace a slice's file, and fire no watch.
  void RereadKeptSlices();
  void Read(PartitionState& state, int64_t max_bytes, bool min_one_batch);
  void ReadForConsumer(PartitionState& state, int64_t max_bytes, bool min_one_batch);
  void ReadForFollower(const FollowerFetch& follower, PartitionState& state, int64_t max_bytes,
                       bool min_one_batch);
  // Checks the follower's claim, and reports it at the first read. Returns whether the follower is
  // in sync; none when `state` has an error or a divergence instead.
  static std::optional<bool> AdmitFollower(const FollowerFetch& follower, PartitionState& state,
                                           int32_t leader_epoch);
  // Whether this broker's role lets it serve the partition.
  ErrorCode CheckRole(const PartitionState& state) const;
  // False: the reader's log has other records than this log, and `state` tells the reader so.
  static bool CheckLastFetchedEpoch(PartitionState& state);
  static void LoadOffsets(PartitionState& state);
  // Takes the result of a read up to `state.visible_end`.
  void TakeRead(PartitionState& state, std::optional<ReadResult> read, int64_t max_bytes);
  // An urgent error is answered at once.
  bool HasUrgentError(const PartitionState& state) const;
  // PartitionLog::TryRead below the last stable offset, which also fills `state.aborted`.
  static std::optional<ReadResult> TryReadCommitted(PartitionState& state, int64_t max_bytes,
                                                    bool min_one_batch);
  // False: the memory limit has no room for the wait, or for the partitions that have woken in it.
  bool TryWait();
  std::vector<WatchKey> KeysOfPartitions() const;
  bool HasNewData() const;
  // HasNewData for a fetch with a session. Adds the resting partitions that have changed.
  bool TakeSessionChanges();
  bool MustAnswer() const;
  bool is_content_with_one_batch() const { return min_bytes_ <= 1; }
  bool has_implicit_session() const { return session_ != nullptr && session_->is_implicit(); }
  void MaybeDelayNextFetch();
  void Answer();
  // The records that the response has not copied, in the order of its partitions.
  std::vector<NetworkSend::Part> TakeRecords();
  void Describe(const PartitionState& state, proto::FetchResponse::Partition& partition) const;
  void MaybeTellLeader(const TopicState& topic, const PartitionState& state, LeaderHints& hints,
                       proto::FetchResponse::Partition& partition,
                       proto::FetchResponse& response) const;
  void CountAnswer(const PartitionState& state) const;

  const BrokerServices& services_;
  RequestContext context_;
  std::unique_ptr<FetchSession> session_;
  const int32_t replica_id_;
  const std::optional<FollowerFetch> follower_;
  const bool has_rack_;
  NearestReplica nearest_;
  const bool read_committed_;
  const int64_t max_wait_ms_;
  const int64_t max_bytes_;
  const int64_t min_bytes_;
  std::vector<TopicState> topics_;
  size_t partition_count_ = 0;
  size_t found_count_ = 0;  // of the partitions, those that are here
  // A partition that vanishes during the wait is urgent, also one that was resting.
  bool has_lost_partition_ = false;
  std::optional<size_t> waiting_item_count_;  // for which the memory limit has given room
  bool needs_read_ = true;                    // The results of the latest read are incomplete.
  bool is_preload_due_ = true;
  // Sums of the latest read.
  int64_t read_bytes_ = 0;
  int64_t ready_bytes_ = 0;
  int64_t throttle_left_bytes_ = -1;  // -1: the throttle was not asked yet
  // True after an urgent error, or when a partition must tell.
  bool must_tell_ = false;
  bool is_at_tail_ = false;  // The slices reach the end of every partition.
  // No read failed or searched, and few partitions lag (decision 0095).
  bool suits_processor_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FETCH_OPERATION_H_
