#include "engine/broker/handlers/records/produce_operation.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "engine/base/ref_ptr.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/controller/internal_topics.h"
#include "engine/broker/handlers/records/outgoing_records.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/concurrent/notify_batch.h"
#include "engine/storage/planned_appends.h"
#include "glog/logging.h"

namespace gyre {

namespace {

constexpr int64_t kNoOffset = -1;
// Up to this count, a waiting request takes little memory, and its answer little time.
constexpr size_t kMaxSmallPartitionCount = 64;
constexpr int64_t kLeastWaitMs = 1000;
constexpr int16_t kFirstProduceVersionWithHints = 10;

// The client's timeout is meant for replicas, but the request also waits for the local sync. Kafka
// does not wait for a sync and never times out on a single replica. A standalone broker therefore
// lengthens a very short timeout. Without a positive timeout it waits until the sync ends, whereas
// a follower may never answer.
int64_t TimeToCommit(int32_t timeout_ms, bool is_standalone) {
  if (timeout_ms <= 0) return is_standalone ? DelayedOperation::kNoTimeout : kLeastWaitMs;
  return is_standalone ? std::max<int64_t>(timeout_ms, kLeastWaitMs) : timeout_ms;
}

// Kafka reports the log start offset only with refusals that the records themselves cause.
bool TellsLogStart(ErrorCode error) {
  return error == ErrorCode::kInvalidRecord || error == ErrorCode::kInvalidTimestamp ||
         error == ErrorCode::kOutOfOrderSequenceNumber || error == ErrorCode::kInvalidProducerEpoch;
}

// A refused transactional id comes before the topic's right, and the right before other errors.
ErrorCode CheckTopic(const Rights& rights, absl::string_view topic, bool has_name,
                     ErrorCode request_error) {
  if (request_error == ErrorCode::kTransactionalIdAuthorizationFailed) return request_error;
  if (!has_name) return ErrorCode::kUnknownTopicId;
  if (rights.Allows(AclOperation::kWrite, TopicResource(topic))) return request_error;
  return ErrorCode::kTopicAuthorizationFailed;
}

}  // namespace

ProduceOperation::ProduceOperation(const BrokerServices& services, RequestContext context,
                                   const proto::ProduceRequest& request)
    : DelayedOperation(TimeToCommit(request.timeout_ms, services.replicas.is_standalone())),
      services_(services),
      context_(std::move(context)),
      acks_(request.acks) {}

void ProduceOperation::Prepare(const proto::ProduceRequest& request, ErrorCode request_error) {
  topics_.resize(request.topic_data.size());
  for (size_t t = 0; t < topics_.size(); ++t) {
    PrepareTopic(request.topic_data[t], request_error, topics_[t]);
  }
  // A processor leaves each append that might wait to a handler, so those waits overlap anyway.
  if (!context_.starts_on_processor()) PrepareLogs();
}

void ProduceOperation::PrepareLogs() const {
  PlannedAppends appends;
  for (const TopicState& topic : topics_) {
    for (const PartitionState& state : topic.partitions) {
      if (state.error != ErrorCode::kNone) continue;
      appends.push_back({&state.partition->log(), {.bytes = state.append.records}});
    }
  }
  const LogManager& logs = services_.replicas.logs();
  PrepareLogsFor(appends, logs.clock().WallTimeMs(), logs.SyncThreads());
}

void ProduceOperation::PrepareTopic(const proto::ProduceRequest::Topic& from,
                                    ErrorCode request_error, TopicState& topic) {
  topic.name = std::string(from.name);
  topic.id = from.topic_id;
  topic.partitions.resize(from.partition_data.size());
  for (size_t p = 0; p < topic.partitions.size(); ++p) {
    topic.partitions[p].index = from.partition_data[p].index;
  }
  const bool by_id = context_.version() >= kFirstVersionWithTopicIds;
  MetadataImage::TopicPtr owner_of_name;
  const absl::string_view name = by_id ? FindById(topic, owner_of_name) : from.name;
  const ErrorCode topic_error =
      CheckTopic(Rights(services_, context_), name, !by_id || !name.empty(), request_error);
  if (!by_id && topic_error == ErrorCode::kNone) {
    services_.replicas.FindEach(name, topic.partitions);
  }
  const bool may_write = MayProduceTo(name, context_.client_id());
  for (size_t p = 0; p < topic.partitions.size(); ++p) {
    PartitionState& state = topic.partitions[p];
    state.error = topic_error;
    if (topic_error != ErrorCode::kNone) {
      state.partition = nullptr;  // A stranger's requests do not count among the topic's.
      continue;
    }
    state.error = state.partition ? state.partition->CheckLeader()
                                  : services_.replicas.WhyMissing(name, state.index);
    if (state.error == ErrorCode::kNone && !may_write) state.error = ErrorCode::kInvalidTopic;
    if (state.error != ErrorCode::kNone) continue;
    PrepareAppend(from.partition_data[p].records.bytes(), state);
  }
}

absl::string_view ProduceOperation::FindById(TopicState& topic,
                                             MetadataImage::TopicPtr& image) const {
  services_.replicas.FindEach(topic.id, topic.partitions);
  for (const PartitionState& state : topic.partitions) {
    if (state.partition) return state.partition->topic_partition().topic;
  }
  // All threads share the image's lock and count, so only a request that fails comes here.
  image = services_.metadata.Current()->FindTopic(topic.id);
  return image != nullptr ? image->name : absl::string_view();
}

void ProduceOperation::PrepareAppend(absl::string_view records, PartitionState& state) {
  AppendRequest& append = state.append;
  append.produce_version = context_.version();
  append.records = records;
  append.leader_epoch = state.partition->leader_epoch();
  append.may_sync_later = acks_ != kAcksAll;
  append.is_one_of_many = true;
  append.must_not_block = context_.starts_on_processor();
  const bool fits_answer = std::ssize(context_.body()) <= OutgoingRecords::kRecentBytesPerAnswer;
  // By default handlers get small requests mostly under load, when fetches are large too.
  append.is_in_small_request = fits_answer && context_.starts_on_processor();
  append.on_done = &OnAppended;
  append.context = this;
}

PrefetchList ProduceOperation::LogsToPrefetch() const {
  PrefetchList logs;
  for (const TopicState& topic : topics_) {
    for (const PartitionState& state : topic.partitions) {
      if (state.error == ErrorCode::kNone) logs.Add(state.partition->log().working_set());
    }
  }
  return logs;
}

void ProduceOperation::Start(const ExpandedBatches& expanded) {
  // FinishAppend releases this reference after the last append, on any thread.
  AddReference();
  // A follower that woke for the first batch would fetch the others only after its sync.
  std::optional<NotifyBatch> batch;
  if (!services_.replicas.is_standalone()) batch.emplace();
  PrefetchList logs = LogsToPrefetch();
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      if (state.error != ErrorCode::kNone) continue;
      logs.Advance();
      unfinished_appends_.fetch_add(1, std::memory_order_relaxed);
      state.append.expanded_payload = expanded.PayloadOf(state.append.records);
      state.partition->AppendAsLeader(&state.append);
    }
  }
  batch.reset();
  FinishAppend();
}

