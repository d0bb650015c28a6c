#include "engine/broker/handlers/records/fetch_operation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/fetch_sessions/fetch_session_cache.h"
#include "engine/broker/handlers/records/cold_read_limit.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/concurrent/blocking.h"
#include "engine/concurrent/notify_batch.h"
#include "engine/fs/file_slice.h"
#include "engine/network/request/network_send.h"

namespace gyre {

namespace {

constexpr int8_t kReadCommitted = 1;
constexpr int16_t kFirstVersionWithStorageError = 6;
constexpr int16_t kFirstVersionWithRack = 11;
constexpr int16_t kFirstVersionWithLeaderHints = 16;
// Reading more would hold up the processor's other connections for too long.
constexpr size_t kMaxInlinePartitionCount = 512;
// With more lagging partitions a preload may be due, and the hand-over is a small part of the cost.
constexpr size_t kMaxInlineLaggingCount = kMinPreloadCount - 1;
// The half of a waiting item's bytes that its PartitionState leaves.
constexpr int64_t kSessionBytesPerItem = 256;
// A delay may lengthen an empty fetch's wait, by a tenth at most.
constexpr int64_t kMinWaitForDelayMs = 10 * ReceiveDelay::kMaxNs / 1'000'000;

void TellAborted(const std::vector<AbortedTransaction>& transactions,
                 proto::FetchResponse::Partition& partition) {
  auto& all_told = partition.aborted_transactions.emplace();
  all_told.reserve(transactions.size());
  for (const AbortedTransaction& aborted : transactions) {
    all_told.push_back({.producer_id = aborted.producer_id, .first_offset = aborted.first_offset});
  }
}

}  // namespace

FetchOperation::FetchOperation(const BrokerServices& services, RequestContext context,
                               const proto::FetchRequest& request,
                               std::unique_ptr<FetchSession> session,
                               const std::optional<FollowerFetch>& follower)
    : DelayedOperation(std::max<int32_t>(request.max_wait_ms, 0)),
      services_(services),
      context_(std::move(context)),
      session_(std::move(session)),
      replica_id_(ReplicaIdOf(request, context_.version())),
      follower_(follower),
      has_rack_(!request.rack_id.empty()),
      read_committed_(request.isolation_level == kReadCommitted && !follower.has_value()),
      max_wait_ms_(request.max_wait_ms),
      max_bytes_(std::clamp(request.max_bytes, 0, services.config.fetch_max_bytes)),
      min_bytes_(std::min<int64_t>(request.min_bytes, max_bytes_)) {
  if (services.config.cluster.replication.fetch_from_rack && replica_id_ < 0 && has_rack_) {
    nearest_ =
        NearestReplica(*services.metadata.Current(), services.config.node_id, request.rack_id);
  }
  AddPartitions(request.topics, /*were_resting=*/false);
}

void FetchOperation::AddPartitions(const std::vector<proto::FetchRequest::Topic>& topics,
                                   bool were_resting) {
  if (topics_.empty()) topics_.reserve(topics.size());
  for (const proto::FetchRequest::Topic& from : topics) {
    TopicState& topic = topics_.emplace_back();
    topic.name = std::string(from.topic);
    topic.id = from.topic_id;
    topic.partitions.resize(from.partitions.size());
    for (size_t p = 0; p < topic.partitions.size(); ++p, ++partition_count_) {
      PartitionState& state = topic.partitions[p];
      state.index = from.partitions[p].partition;
      state.current_leader_epoch = from.partitions[p].current_leader_epoch;
      state.last_fetched_epoch = from.partitions[p].last_fetched_epoch;
      state.fetch_offset = from.partitions[p].fetch_offset;
      state.max_bytes = std::max(from.partitions[p].partition_max_bytes, 0);
      state.follower_log_start = from.partitions[p].log_start_offset;
      state.is_reported = were_resting;
      if (session_ != nullptr) {
        state.watch = &session_->watch(partition_count_);
        state.known = session_->sent(partition_count_);
      }
    }
    FindPartitions(topic);
  }
}

bool FetchOperation::MayRead(const TopicState& topic) const {
  if (services_.authorizer == nullptr) return true;
  const Rights rights(services_, context_);
  if (replica_id_ >= 0) return rights.Allows(AclOperation::kClusterAction, kClusterResource);
  // An unknown topic id has no name to ask for, and no partition to read.
  if (topic.name.empty() && context_.version() >= kFirstVersionWithTopicIds) return true;
  return rights.Allows(AclOperation::kRead, TopicResource(topic.name));
}

void FetchOperation::FindPartitions(TopicState& topic) {
  const bool by_id = context_.version() >= kFirstVersionWithTopicIds;
  ErrorCode refusal = ErrorCode::kNone;
  if (!MayRead(topic)) {
    refusal = ErrorCode::kTopicAuthorizationFailed;
  } else if (by_id && topic.name.empty()) {
    refusal = ErrorCode::kUnknownTopicId;
  } else {
    services_.replicas.FindEach(topic.name, topic.partitions);
  }
  for (PartitionState& state : topic.partitions) {
    if (refusal != ErrorCode::kNone) {
      state.why_missing = refusal;
    } else if (!state.partition) {
      state.why_missing = services_.replicas.WhyMissing(topic.name, state.index);
    } else if (by_id && state.partition->topic_id() != topic.id) {
      // The topic was deleted and created again after its id was resolved.
      state.partition = nullptr;
      state.why_missing = ErrorCode::kInconsistentTopicId;
    } else {
      ++found_count_;
    }
  }
}

void FetchOperation::Start() {
  context_.ReleaseFrame();
  ReadAll();
  const bool can_get_records = found_count_ > 0 || (session_ != nullptr && session_->has_resting());
  if (!needs_read_ && (MustAnswer() || max_wait_ms_ <= 0 || !can_get_records || !TryWait()))
    return Answer();
  // A fetch that wants more than the next batch may be checked thousands of times.
  if (is_content_with_one_batch()) {
    CheckInline(context_.inline_lane());
    context_.request()->YieldToNextRequest();
  }
  // A client that has closed would keep its connection until max_wait_ms.
  context_.request()->WatchPeer(RefPtr<RefCounted>(this), [](RefCounted& self) {
    static_cast<FetchOperation&>(self).RequestComplete();
  });
  DelayedOperationPurgatory& purgatory = services_.replicas.fetch_purgatory();
  if (session_ != nullptr) {
    purgatory.TryCompleteElseWatch(RefPtr<DelayedOperation>(this),
                                   {session_->watcher().ReportTo(purgatory)});
  } else {
    purgatory.TryCompleteElseWatch(RefPtr<DelayedOperation>(this), KeysOfPartitions());
  }
}

bool FetchOperation::TryWait() {
  size_t item_count = topics_.size() + partition_count_;
  if (has_implicit_session()) {
    item_count = static_cast<size_t>(
        std::max(session_->partition_count(), session_->size_bytes() / kSessionBytesPerItem));
    // Partitions that wake one by one get a TopicState each, which is smaller than their entry in
    // the session.
    item_count += (topics_.size() + 1) / 2;
  }
  if (item_count != waiting_item_count_ && !context_.TryWait(item_count, max_wait_ms_))
    return false;
  waiting_item_count_ = item_count;
  return true;
}

std::vector<WatchKey> FetchOperation::KeysOfPartitions() const {
  std::vector<WatchKey> keys;
  keys.reserve(found_count_);
  for (const TopicState& topic : topics_) {
    for (const PartitionState& state : topic.partitions) {
      if (!state.partition) continue;
      keys.push_back(follower_.has_value() ? state.partition->follower_watch_key()
                                           : state.partition->watch_key());
    }
  }
  return keys;
}

bool FetchOperation::MustAnswer() const { return must_tell_ || ready_bytes_ >= min_bytes_; }

void FetchOperation::ReadAll() {
  if (!follower_.has_value()) return ReadEach();
  // The follower's offsets may commit the records of many waiting requests.
  const NotifyBatch batch;
  throttle_left_bytes_ = -1;
  ReadEach();
}

Offset FetchOperation::VisibleEndOf(const Partition& partition) const {
  if (follower_.has_value()) return Offset(partition.log().log_end_offset());
  return read_committed_ ? partition.last_stable_offset() : partition.high_watermark();
}

bool FetchOperation::WillReadOldRecords(const PartitionState& state, int64_t now_ms) const {
  if (!state.partition) return false;
  const Partition& partition = *state.partition;
  return partition.log().ages().IsOld(state.fetch_offset, now_ms) &&
         Offset(state.fetch_offset) < VisibleEndOf(partition) &&
         CheckRole(state) == ErrorCode::kNone && !nearest_.has_candidates() &&
         (!follower_.has_value() || !follower_->IsThrottled(partition));
}

int64_t FetchOperation::MaybePreload() {
  if (!is_preload_due_ || needs_read_) return 0;
  const int64_t now_ms = services_.replicas.logs().clock().WallTimeMs();
  std::vector<PlannedRead> reads;
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      if (!WillReadOldRecords(state, now_ms)) continue;
      reads.push_back(
          {&state.partition->log(), state.fetch_offset, state.max_bytes, &state.preload});
    }
  }
  if (MayBlock()) {
    is_preload_due_ = false;
    return PreloadReads(reads, max_bytes_, ColdReadLimit::kMaxDiskBytes);
  }
  is_preload_due_ = needs_read_ = reads.size() >= kMinPreloadCount;
  return 0;
}

