#include "engine/broker/quorum/observer_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/controller/snapshot_format.h"
#include "engine/broker/metadata/metadata_log.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/record/batch_walker.h"
#include "engine/record/record_batch.h"
#include "engine/storage/log/offset.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kMaxObserverPauseMs = 250;
constexpr int64_t kPauseForDiskMs = 100;
// Before version 18 a new high watermark does not end the wait of a Fetch (KIP-1166).
constexpr int16_t kFetchVersionWithHighWatermark = 18;
constexpr int32_t kWaitForCommitMs = 20;
// Leaves room for all later offsets.
constexpr Offset kMaxSnapshotEndOffset(INT64_MAX / 2);

bool NamesAnotherLeader(ErrorCode error) {
  return error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kFencedLeaderEpoch ||
         error == ErrorCode::kUnknownLeaderEpoch;
}

}  // namespace

ObserverState::ObserverState(const BrokerConfig& config, const Uuid& directory_id, FetchedLog log,
                             std::string own_last_batch)
    : config_(config),
      directory_id_(directory_id),
      log_(std::move(log)),
      own_last_batch_(std::move(own_last_batch)),
      finder_(config.cluster.quorum, log_.end().epoch) {
  if (own_last_batch_.empty()) batch_to_compare_ = log_.LastBatchWithin(log_.end());
}

// --- Requests.

ObserverState::Request ObserverState::next_request() const {
  if (download_.has_value()) return Request::kFetchSnapshot;
  return finder_.needs_addresses() ? Request::kDescribeCluster : Request::kFetch;
}

proto::FetchRequest ObserverState::MakeFetch(int16_t version) const {
  const bool polls = version < kFetchVersionWithHighWatermark && log_.uncommitted_bytes() > 0;
  // A copy that is complete would otherwise learn so only at the end of the wait.
  const bool is_in_doubt = !has_caught_up_ || !finder_.leader_address().has_value();
  proto::FetchRequest request;
  request.cluster_id = config_.cluster_id;
  request.replica_id = request.replica_state.replica_id = replica_id_;
  request.max_wait_ms = polls || is_in_doubt ? kWaitForCommitMs : kFetchWaitMs;
  request.max_bytes = kFetchBytes;
  proto::FetchRequest::Topic& topic = request.topics.emplace_back();
  topic.topic_id = kMetadataTopicId;
  proto::FetchRequest::Partition& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = finder_.epoch();
  partition.fetch_offset = own_last_batch_.empty() ? log_.end().end_offset.value()
                                                   : RecordBatchView(own_last_batch_).base_offset();
  partition.last_fetched_epoch = log_.end().epoch;
  partition.replica_directory_id = directory_id_;
  partition.high_watermark = log_.high_watermark().value();
  if (batch_to_compare_.has_value()) {
    // A leader warns of a replica whose offset falls.
    request.replica_id = request.replica_state.replica_id = -1;
    request.max_wait_ms = kWaitForCommitMs;
    partition.fetch_offset = batch_to_compare_->base_offset.value();
    partition.last_fetched_epoch = batch_to_compare_->border.epoch;
  }
  return request;
}

proto::FetchSnapshotRequest ObserverState::MakeFetchSnapshot() const {
  proto::FetchSnapshotRequest request;
  request.cluster_id = config_.cluster_id;
  request.replica_id = replica_id_;
  request.max_bytes = kFetchBytes;
  proto::FetchSnapshotRequest::Topic& topic = request.topics.emplace_back();
  topic.name = kMetadataTopicName;
  proto::FetchSnapshotRequest::Partition& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = finder_.epoch();
  partition.replica_directory_id = directory_id_;
  if (download_.has_value()) {
    partition.snapshot_id.end_offset = download_->id.end_offset.value();
    partition.snapshot_id.epoch = download_->id.epoch;
    partition.position = std::ssize(download_->bytes);
  }
  return request;
}

// --- The log.