void ProduceOperation::StartInTransaction(const ProduceTransaction& transaction) {
  AddReference();  // as in Start
  const auto appends = MakeRef<TransactionalAppends>(services_, transaction, context_.version(),
                                                     std::ssize(context_.request()->frame()));
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      if (state.error != ErrorCode::kNone) continue;
      // Only a coordinator may open a transaction in its own log.
      if (IsInternalTopic(state.partition->topic_partition().topic)) {
        state.error = ErrorCode::kInvalidTopic;
        continue;
      }
      appends->Add(*state.partition, state.append);
    }
  }
  appends->Start([this] { FinishAppend(); });
}

void ProduceOperation::OnAppended(AppendRequest* append) {
  static_cast<ProduceOperation*>(append->context)->FinishAppend();
}

void ProduceOperation::FinishAppend() {
  if (unfinished_appends_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  AfterAppends();
  ReleaseReference();
}

void ProduceOperation::AfterAppends() {
  // The client's bytes are in the log; nothing needs them any more.
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      if (state.error == ErrorCode::kNone) {
        state.error = state.append.error;
        state.partition->log().StartWalWrite();
        if (!state.partition->LeadsIn(state.append.leader_epoch)) {
          state.error = ErrorCode::kNotLeaderOrFollower;
        }
      }
      CountAppend(state);
      state.append.records = absl::string_view();
      std::string().swap(state.append.rewritten);
    }
  }
  if (acks_ == kAcksAll && MayCompleteInline()) {
    // A processor allocates nothing for a handler's request.
    if (!context_.starts_on_processor()) SizeResponse();
    // The context tells the lane only for a request that started on the processor.
    CheckInline(context_.request()->inline_lane());
  }
  context_.ReleaseFrame();
  if (acks_ == kAcksAll) return AwaitCommit();
  Answer();
}