bool FetchOperation::IsWorthPrefetching(const PartitionState& state) {
  return state.partition && state.watch != nullptr && !state.watch->is_unchanged();
}

PrefetchList FetchOperation::LogsToPrefetch() const {
  PrefetchList logs;
  if (session_ == nullptr || needs_read_) return logs;
  for (const TopicState& topic : topics_) {
    for (const PartitionState& state : topic.partitions) {
      if (IsWorthPrefetching(state)) logs.Add(state.partition->log().working_set());
    }
  }
  return logs;
}

void FetchOperation::ReadEach() {
  needs_read_ = !MayBlock() && partition_count_ > kMaxInlinePartitionCount;
  is_at_tail_ = suits_processor_ = true;
  size_t lagging_count = 0;
  read_bytes_ = 0;
  ready_bytes_ = 0;
  must_tell_ = has_lost_partition_;
  ColdReadLimit cold_limit(MaybePreload());
  PrefetchList logs = LogsToPrefetch();
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      if (needs_read_) return;
      if (IsWorthPrefetching(state)) logs.Advance();
      // The first batch of the answer is given whole, whatever its size, so that
      // a client with a small limit is not stuck before a large batch.
      const bool first_data = read_bytes_ == 0;
      const PreloadResult preload = std::exchange(state.preload, PreloadResult::kNone);
      const bool is_put_off = preload == PreloadResult::kNone ? cold_limit.IsReached()
                                                              : preload == PreloadResult::kPutOff;
      const bool is_full = is_put_off && ready_bytes_ >= min_bytes_;
      const int64_t max_bytes =
          is_full ? 0 : std::clamp<int64_t>(max_bytes_ - read_bytes_, 0, state.max_bytes);
      state.is_kept = IsUpToDate(state, max_bytes);
      if (!state.is_kept) Read(state, max_bytes, first_data);
      read_bytes_ += state.slice.size_bytes;
      ready_bytes_ += state.ready_bytes;
      must_tell_ |= state.must_tell || HasUrgentError(state);
      const bool has_more = Offset(state.next_offset) < state.visible_end;
      is_at_tail_ &= state.error == ErrorCode::kNone && !has_more;
      lagging_count += has_more;
      suits_processor_ &=
          state.error == ErrorCode::kNone && lagging_count <= kMaxInlineLaggingCount;
      needs_read_ |= lagging_count > kMaxInlineLaggingCount && !MayBlock();
      if (max_bytes > 0) cold_limit.OnRead(state.slice.size_bytes, has_more);
    }
  }
}