ObserverState::Outcome ObserverState::OnFetched(const proto::FetchResponse& response, bool has_room,
                                                int64_t now_ms) {
  if (response.error_code != ErrorCode::kNone) return Refused(response.error_code, now_ms);
  other_cluster_count_ = 0;
  if (response.responses.size() != 1 || response.responses[0].topic_id != kMetadataTopicId ||
      response.responses[0].partitions.size() != 1) {
    return Nonsense("the answer is not about the metadata log", now_ms);
  }
  for (const auto& node : response.node_endpoints)
    finder_.Learn(node.node_id, node.host, node.port);
  const proto::FetchResponse::Partition& answer = response.responses[0].partitions[0];
  if (NamesAnotherLeader(answer.error_code)) return Redirect(answer.current_leader, now_ms);
  if (answer.error_code != ErrorCode::kNone) return Refused(answer.error_code, now_ms);
  if (answer.current_leader.leader_epoch != finder_.epoch()) {
    return Nonsense(absl::StrCat("it serves epoch ", finder_.epoch(), " as the leader of epoch ",
                                 answer.current_leader.leader_epoch),
                    now_ms);
  }
  finder_.OnServed(answer.current_leader.leader_id);
  was_ever_served_ = true;
  leaders_high_watermark_ = std::max(answer.high_watermark, log_.high_watermark().value());
  if (!own_last_batch_.empty()) {
    if (!absl::StartsWith(answer.records.bytes(), own_last_batch_)) return RefuseStrangeHistory();
    own_last_batch_.clear();
    return {.is_served = true};
  }
  if (batch_to_compare_.has_value()) return Compare(*batch_to_compare_, answer, now_ms);
  if (!has_room) return {.pause_ms = kPauseForDiskMs, .is_served = true};
  if (answer.diverging_epoch.epoch >= 0) {
    return TakeDivergence({Offset(answer.diverging_epoch.end_offset), answer.diverging_epoch.epoch},
                          now_ms);
  }
  if (answer.snapshot_id.end_offset >= 0) {
    return BeginDownload({Offset(answer.snapshot_id.end_offset), answer.snapshot_id.epoch}, now_ms);
  }
  return TakeRecords(answer, now_ms);
}

ObserverState::Outcome ObserverState::TakeRecords(const proto::FetchResponse::Partition& answer,
                                                  int64_t now_ms) {
  const Offset high_watermark(answer.high_watermark);
  const Offset committed_before = log_.high_watermark();
  const bool commits = high_watermark >= log_.end().end_offset;
  if (!commits && !answer.records.empty() && log_.uncommitted_bytes() > kMaxUncommittedBytes) {
    return Nonsense(absl::StrCat("more than ", kMaxUncommittedBytes >> 20, " MiB behind offset ",
                                 committed_before.value(), " are not committed"),
                    now_ms);
  }
  if (answer.records.empty() && high_watermark > log_.end().end_offset && ++setback_count_ > 1) {
    // The first such answer may have waited while the leader appended and committed.
    return Nonsense(
        absl::StrCat("it has committed offset ", answer.high_watermark - 1,
                     ", but sends nothing from offset ", log_.end().end_offset.value(), " on"),
        now_ms);
  }
  const absl::StatusOr<absl::string_view> batches =
      log_.Append(answer.records.bytes(), finder_.epoch());
  if (!batches.ok()) return Nonsense(batches.status().message(), now_ms);
  log_.CommitBelow(high_watermark);

  Outcome outcome{.is_served = true};
  if (!batches->empty()) {
    outcome.edits.push_back({LogEdit::Kind::kAppend, log_.end(), std::string(*batches)});
  }
  if (log_.high_watermark() > committed_before) {
    outcome.edits.push_back({LogEdit::Kind::kCommit, {log_.high_watermark()}});
  }
  const bool is_caught_up = log_.high_watermark() >= high_watermark;
  if (is_caught_up && high_watermark > Offset(0) && !std::exchange(has_caught_up_, true)) {
    outcome.edits.push_back({LogEdit::Kind::kCaughtUp});
  }
  if (is_caught_up || !outcome.edits.empty()) setback_count_ = 0;
  return outcome;
}