bool ProduceOperation::MayCompleteInline() const {
  if (context_.starts_on_processor()) return true;
  // A small request usually went to a handler in order to relieve its processor.
  if (context_.body().size() <= AppendRequest::kMaxUnblockedBytes) return false;
  // The answer must be short. It repeats the name of a topic without partitions, however long that
  // name is, and may have a message for each record of a refused batch.
  size_t partition_count = 0;
  for (const TopicState& topic : topics_) {
    if (topic.partitions.empty()) return false;
    partition_count += topic.partitions.size();
  }
  return partition_count <= kMaxSmallPartitionCount && !HasError();
}

void ProduceOperation::CountAppend(const PartitionState& state) const {
  services_.metrics.topics.CountProduce(state.partition ? &state.partition->counts() : nullptr,
                                        state.error,
                                        state.append.last_offset - state.append.base_offset + 1,
                                        static_cast<int64_t>(state.append.records.size()));
}

void ProduceOperation::AwaitCommit() {
  size_t waiting_count = 0;
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      state.waiting = state.error == ErrorCode::kNone;
      waiting_count += state.waiting;
    }
  }
  if (waiting_count == 0) return Answer();
  DelayedOperationPurgatory& purgatory = services_.replicas.produce_purgatory();
  // With one watch the other partitions are checked late. In a cluster such a check might miss a
  // commit, because the leader has changed meanwhile.
  if (waiting_count > 1 && services_.replicas.is_standalone()) {
    purgatory.TryCompleteElseWatch(RefPtr<DelayedOperation>(this),
                                   {watch_.emplace().ReportTo(purgatory)});
    return;
  }
  // The followers' fetches may need the memory of running requests, so a large request changes to
  // the memory of waiting ones, if that has room.
  if (waiting_count > kMaxSmallPartitionCount) {
    context_.TryWait(topics_.size() + waiting_count, /*wait_ms=*/0);
  }
  purgatory.TryCompleteElseWatch(RefPtr<DelayedOperation>(this), KeysOfWaitingPartitions());
}

std::vector<WatchKey> ProduceOperation::KeysOfWaitingPartitions() const {
  std::vector<WatchKey> keys;
  for (const TopicState& topic : topics_) {
    for (const PartitionState& state : topic.partitions) {
      if (state.waiting) keys.push_back(state.partition->watch_key());
    }
  }
  return keys;
}

bool ProduceOperation::TryDecide(PartitionState& state) {
  if (!state.waiting) return true;
  const std::optional<ErrorCode> answer = state.partition->CheckCommitted(
      state.append.leader_epoch, Offset(state.append.last_offset + 1));
  if (!answer.has_value()) return false;
  state.error = *answer;
  state.waiting = false;
  return true;
}

bool ProduceOperation::TryDecideEach() {
  bool are_all_decided = true;
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) are_all_decided &= TryDecide(state);
  }
  return are_all_decided;
}

bool ProduceOperation::TryDecideElseWatch(MovingWatch& watch) {
  const auto is_decided = [&](PartitionState& state) {
    return !state.waiting ||
           watch.TryElseWatch(state.partition->watches(), [&] { return TryDecide(state); });
  };
  // One write usually commits all partitions. Woken by the first, the request is answered before
  // their consumers.
  std::vector<PartitionState>& first = topics_.front().partitions;
  if (!first.empty() && !is_decided(first.front())) return false;
  // Several writes commit roughly in order, so the last partition is the one to wait for.
  return std::ranges::all_of(std::views::reverse(topics_), [&](TopicState& topic) {
    return std::ranges::all_of(std::views::reverse(topic.partitions), is_decided);
  });
}