bool FetchOperation::IsUpToDate(const PartitionState& state, int64_t max_bytes) const {
  if (!state.has_reached_end || state.watch == nullptr || !state.watch->is_unchanged())
    return false;
  if (state.slice.size_bytes == 0) return true;
  // Kept records cost the answer another pass, which may block and only pays after a longer wait.
  return state.slice.size_bytes <= max_bytes && !is_content_with_one_batch() && MayBlock();
}

void FetchOperation::RereadKeptSlices() {
  if (is_content_with_one_batch()) return;
  bool has_any = false;
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      if (!state.is_kept || state.slice.size_bytes == 0) continue;
      state.has_reached_end = false;
      has_any = true;
    }
  }
  if (has_any) ReadAll();
}

bool FetchOperation::HasUrgentError(const PartitionState& state) const {
  // As in Kafka, a partition that is unknown when the request arrives is not urgent: a consumer of
  // a deleted topic would otherwise ask again thousands of times a second.
  if (state.error == ErrorCode::kNone || state.is_unknown()) return false;
  // The follower has heard of an election before this broker. An answer would make the follower
  // pause for a second, whereas the metadata is about to arrive.
  return !follower_.has_value() || state.error != ErrorCode::kUnknownLeaderEpoch;
}

void FetchOperation::Read(PartitionState& state, int64_t max_bytes, bool min_one_batch) {
  state.has_diverged = state.must_tell = state.may_rest = state.has_reached_end = false;
  state.preferred_replica = NearestReplica::kNone;
  state.slice = FileSlice();
  state.ready_bytes = 0;
  if (!state.partition) {
    state.error = state.why_missing;
  } else if (follower_.has_value()) {
    ReadForFollower(*follower_, state, max_bytes, min_one_batch);
  } else {
    ReadForConsumer(state, max_bytes, min_one_batch);
  }
  if (state.error == ErrorCode::kNone) return;
  state.high_watermark = state.last_stable_offset = state.visible_end = Offset(-1);
  state.log_start_offset = -1;
}

