#include "tools/load/kafka/transformer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/client/group_client.h"
#include "engine/record/batch_builder.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"
#include "proto/wire/error_code.h"

namespace gyre::load {
namespace {

constexpr int8_t kTransactionKeyType = 1;
constexpr int32_t kTransactionTimeoutMs = 60'000;
// One request feeds many transactions, so that feeding hardly shows in the broker's costs.
constexpr int64_t kFeedBytes = 256 << 10;
constexpr int32_t kFeedRecords = 1000;
constexpr int64_t kRepeatPauseNs = 2'000'000;
constexpr int64_t kStartOverPauseNs = 50'000'000;

// The broker asks for the same request again, since it has earlier work to finish.
bool AsksForRetry(ErrorCode error) {
  return error == ErrorCode::kConcurrentTransactions || error == ErrorCode::kUnstableOffsetCommit ||
         error == ErrorCode::kCoordinatorLoadInProgress;
}

}  // namespace

Transformer::Transformer(KafkaClient& client, int32_t index)
    : client_(client),
      options_(client.options()),
      index_(index),
      start_offset_(client.shared().input_start_offsets[static_cast<size_t>(index)]),
      transactional_id_(absl::StrCat(options_.group, "-", index)),
      input_topic_(InputTopicOf(options_)),
      channels_(client, *this),
      source_(options_.record_size, client.part().lines(),
              options_.seed * 7919 + static_cast<uint64_t>(index)),
      next_offset_(start_offset_) {}

void Transformer::Begin(int64_t intended_ns, int64_t now_ns) {
  intended_ns_ = intended_ns;
  begun_ns_ = now_ns;
  commits_ = options_.abort_every == 0 || ++transaction_count_ % options_.abort_every != 0;
  ChooseNextWork();
}

void Transformer::Finish() {
  is_finishing_ = true;
  step_ = Step::kFence;
}

uint32_t Transformer::StreamOf(int32_t partition) const {
  return static_cast<uint32_t>(index_ * std::ssize(client_.shared().partitions) + partition);
}

StreamSent Transformer::committed(int32_t partition) const {
  const int64_t partition_count = std::ssize(client_.shared().partitions);
  StreamSent stream;
  stream.sent_count =
      (next_offset_ - start_offset_ + partition_count - 1 - partition) / partition_count;
  stream.acknowledged.Add(0, stream.sent_count);
  return stream;
}

void Transformer::StartOver() {
  ++start_count_;
  step_ = Step::kFindInput;
  paused_until_ns_ = client_.NowNs() + kStartOverPauseNs;
  client_.AskForMetadata();
}

void Transformer::ChooseNextWork() {
  if (std::ssize(inputs_) < options_.transaction_records) {
    step_ =
        next_offset_ + std::ssize(inputs_) <= last_feed_offset_ ? Step::kFetchInputs : Step::kFeed;
  } else if (is_in_transaction()) {
    Transform();
    step_ = speaks_version_2() ? Step::kProduce : Step::kAddPartitions;
  } else {
    step_ = Step::kIdle;
  }
}

void Transformer::Transform() {
  const int64_t partition_count = std::ssize(client_.shared().partitions);
  const int64_t first = next_offset_ - start_offset_;
  const int64_t time_ms = client_.part().clock->WallTimeMs();
  unacknowledged_.clear();
  value_bytes_ = 0;
  for (int64_t i = 0; i < std::min<int64_t>(partition_count, options_.transaction_records); ++i) {
    const auto partition = static_cast<int32_t>((first + i) % partition_count);
    int32_t& sequence = next_sequences_[partition];
    BatchBuilder builder({.codec = options_.compression,
                          .is_transactional = true,
                          .producer_id = identity_.id,
                          .producer_epoch = identity_.epoch,
                          .base_sequence = sequence});
    for (int64_t at = i; at < options_.transaction_records; at += partition_count) {
      std::string& value = inputs_[static_cast<size_t>(at)];
      SealPayload({.run = client_.part().run,
                   .stream = StreamOf(partition),
                   .number = (first + at) / partition_count,
                   .intended_ns = intended_ns_,
                   .made_ns = begun_ns_},
                  &value);
      builder.Add(time_ms, std::nullopt, value);
      value_bytes_ += std::ssize(value);
    }
    sequence = static_cast<int32_t>((int64_t{sequence} + builder.record_count()) & INT32_MAX);
    unacknowledged_[partition] = builder.Build();
  }
}

// --- Requests.

int64_t Transformer::Turn(int64_t now_ns) {
  channels_.Turn(now_ns);
  if (receive_ != nullptr || is_idle() || has_finished()) return INT64_MAX;
  if (now_ns < paused_until_ns_) return paused_until_ns_;
  Channel* const channel = channels_.ToNode(NodeOfStep());
  if (channel == nullptr) {
    StartOver();
    return paused_until_ns_;
  }
  channel->Turn(now_ns);
  if (channel->up()) SendStep(*channel);
  return INT64_MAX;
}

int32_t Transformer::NodeOfStep() const {
  const Cluster& cluster = client_.cluster();
  switch (step_) {
    case Step::kFeed:
    case Step::kFetchInputs:
      return input_leader_;
    case Step::kProduce:
      return cluster.leaders[static_cast<size_t>(unacknowledged_.begin()->first)];
    case Step::kFetchOffset:
    case Step::kCommitOffset:
      return group_coordinator_;
    case Step::kFence:
    case Step::kAddPartitions:
    case Step::kAddOffsets:
    case Step::kEnd:
      return transaction_coordinator_;
    case Step::kFindInput:
    case Step::kFindTransactionCoordinator:
    case Step::kFindGroupCoordinator:
    case Step::kIdle:
    case Step::kFinished:
      break;
  }
  return std::next(cluster.nodes.begin(), start_count_ % std::ssize(cluster.nodes))->first;
}

template <typename Request>
void Transformer::Send(Channel& channel, const Request& request) {
  receive_ = &Transformer::Receive<typename Request::Response>;
  channel.Send(request, client_.cluster().VersionOf(Request::kApiKey), 0);
}

void Transformer::SendStep(Channel& channel) {
  switch (step_) {
    case Step::kFindInput:
      return Send(channel, MakeMetadataRequest(input_topic_));
    case Step::kFindTransactionCoordinator:
      return Send(channel, proto::FindCoordinatorRequest{.key = transactional_id_,
                                                         .key_type = kTransactionKeyType});
    case Step::kFindGroupCoordinator:
      return Send(channel, proto::FindCoordinatorRequest{.key = options_.group});
    case Step::kFence:
      return Send(channel,
                  proto::InitProducerIdRequest{.transactional_id = transactional_id_,
                                               .transaction_timeout_ms = kTransactionTimeoutMs});
    case Step::kFetchOffset: {
      proto::OffsetFetchRequest request{.group_id = options_.group, .require_stable = true};
      request.topics.emplace().push_back({.name = input_topic_, .partition_indexes = {index_}});
      return Send(channel, request);
    }
    case Step::kFeed:
      return SendFeed(channel);
    case Step::kFetchInputs:
      return SendFetch(channel);
    case Step::kAddPartitions:
      return SendAddPartitions(channel);
    case Step::kProduce:
      return SendResults(channel);
    case Step::kAddOffsets:
      return Send(channel, proto::AddOffsetsToTxnRequest{.transactional_id = transactional_id_,
                                                         .producer_id = identity_.id,
                                                         .producer_epoch = identity_.epoch,
                                                         .group_id = options_.group});
    case Step::kCommitOffset:
      return SendOffset(channel);
    case Step::kEnd:
      if (commits_) offsets_.OnCommitSent(end_of_transaction());
      return Send(channel, proto::EndTxnRequest{.transactional_id = transactional_id_,
                                                .producer_id = identity_.id,
                                                .producer_epoch = identity_.epoch,
                                                .committed = commits_});
    case Step::kIdle:
    case Step::kFinished:
      break;
  }
}

// A feed that is stored twice does no harm: an input is known by its offset.
void Transformer::SendFeed(Channel& channel) {
  const int64_t time_ms = client_.part().clock->WallTimeMs();
  BatchBuilder builder;
  std::string value;
  while (builder.size_bytes() < kFeedBytes && builder.record_count() < kFeedRecords) {
    source_.Make({.run = client_.part().run}, &value);
    builder.Add(time_ms, std::nullopt, value);
  }
  const std::string batch = builder.Build();
  proto::ProduceRequest request{.acks = -1, .timeout_ms = options_.timeout_ms()};
  request.topic_data.push_back(
      {.name = input_topic_,
       .partition_data = {{.index = index_, .records = absl::string_view(batch)}}});
  Send(channel, request);
}

void Transformer::SendFetch(Channel& channel) {
  proto::FetchRequest request{.max_wait_ms = options_.fetch_max_wait_ms,
                              .min_bytes = 1,
                              .max_bytes = options_.fetch_max_bytes,
                              .isolation_level = kReadCommitted};
  request.topics.push_back(
      {.topic = input_topic_,
       .partitions = {{.partition = index_,
                       .fetch_offset = next_offset_ + std::ssize(inputs_),
                       .partition_max_bytes = options_.fetch_partition_bytes}}});
  Send(channel, request);
}

void Transformer::SendAddPartitions(Channel& channel) {
  proto::AddPartitionsToTxnRequest request{.v3_and_below_transactional_id = transactional_id_,
                                           .v3_and_below_producer_id = identity_.id,
                                           .v3_and_below_producer_epoch = identity_.epoch};
  auto& topic = request.v3_and_below_topics.emplace_back();
  topic.name = options_.topic;
  for (const auto& [partition, batch] : unacknowledged_) topic.partitions.push_back(partition);
  Send(channel, request);
}

void Transformer::SendResults(Channel& channel) {
  proto::ProduceRequest request{
      .transactional_id = transactional_id_, .acks = -1, .timeout_ms = options_.timeout_ms()};
  auto& topic = request.topic_data.emplace_back();
  topic.name = options_.topic;
  for (const auto& [partition, batch] : unacknowledged_) {
    if (channels_.ToLeader(partition) != &channel) continue;
    topic.partition_data.push_back({.index = partition, .records = absl::string_view(batch)});
  }
  Send(channel, request);
}

void Transformer::SendOffset(Channel& channel) {
  proto::TxnOffsetCommitRequest request{.transactional_id = transactional_id_,
                                        .group_id = options_.group,
                                        .producer_id = identity_.id,
                                        .producer_epoch = identity_.epoch};
  request.topics.push_back(
      {.name = input_topic_,
       .partitions = {{.partition_index = index_, .committed_offset = end_of_transaction()}}});
  Send(channel, request);
}

// --- Answers.

bool Transformer::OnResponse(Channel&, uint64_t, wire::Reader& reader) {
  return (this->*std::exchange(receive_, nullptr))(reader);
}

void Transformer::OnBroken(Channel& channel, const absl::Status& why,
                           const std::vector<uint64_t>& tags) {
  // A channel that the present step does not need reconnects by itself.
  const bool has_request_to_send = receive_ == nullptr && !is_idle() && !has_finished();
  if (tags.empty() && !(has_request_to_send && channels_.ToNode(NodeOfStep()) == &channel)) return;
  receive_ = nullptr;
  last_trouble_ = std::string(why.message());
  StartOver();
}

template <typename Response>
bool Transformer::Receive(wire::Reader& reader) {
  Response response;
  if (!response.Decode(reader, client_.cluster().VersionOf(Response::kApiKey))) return false;
  if (const ErrorCode error = Handle(response); error != ErrorCode::kNone) {
    OnError(Response::kApiKey, error);
  }
  return true;
}

void Transformer::OnError(ApiKey api, ErrorCode error) {
  last_trouble_ = absl::StrCat(ApiKeyName(api), ": ", ErrorCodeName(error));
  if (AsksForRetry(error)) {
    paused_until_ns_ = client_.NowNs() + kRepeatPauseNs;
    return;
  }
  if (!IsRetriable(error) && recorder_ != nullptr) recorder_->Error(last_trouble_, client_.NowNs());
  StartOver();
}

ErrorCode Transformer::Handle(const proto::MetadataResponse& response) {
  Cluster input;
  if (!ApplyMetadata(response, input_topic_, *client_.part().hosts, &input).ok() ||
      index_ >= std::ssize(input.leaders)) {
    return ErrorCode::kLeaderNotAvailable;
  }
  input_leader_ = input.leaders[static_cast<size_t>(index_)];
  step_ = Step::kFindTransactionCoordinator;
  return ErrorCode::kNone;
}

ErrorCode Transformer::Handle(const proto::FindCoordinatorResponse& response) {
  if (response.error_code != ErrorCode::kNone) return response.error_code;
  if (step_ == Step::kFindTransactionCoordinator) {
    transaction_coordinator_ = response.node_id;
    step_ = Step::kFindGroupCoordinator;
  } else {
    group_coordinator_ = response.node_id;
    step_ = Step::kFence;
  }
  return ErrorCode::kNone;
}

ErrorCode Transformer::Handle(const proto::InitProducerIdResponse& response) {
  if (response.error_code != ErrorCode::kNone) return response.error_code;
  identity_ = {response.producer_id, response.producer_epoch};
  next_sequences_.clear();
  step_ = Step::kFetchOffset;
  return ErrorCode::kNone;
}

ErrorCode Transformer::Handle(const proto::OffsetFetchResponse& response) {
  PartitionOffsets committed;
  const ErrorCode error = ReadCommittedOffsets(response, {index_}, committed);
  if (error != ErrorCode::kNone) return error;
  next_offset_ = std::max(committed.at(index_), start_offset_);
  offsets_.OnAssigned(start_count_, index_, next_offset_);
  inputs_.clear();
  if (is_finishing_) {
    step_ = Step::kFinished;
  } else {
    ChooseNextWork();
  }
  return ErrorCode::kNone;
}

ErrorCode Transformer::Handle(const proto::FetchResponse& response) {
  if (response.error_code != ErrorCode::kNone) return response.error_code;
  for (const auto& topic : response.responses) {
    for (const auto& answer : topic.partitions) {
      if (answer.error_code != ErrorCode::kNone) return answer.error_code;
      if (!TryTakeInputs(answer.records.bytes())) return ErrorCode::kInvalidRecord;
    }
  }
  ChooseNextWork();
  return ErrorCode::kNone;
}

bool Transformer::TryTakeInputs(absl::string_view batches) {
  while (batches.size() >= batch::kHeaderBytes && CheckBatchShape(batches) == BatchShape::kOk) {
    const RecordBatchView view(batches);
    if (view.codec_id() != static_cast<int>(Codec::kNone)) return false;
    RecordReader records(view, view.payload());
    for (Record record; records.Next(&record);) {
      const int64_t wanted_offset = next_offset_ + std::ssize(inputs_);
      if (record.offset < wanted_offset) continue;
      PayloadHeader header;
      const absl::string_view value = record.value.value_or("");
      if (record.offset > wanted_offset || OpenPayload(value, &header) != PayloadState::kOurs) {
        return false;
      }
      inputs_.emplace_back(value);
    }
    if (!records.ok()) return false;
    batches.remove_prefix(static_cast<size_t>(view.size_bytes()));
  }
  return true;
}

ErrorCode Transformer::Handle(const proto::AddPartitionsToTxnResponse& response) {
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    for (const auto& answer : topic.results_by_partition) {
      const ErrorCode error = answer.partition_error_code;
      if (error != ErrorCode::kNone && error != ErrorCode::kOperationNotAttempted) return error;
    }
  }
  step_ = Step::kProduce;
  return ErrorCode::kNone;
}