ObserverState::Outcome ObserverState::Compare(FetchedLog::Batch own,
                                              const proto::FetchResponse::Partition& answer,
                                              int64_t now_ms) {
  // The batches that the leader may have, if it lacks `own`.
  LogBorder shared{own.base_offset, own.border.epoch};
  if (answer.diverging_epoch.epoch >= 0) {
    shared = {std::min(shared.end_offset, Offset(answer.diverging_epoch.end_offset)),
              answer.diverging_epoch.epoch};
  } else if (answer.snapshot_id.end_offset >= 0) {
    shared = {};
  } else if (!answer.records.empty()) {
    BatchWalker leaders(answer.records.bytes());
    if (!leaders.Next() || !leaders.HasValidCrc() ||
        Offset(leaders.header().base_offset()) > own.base_offset ||
        Offset(leaders.header().next_offset()) <= own.base_offset) {
      return Nonsense(absl::StrCat("it sends no intact batch for offset ", own.base_offset.value()),
                      now_ms);
    }
    const RecordBatchView batch = leaders.header();
    if (batch.crc() == own.crc && batch.leader_epoch() == own.border.epoch) {
      shared = {};
    } else if (batch.leader_epoch() == own.border.epoch ||
               (batch.leader_epoch() < own.border.epoch && own.base_offset > Offset(0))) {
      // In one history, only a later leader replaces a batch. At offset 0 a leader reports no
      // divergence, so its batch may be older there.
      return RefuseControllers(absl::StrCat("has another history than this broker at offset ",
                                            own.base_offset.value(),
                                            ", as if the controllers were formatted anew"));
    }
  }
  batch_to_compare_ = log_.LastBatchWithin(shared);
  return {};  // Not progress: comparisons may succeed while every real fetch fails.
}

ObserverState::Outcome ObserverState::RefuseStrangeHistory() {
  Outcome outcome = Fault(
      QuorumFault::kOtherCluster,
      "lacks the metadata that this data directory has from its time as a single node; seed the "
      "controllers with that metadata (engine/docs/moving-a-cluster.md), give the broker empty "
      "--log_dirs, or start without the controller flags");
  outcome.is_fatal = true;
  return outcome;
}

ObserverState::Outcome ObserverState::TakeDivergence(LogBorder leaders, int64_t now_ms) {
  if (leaders.end_offset < Offset(0))
    return Nonsense("its log diverges at a negative offset", now_ms);
  const absl::Status truncated = log_.TruncateToMatch(leaders);
  if (truncated.ok()) return {.edits = {{LogEdit::Kind::kTruncate, log_.end()}}, .is_served = true};
  if (!absl::IsDataLoss(truncated)) return Nonsense(truncated.message(), now_ms);
  return RefuseControllers(absl::StrCat("has lost metadata: ", truncated.message()));
}

ObserverState::Outcome ObserverState::RefuseControllers(absl::string_view what) {
  Outcome outcome = Fault(
      QuorumFault::kBadAnswer,
      absl::StrCat(what, "; restore the controllers' data, or accept their state by moving ",
                   MetadataLogPartition().ToString(), " out of this broker's data directory"));
  outcome.is_fatal = true;
  return outcome;
}

// --- Snapshots.

ObserverState::Outcome ObserverState::BeginDownload(LogBorder id, int64_t now_ms) {
  if (id.end_offset < std::max(log_.high_watermark(), Offset(1)) || id == log_.end() ||
      id.end_offset > kMaxSnapshotEndOffset || id.epoch < 0 || id.epoch > finder_.epoch()) {
    return Nonsense(
        absl::StrCat("it offers a snapshot up to offset ", id.end_offset.value(), " of epoch ",
                     id.epoch, " to a copy that ends at offset ", log_.end().end_offset.value()),
        now_ms);
  }
  download_ = Download{.id = id};
  // The offer is no progress, so that a download that fails each time is reported and slowed down.
  return {};
}