ErrorCode FetchOperation::CheckRole(const PartitionState& state) const {
  // In Fetch alone, Kafka takes every negative epoch for none.
  const int32_t epoch = std::max(state.current_leader_epoch, -1);
  // A consumer without a rack and without an epoch has not chosen a follower, but missed an
  // election.
  const bool may_follow = (has_rack_ || epoch >= 0) && replica_id_ < 0 &&
                          context_.version() >= kFirstVersionWithRack &&
                          !services_.replicas.is_standalone();
  return may_follow ? state.partition->CheckReplica(epoch) : state.partition->CheckLeader(epoch);
}

void FetchOperation::LoadOffsets(PartitionState& state) {
  // In this order the last stable offset never passes the high watermark.
  state.last_stable_offset = state.partition->last_stable_offset();
  state.high_watermark = state.partition->high_watermark();
  state.log_start_offset = state.partition->log().log_start_offset();
}

bool FetchOperation::CheckLastFetchedEpoch(PartitionState& state) {
  if (state.last_fetched_epoch < 0) return true;
  const EpochEndOffset end = state.partition->log().EndOffsetForEpoch(state.last_fetched_epoch);
  if (end.end_offset < 0) {
    state.error = ErrorCode::kOffsetOutOfRange;
    return false;
  }
  if (end.leader_epoch >= state.last_fetched_epoch && end.end_offset >= state.fetch_offset) {
    return true;
  }
  state.has_diverged = state.must_tell = true;
  state.diverging = end;
  return false;
}