ErrorCode Transformer::Handle(const proto::ProduceResponse& response) {
  ErrorCode error = ErrorCode::kNone;
  for (const auto& topic : response.responses) {
    for (const auto& answer : topic.partition_responses) {
      if (answer.error_code != ErrorCode::kNone) {
        error = answer.error_code;
      } else if (step_ == Step::kFeed) {
        last_feed_offset_ = answer.base_offset;
      } else if (const auto sent = unacknowledged_.extract(answer.index)) {
        const int32_t record_count = RecordBatchView(sent.mapped()).record_count();
        client_.shared().NoteAcknowledged(answer.index, answer.base_offset + record_count);
      }
    }
  }
  if (step_ == Step::kFeed) {
    ChooseNextWork();
  } else if (unacknowledged_.empty()) {
    step_ = speaks_version_2() ? Step::kCommitOffset : Step::kAddOffsets;
  }
  return error;
}

ErrorCode Transformer::Handle(const proto::AddOffsetsToTxnResponse& response) {
  if (response.error_code == ErrorCode::kNone) step_ = Step::kCommitOffset;
  return response.error_code;
}

ErrorCode Transformer::Handle(const proto::TxnOffsetCommitResponse& response) {
  for (const auto& topic : response.topics) {
    for (const auto& answer : topic.partitions) {
      if (answer.error_code != ErrorCode::kNone) return answer.error_code;
    }
  }
  ending_ns_ = client_.NowNs();
  step_ = Step::kEnd;
  return ErrorCode::kNone;
}

ErrorCode Transformer::Handle(const proto::EndTxnResponse& response) {
  if (response.error_code != ErrorCode::kNone) return response.error_code;
  if (speaks_version_2()) {
    identity_ = {response.producer_id, response.producer_epoch};
    next_sequences_.clear();
  }
  const int64_t now_ns = client_.NowNs();
  if (commits_) {
    next_offset_ = end_of_transaction();
    inputs_.erase(inputs_.begin(), inputs_.begin() + options_.transaction_records);
    offsets_.OnCommitted(next_offset_);
    recorder_->Acknowledged(ending_ns_, now_ns);
  }
  recorder_->Done(std::exchange(intended_ns_, -1), begun_ns_, now_ns, commits_ ? value_bytes_ : 0);
  if (commits_) {
    ChooseNextWork();
  } else {
    step_ = Step::kFetchOffset;  // shows whether the broker has dropped the aborted offset
  }
  return ErrorCode::kNone;
}

}  // namespace gyre::load