ObserverState::Outcome ObserverState::OnSnapshotFetched(
    const proto::FetchSnapshotResponse& response, int64_t now_ms) {
  std::optional<Download> download = std::exchange(download_, std::nullopt);
  if (!download.has_value()) return {};
  ErrorCode error = response.error_code;
  if (error == ErrorCode::kNone) {
    if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) {
      return Nonsense("the answer is not about the snapshot", now_ms);
    }
    error = response.topics[0].partitions[0].error_code;
  }
  if (error == ErrorCode::kNone) {
    return TakeChunk(*std::move(download), response.topics[0].partitions[0], now_ms);
  }
  // Kafka 4.4 answers UNKNOWN_SERVER_ERROR for a snapshot that is gone and for a new leader alike.
  // The next Fetch tells which.
  return Fault(QuorumFault::kBadAnswer,
               absl::StrCat("has ended the download of its snapshot with ", ErrorCodeName(error),
                            "; the download begins again. If it never ends, raise the controllers' "
                            "metadata.max.retention.bytes"));
}

ObserverState::Outcome ObserverState::TakeChunk(
    Download download, const proto::FetchSnapshotResponse::Partition& chunk, int64_t now_ms) {
  const int64_t position = std::ssize(download.bytes);
  const absl::string_view bytes = chunk.unaligned_records.bytes();
  if (chunk.size > kMaxSnapshotBytes) {
    return Nonsense(absl::StrCat("its snapshot has ", chunk.size,
                                 " bytes, and this broker accepts ", kMaxSnapshotBytes),
                    now_ms);
  }
  if (download.size_bytes < 0) download.size_bytes = chunk.size;
  if (LogBorder{Offset(chunk.snapshot_id.end_offset), chunk.snapshot_id.epoch} != download.id ||
      chunk.size != download.size_bytes || chunk.position != position || bytes.empty() ||
      position + std::ssize(bytes) > chunk.size) {
    return Nonsense(absl::StrCat(bytes.size(), " bytes at position ", chunk.position, " of ",
                                 chunk.size, " do not continue its snapshot at position ", position,
                                 " of ", download.size_bytes),
                    now_ms);
  }
  download.bytes.append(bytes.data(), bytes.size());
  if (std::ssize(download.bytes) < download.size_bytes) {
    download_ = std::move(download);
    return {};
  }
  const absl::Status whole = CheckMetadataSnapshot(download.bytes);
  if (!whole.ok()) return Nonsense(absl::StrCat("in its snapshot, ", whole.message()), now_ms);
  log_ = FetchedLog(download.id);
  setback_count_ = 0;
  Outcome outcome{.is_served = true};
  outcome.edits.push_back({LogEdit::Kind::kSnapshot, download.id, std::move(download.bytes)});
  return outcome;
}

// --- The search for the leader, and faults.

ObserverState::Outcome ObserverState::OnDescribed(const proto::DescribeClusterResponse& response,
                                                  int64_t now_ms) {
  if (response.error_code == ErrorCode::kNone && response.cluster_id == config_.cluster_id) {
    for (const auto& node : response.brokers) finder_.Learn(node.broker_id, node.host, node.port);
  }
  finder_.OnDescribed(now_ms);
  return {};
}

ObserverState::Outcome ObserverState::Redirect(const proto::FetchResponse::CurrentLeader& leader,
                                               int64_t now_ms) {
  // An election takes a few rounds of requests, which are no fault.
  constexpr int32_t kPatientRequestCount = 12;
  if (!own_last_batch_.empty() && leader.leader_id >= 0 && leader.leader_epoch < log_.end().epoch) {
    return RefuseStrangeHistory();
  }
  Outcome outcome;
  if (setback_count_ < kPatientRequestCount) {
    outcome.pause_ms = NextPauseMs();
  } else if (leader.leader_epoch < log_.end().epoch) {
    outcome =
        Fault(QuorumFault::kNoLeader,
              absl::StrCat("is at epoch ", leader.leader_epoch, ", below epoch ", log_.end().epoch,
                           " of this broker's metadata; if the controllers "
                           "were formatted anew, restore their data"));
  } else {
    outcome = Fault(QuorumFault::kNoLeader,
                    "knows no active controller that this broker reaches; a majority of the "
                    "controllers must be running and connected");
  }
  const bool is_news = finder_.OnRedirected(leader.leader_id, leader.leader_epoch, now_ms);
  if (is_news && leader.leader_id >= 0 && !outcome.fault.has_value()) outcome.pause_ms = 0;
  return outcome;
}