void FetchOperation::ReadForConsumer(PartitionState& state, int64_t max_bytes, bool min_one_batch) {
  const Partition& partition = *state.partition;
  if (state.watch != nullptr) state.watch->Arm(partition.watches());
  state.error = CheckRole(state);
  if (state.error != ErrorCode::kNone) return;
  // A single node has no followers. A follower that knows the leader's epoch has newer metadata
  // than this broker.
  if (replica_id_ >= 0) {
    state.error = state.current_leader_epoch >= 0 ? ErrorCode::kUnknownLeaderEpoch
                                                  : ErrorCode::kNotLeaderOrFollower;
    return;
  }
  // The bounds are loaded first; a batch that is committed during the read goes to the next fetch.
  LoadOffsets(state);
  state.visible_end = read_committed_ ? state.last_stable_offset : state.high_watermark;
  if (!CheckLastFetchedEpoch(state)) return;
  if (nearest_.has_candidates()) {
    partition.Inspect([&](const ReplicaState& replicas) {
      state.preferred_replica = nearest_.Choose(replicas, Offset(state.fetch_offset));
    });
    state.must_tell = state.preferred_replica != NearestReplica::kNone;
    if (state.must_tell) return;
  }
  PartitionLog& log = partition.log();
  TakeRead(state,
           read_committed_ ? TryReadCommitted(state, max_bytes, min_one_batch)
                           : log.TryRead(state.fetch_offset, max_bytes, state.visible_end.value(),
                                         min_one_batch, ReadEnd::kByIndexIfCold),
           max_bytes);
  if (!needs_read_ && state.error == ErrorCode::kNone &&
      Offset(state.next_offset) >= state.high_watermark) {
    log.OnReaderAtEnd();
    // No watch reports a change of the nearest replica.
    state.has_reached_end = !nearest_.has_candidates();
  }
}

void FetchOperation::TakeRead(PartitionState& state, std::optional<ReadResult> read,
                              int64_t max_bytes) {
  needs_read_ = !read.has_value();
  if (!read.has_value()) return;
  ReadResult& result = *read;
  state.error = result.error;
  if (state.error != ErrorCode::kNone) return;
  state.log_start_offset = result.log_start_offset;
  state.slice = std::move(result.slice);
  state.recent = result.recent;
  state.next_offset = result.next_offset;
  suits_processor_ &= !result.had_to_search;
  state.ready_bytes = state.slice.size_bytes;
  if (Offset(result.next_offset) >= state.visible_end) return;
  // The log holds more than the slice. A slice has only whole batches and rarely meets its limit
  // exactly, so it counts as full: a client whose limit is not above its min_bytes must not wait
  // for the difference.
  state.ready_bytes = std::max(state.ready_bytes, max_bytes);
  state.must_tell |= result.reached_segment_end;  // Waiting cannot lengthen the slice.
}

std::optional<ReadResult> FetchOperation::TryReadCommitted(PartitionState& state, int64_t max_bytes,
                                                           bool min_one_batch) {
  const PartitionLog& log = state.partition->log();
  const AbortedTransactions& aborted = log.aborted_transactions();
  while (true) {
    const uint64_t removal_count = aborted.removal_count();
    // A truncation lowers the stable offset, and then removes the aborts whose markers it has cut.
    state.visible_end = state.last_stable_offset =
        std::min(state.last_stable_offset, state.partition->last_stable_offset());
    // Every abort below the stable offset is listed by now, and needs the slice's last offset.
    const ReadEnd read_end = aborted.empty() ? ReadEnd::kByIndexIfCold : ReadEnd::kExact;
    std::optional<ReadResult> read = log.TryRead(
        state.fetch_offset, max_bytes, state.visible_end.value(), min_one_batch, read_end);
    state.aborted.clear();
    if (!read.has_value() || read->slice.size_bytes == 0) return read;
    if (!aborted.empty())
      state.aborted = aborted.Overlapping(state.fetch_offset, read->next_offset);
    // A slice outlives the cleaning of its segment, but the segment's aborted transactions do not.
    if (aborted.removal_count() == removal_count) return read;
  }
}