bool ProduceOperation::TryComplete() {
  return (watch_.has_value() ? TryDecideElseWatch(*watch_) : TryDecideEach()) && ForceComplete();
}

void ProduceOperation::OnComplete() {
  for (TopicState& topic : topics_) {
    for (PartitionState& state : topic.partitions) {
      if (!TryDecide(state)) state.error = ErrorCode::kRequestTimedOut;
    }
  }
  Answer();
}

void ProduceOperation::CountErrors() const {
  for (const TopicState& topic : topics_) {
    for (const PartitionState& state : topic.partitions) context_.CountError(state.error);
  }
}

bool ProduceOperation::HasError() const {
  for (const TopicState& topic : topics_) {
    for (const PartitionState& state : topic.partitions) {
      if (state.error != ErrorCode::kNone) return true;
    }
  }
  return false;
}

void ProduceOperation::MaybeTellLeader(const TopicState& topic, const PartitionState& state,
                                       LeaderHints& hints,
                                       proto::ProduceResponse::Partition& partition,
                                       proto::ProduceResponse& response) const {
  if (context_.version() < kFirstProduceVersionWithHints || services_.replicas.is_standalone())
    return;
  const Partition::Leader leader =
      hints.Find(state.partition.get(), topic.name, topic.id, state.index);
  if (leader.id == kNoLeader) return;
  partition.current_leader.leader_id = leader.id;
  partition.current_leader.leader_epoch = leader.epoch;
  hints.TellAddress(leader.id, response.node_endpoints);
}

void ProduceOperation::SizeResponse() {
  response_.responses.resize(topics_.size());
  for (size_t t = 0; t < topics_.size(); ++t) {
    response_.responses[t].partition_responses.resize(topics_[t].partitions.size());
  }
}

void ProduceOperation::Answer() {
  DCHECK_EQ(unfinished_appends_.load(std::memory_order_relaxed), 0);
  if (acks_ == kAcksNone) {
    // Closing is the only way to tell a client that expects no answer.
    if (!HasError()) return context_.ReplyNothing();
    CountErrors();
    return context_.Close("a produce request with acks=0 failed");
  }
  LeaderHints hints(services_, context_);
  SizeResponse();
  proto::ProduceResponse response = std::move(response_);
  for (size_t t = 0; t < topics_.size(); ++t) {
    auto& topic = response.responses[t];
    topic.name = topics_[t].name;
    topic.topic_id = topics_[t].id;
    for (size_t p = 0; p < topic.partition_responses.size(); ++p) {
      const PartitionState& state = topics_[t].partitions[p];
      const AppendRequest& append = state.append;
      auto& partition = topic.partition_responses[p];
      partition.index = state.index;
      partition.error_code = state.error;
      partition.base_offset = kNoOffset;
      for (const RecordError& error : append.record_errors) {
        partition.record_errors.push_back(
            {.batch_index = error.batch_index,
             .batch_index_error_message = absl::string_view(error.message)});
      }
      if (!append.message.empty()) partition.error_message = absl::string_view(append.message);
      if (TellsLogStart(append.error)) {
        partition.log_start_offset = state.partition->log().log_start_offset();
      }
      if (state.error == ErrorCode::kNotLeaderOrFollower) {
        MaybeTellLeader(topics_[t], state, hints, partition, response);
      }
      // A batch that timed out is in the log all the same, so the answer has its offset.
      const bool appended =
          state.error == ErrorCode::kNone || state.error == ErrorCode::kRequestTimedOut;
      if (!appended) continue;
      partition.base_offset = append.base_offset;
      partition.log_append_time_ms = append.log_append_time_ms;
      partition.log_start_offset = append.log_start_offset;
    }
  }
  context_.Reply(response);
}

}  // namespace gyre