ObserverState::Outcome ObserverState::Refused(ErrorCode error, int64_t now_ms) {
  Outcome outcome;
  if (error == ErrorCode::kInconsistentClusterId) {
    outcome = Fault(
        QuorumFault::kOtherCluster,
        absl::StrCat(
            "belongs to another cluster than this broker's data, whose id is ", config_.cluster_id,
            "; correct the controllers' addresses, or give the broker empty --log_dirs. "
            "engine/docs/moving-a-cluster.md says how a single node's data gets into a cluster"));
    // A broker that runs outlasts a stranger at one of its controllers' addresses.
    outcome.is_fatal = !was_ever_served_ && ++other_cluster_count_ >= finder_.candidate_count();
  } else if (error == ErrorCode::kClusterAuthorizationFailed) {
    outcome = Fault(QuorumFault::kUnauthorized,
                    "denies this broker the metadata log; give the broker's principal "
                    "ClusterAction on the cluster, or add it to the controllers' super.users");
  } else if (error == ErrorCode::kUnknownTopicId) {
    outcome = Fault(QuorumFault::kBadAnswer,
                    "has no metadata log; give the address of a controller's listener, not of a "
                    "broker's");
  } else {
    return Nonsense(absl::StrCat("it refuses a valid Fetch with ", ErrorCodeName(error)), now_ms);
  }
  finder_.OnFailed(/*has_timed_out=*/false, now_ms);
  return outcome;
}

ObserverState::Outcome ObserverState::OnCallFailed(const absl::Status& error, int64_t now_ms) {
  if (absl::IsDataLoss(error)) return Nonsense(error.message(), now_ms);
  download_.reset();
  other_cluster_count_ = 0;
  if (own_last_batch_.empty()) batch_to_compare_ = log_.LastBatchWithin(log_.end());
  Outcome outcome =
      absl::IsUnimplemented(error)
          ? Fault(QuorumFault::kUnsupportedVersion,
                  absl::StrCat("is too old, or is no controller (", error.message(),
                               "); run controllers of Kafka 3.3 or later"))
          : Fault(QuorumFault::kUnreachable,
                  absl::StrCat("does not answer (", error.message(),
                               "); check that the controllers run, and that this broker's settings "
                               "name their listener"));
  finder_.OnFailed(absl::IsDeadlineExceeded(error), now_ms);
  return outcome;
}

ObserverState::Outcome ObserverState::Nonsense(absl::string_view what, int64_t now_ms) {
  download_.reset();
  Outcome outcome =
      Fault(QuorumFault::kBadAnswer,
            absl::StrCat("has sent an answer that is ignored: ", what,
                         "; if this goes on, read that controller's log and restart it"));
  finder_.OnFailed(/*has_timed_out=*/false, now_ms);
  return outcome;
}

ObserverState::Outcome ObserverState::Fault(QuorumFault fault, absl::string_view what) {
  return {.pause_ms = NextPauseMs(),
          .fault = fault,
          .message = absl::StrCat("the controller at ", finder_.target().ToString(), " ", what)};
}

int64_t ObserverState::NextPauseMs() {
  constexpr int32_t kMaxSetbackCount = 1000;
  setback_count_ = std::min(setback_count_ + 1, kMaxSetbackCount);
  const int64_t backoff_ms = std::max(config_.cluster.quorum.retry_backoff_ms, 1);
  return std::min(backoff_ms * setback_count_, std::max(backoff_ms, kMaxObserverPauseMs));
}

void ObserverState::CheckInvariants() const {
  log_.CheckInvariants();
  finder_.CheckInvariants();
  CHECK_LE(log_.end().epoch, finder_.epoch());
  if (!download_.has_value()) return;
  CHECK_GE(download_->id.end_offset, log_.high_watermark());
  CHECK_LE(download_->size_bytes, kMaxSnapshotBytes);
  CHECK(download_->bytes.empty() || std::ssize(download_->bytes) < download_->size_bytes);
}

}  // namespace gyre