bool FetchOperation::HasNewData() const {
  if (follower_.has_value()) return true;  // Its keys are checked for its own news only.
  for (const TopicState& topic : topics_) {
    for (const PartitionState& state : topic.partitions) {
      if (!state.partition) continue;
      if (CheckRole(state) != ErrorCode::kNone) return true;
      if (VisibleEndOf(*state.partition) != state.visible_end) return true;
    }
  }
  return false;
}

bool FetchOperation::TakeSessionChanges() {
  std::vector<proto::FetchRequest::Topic> woken;
  if (!session_->ExpandByFired(woken)) return false;
  const size_t missing_count = partition_count_ - found_count_;
  AddPartitions(woken, /*were_resting=*/true);
  has_lost_partition_ |= partition_count_ - found_count_ > missing_count;
  return true;
}

bool FetchOperation::TryComplete() {
  // OnComplete may read.
  if (context_.abandoned()) return MayBlock() ? ForceComplete() : RetryOnHandler();
  // Most wake-ups are for one of many partitions; the reads are not free.
  const bool has_changed = session_ != nullptr ? TakeSessionChanges() : HasNewData();
  if (needs_read_ ? MayBlock() : has_changed) ReadAll();
  if (needs_read_) return RetryOnHandler();
  // A fetch whose first read needed a handler learns only now that it must wait.
  return (MustAnswer() || (MayBlock() && !TryWait())) && ForceComplete();
}

void FetchOperation::OnComplete() {
  // At the deadline there may be some bytes, if not enough of them.
  if (needs_read_ || !MustAnswer()) {
    if (session_ != nullptr) TakeSessionChanges();
    ReadAll();
  }
  RereadKeptSlices();
  Answer();
}

void FetchOperation::Describe(const PartitionState& state,
                              proto::FetchResponse::Partition& partition) const {
  partition.partition_index = state.index;
  partition.error_code = state.error;
  if (state.error == ErrorCode::kKafkaStorageError &&
      context_.version() < kFirstVersionWithStorageError) {
    partition.error_code = ErrorCode::kNotLeaderOrFollower;
  }
  partition.high_watermark = state.high_watermark.value();
  partition.last_stable_offset = state.last_stable_offset.value();
  partition.log_start_offset = state.log_start_offset;
  partition.preferred_read_replica = state.preferred_replica;
  // Kafka gives an unknown partition an empty list at either isolation level.
  if (!read_committed_ && !state.is_unknown()) partition.aborted_transactions.reset();
  if (state.has_diverged) {
    partition.diverging_epoch.epoch = state.diverging.leader_epoch;
    partition.diverging_epoch.end_offset = state.diverging.end_offset;
  }
  if (state.slice.size_bytes == 0) return;
  if (!state.aborted.empty()) TellAborted(state.aborted, partition);
  partition.records = state.view();
}

void FetchOperation::MaybeTellLeader(const TopicState& topic, const PartitionState& state,
                                     LeaderHints& hints, proto::FetchResponse::Partition& partition,
                                     proto::FetchResponse& response) const {
  if (state.error != ErrorCode::kFencedLeaderEpoch &&
      state.error != ErrorCode::kNotLeaderOrFollower) {
    return;
  }
  if (context_.version() < kFirstVersionWithLeaderHints) return;
  const Partition::Leader leader =
      hints.Find(state.partition.get(), topic.name, topic.id, state.index);
  if (leader.id == kNoLeader) return;
  partition.current_leader.leader_id = leader.id;
  partition.current_leader.leader_epoch = leader.epoch;
  // Followers know the brokers' addresses.
  if (replica_id_ < 0) hints.TellAddress(leader.id, response.node_endpoints);
}

