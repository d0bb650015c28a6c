// The observer's side of KRaft's replication (KIP-595, KIP-630): makes the next request for the
// metadata log, and turns each answer into edits of the local copy. One request is under way at a
// time. An answer that makes no sense changes nothing, and the next controller is asked.
//
// KRaft tells two logs apart by offsets and epochs alone, and controllers that were formatted anew
// use the same ones again. After a start and after a lost connection, the observer therefore first
// compares the last batch that the copy and the leader should share.
//
// Threads: one at a time. No clock, lock or I/O.
// Borrows: the config.
// Invariant: the edits, carried out in order, give the copy that log() describes.
#ifndef GYRE_ENGINE_BROKER_QUORUM_OBSERVER_STATE_H_
#define GYRE_ENGINE_BROKER_QUORUM_OBSERVER_STATE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/quorum/controller_finder.h"
#include "engine/broker/quorum/fetched_log.h"
#include "engine/broker/quorum/log_edit.h"
#include "proto/describe_cluster.h"
#include "proto/fetch.h"
#include "proto/fetch_snapshot.h"
#include "proto/wire/error_code.h"

namespace gyre {

enum class QuorumFault : uint8_t {
  kUnreachable,
  kNoLeader,
  kOtherCluster,
  kUnauthorized,
  kUnsupportedVersion,
  kBadAnswer,
};

class ObserverState {
 public:
  static constexpr int32_t kFetchBytes = 1 << 20;
  static constexpr int32_t kFetchWaitMs = 500;
  // Bounds on a leader that never commits, and on a snapshot, which is downloaded into memory.
  static constexpr int64_t kMaxUncommittedBytes = 64 << 20;
  static constexpr int64_t kMaxSnapshotBytes = 1 << 30;

  enum class Request : uint8_t { kFetch, kFetchSnapshot, kDescribeCluster };

  struct Outcome {
    std::vector<LogEdit> edits;
    int64_t pause_ms = 0;  // before the next request
    bool is_served = false;
    std::optional<QuorumFault> fault;
    std::string message;    // of the fault, with its remedy
    bool is_fatal = false;  // no request may follow
  };

  // `own_last_batch` is not empty if this node wrote the log as a single node. The log is then the
  // only record of the node's topics, so the leader must show that batch before any edit is made.
  ObserverState(const BrokerConfig& config, const Uuid& directory_id, FetchedLog log,
                std::string own_last_batch = "");

  Request next_request() const;
  // The requests point into the config.
  proto::FetchRequest MakeFetch(int16_t version) const;
  proto::FetchSnapshotRequest MakeFetchSnapshot() const;

  // Without `has_room` the disk is behind, and only the news about the leader is taken.
  Outcome OnFetched(const proto::FetchResponse& response, bool has_room, int64_t now_ms);
  Outcome OnSnapshotFetched(const proto::FetchSnapshotResponse& response, int64_t now_ms);
  Outcome OnDescribed(const proto::DescribeClusterResponse& response, int64_t now_ms);
  // `error` is that of a NodeCall.
  Outcome OnCallFailed(const absl::Status& error, int64_t now_ms);

  // Requests are anonymous until this call, because a leader would count a fetch under a voter's id
  // as that voter's acknowledgement.
  void RevealNodeId() { replica_id_ = config_.node_id; }

  ControllerFinder& finder() { return finder_; }
  const ControllerFinder& finder() const { return finder_; }
  const FetchedLog& log() const { return log_; }
  // -1 until a leader has named one.
  int64_t leaders_high_watermark() const { return leaders_high_watermark_; }

  void CheckInvariants() const;

 private:
  struct Download {
    LogBorder id;
    int64_t size_bytes = -1;  // -1 before the first answer
    std::string bytes;
  };

  Outcome TakeRecords(const proto::FetchResponse::Partition& answer, int64_t now_ms);
  Outcome Compare(FetchedLog::Batch own, const proto::FetchResponse::Partition& answer,
                  int64_t now_ms);
  Outcome RefuseStrangeHistory();
  Outcome RefuseControllers(absl::string_view what);
  Outcome TakeDivergence(LogBorder leaders, int64_t now_ms);
  Outcome BeginDownload(LogBorder id, int64_t now_ms);
  Outcome TakeChunk(Download download, const proto::FetchSnapshotResponse::Partition& chunk,
                    int64_t now_ms);
  Outcome Redirect(const proto::FetchResponse::CurrentLeader& leader, int64_t now_ms);
  Outcome Refused(ErrorCode error, int64_t now_ms);
  Outcome Nonsense(absl::string_view what, int64_t now_ms);
  // `what` continues "the controller at HOST:PORT ".
  Outcome Fault(QuorumFault fault, absl::string_view what);
  int64_t NextPauseMs();

  const BrokerConfig& config_;
  const Uuid directory_id_;
  int32_t replica_id_ = -1;
  FetchedLog log_;
  std::string own_last_batch_;  // until a leader has shown the batch
  std::optional<FetchedLog::Batch> batch_to_compare_;
  ControllerFinder finder_;
  std::optional<Download> download_;
  int64_t leaders_high_watermark_ = -1;
  bool has_caught_up_ = false;
  bool was_ever_served_ = false;
  int32_t setback_count_ = 0;       // requests since the last records or commit
  size_t other_cluster_count_ = 0;  // refusals in a row
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_OBSERVER_STATE_H_