void FetchOperation::CountAnswer(const PartitionState& state) const {
  int64_t consumed_bytes = state.slice.size_bytes;
  if (follower_.has_value() && consumed_bytes > 0) {
    follower_->CountSent(*state.partition, std::exchange(consumed_bytes, 0));
  }
  services_.metrics.topics.CountFetch(state.partition ? &state.partition->counts() : nullptr,
                                      state.error, consumed_bytes);
}

std::vector<NetworkSend::Part> FetchOperation::TakeRecords() {
  std::vector<std::pair<size_t, PartitionState*>> by_place;
  size_t index = 0;
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      if (state.slice.file) {
        by_place.emplace_back(has_implicit_session() ? session_->place_in_request(index) : index,
                              &state);
      }
      ++index;
    }
  }
  std::ranges::sort(by_place);
  std::vector<NetworkSend::Part> records;
  records.reserve(by_place.size());
  for (const auto& [place, state] : by_place) state->MoveTo(records);
  return records;
}

void FetchOperation::MaybeDelayNextFetch() {
  SessionMarks& marks = context_.session().marks;
  // A request of another API would have no news that ends its delay.
  const bool follows_fetch = marks.Has(SessionMarks::kHadOnlyPolls);
  marks.Set(SessionMarks::kHadOnlyPolls, true);
  // A fetch that needs a handler would put that hand-over and its decoding behind the records.
  const bool is_brief = context_.starts_on_processor();
  // A follower's fetch acknowledges records, and no watch reports a change of the nearest replica.
  const bool needs_only_watches = replica_id_ < 0 && !nearest_.has_candidates();
  const bool may_delay = follows_fetch && is_brief && needs_only_watches && is_at_tail_ &&
                         read_bytes_ > 0 && max_wait_ms_ >= kMinWaitForDelayMs;
  DelayChoice& choice = session_->delay_choice();
  if (!may_delay) return choice.Reset();
  if (choice.OnAnswerAtTail(services_.clock.NowNs(), waiting_item_count_.has_value())) {
    session_->watcher().EndWhenFired(context_.request()->DelayNextRequest());
  }
}

void FetchOperation::Answer() {
  LeaderHints hints(services_, context_);
  proto::FetchResponse response;
  response.responses.resize(topics_.size());
  int64_t recent_left_bytes = OutgoingRecords::kRecentBytesPerAnswer;
  size_t place = 0;  // in the expanded request
  for (size_t t = 0; t < topics_.size(); ++t) {
    auto& topic = response.responses[t];
    topic.topic = topics_[t].name;
    topic.topic_id = topics_[t].id;
    topic.partitions.resize(topics_[t].partitions.size());
    for (size_t p = 0; p < topic.partitions.size(); ++p, ++place) {
      PartitionState& state = topics_[t].partitions[p];
      auto& partition = topic.partitions[p];
      if (state.slice.size_bytes > 0 && !state.TryPinOrCopy(recent_left_bytes)) {
        state.error = ErrorCode::kKafkaStorageError;
      }
      Describe(state, partition);
      MaybeTellLeader(topics_[t], state, hints, partition, response);
      CountAnswer(state);
      if (follower_.has_value() && session_ != nullptr && !state.may_rest) {
        session_->KeepAwake(place);
      }
    }
  }
  std::vector<NetworkSend::Part> records = TakeRecords();
  // For IsBriefFetch, and for the start of an implicit session.
  context_.session().marks.Set(SessionMarks::kExpectsBriefRequest, is_at_tail_ || suits_processor_);
  if (session_ != nullptr) MaybeDelayNextFetch();
  // The session must be back in the cache before the client can send its next request.
  if (has_implicit_session()) {
    const auto full = session_->Complete(std::move(response), /*lists_aborted=*/read_committed_);
    services_.fetch_sessions->FinishImplicit(std::move(session_));
    return context_.Reply(full, absl::MakeSpan(records));
  }
  if (session_ != nullptr) services_.fetch_sessions->Finish(std::move(session_), response);
  context_.Reply(response, absl::MakeSpan(records));
}

}  // namespace gyre
