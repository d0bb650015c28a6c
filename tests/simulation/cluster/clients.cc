#include "tests/simulation/cluster/clients.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/record/batch_builder.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/init_producer_id.h"
#include "proto/list_offsets.h"
#include "proto/produce.h"

namespace gyre::sim {
namespace {

constexpr int16_t kClusterProduceVersion = 11;
constexpr int16_t kClusterFetchVersion = 12;
constexpr int16_t kClusterListOffsetsVersion = 7;
constexpr int16_t kClusterInitVersion = 4;

}  // namespace

// --- Producers.

std::string PartitionClient::DrawBatch(int64_t producer_id, int32_t base_sequence) {
  BatchBuilder builder(
      {.producer_id = producer_id,
       .producer_epoch = producer_id == kNoProducerId ? kNoProducerEpoch : int16_t{0},
       .base_sequence = base_sequence});
  for (int64_t count = random_.Between(1, 3); count > 0; --count) {
    builder.Add(clock_.WallTimeMs(), std::nullopt,
                absl::StrCat(random_.Next(), std::string(random_.Below(80), 'x')));
  }
  return builder.Build();
}

void PartitionClient::AskToProduce(const std::string& batch, int16_t acks) {
  proto::ProduceRequest request;
  request.acks = acks;
  // Some requests time out at the broker, and some at the client first.
  request.timeout_ms = static_cast<int32_t>(random_.Between(50, 1000));
  auto& topic = request.topic_data.emplace_back();
  topic.name = ledger_.topic();
  topic.partition_data.push_back(
      {.index = ledger_.partition(), .records = wire::RecordsView(batch)});
  client().Ask(request, kClusterProduceVersion);
}

void IdempotentProducer::Ask() {
  if (producer_id_ == kNoProducerId) {
    return client().Ask(proto::InitProducerIdRequest{.transactional_id = std::nullopt},
                        kClusterInitVersion);
  }
  if (batch_.empty()) {
    batch_ = DrawBatch(producer_id_, sequence_);
    is_last_batch_ = is_finishing_;
  }
  AskToProduce(batch_, -1);
}

void IdempotentProducer::OnAnswer() {
  if (producer_id_ == kNoProducerId) {
    const auto response = AnswerOf<proto::InitProducerIdResponse>(client(), kClusterInitVersion);
    if (response.error_code == ErrorCode::kNone) producer_id_ = response.producer_id;
    return;
  }
  const auto response = AnswerOf<proto::ProduceResponse>(client(), kClusterProduceVersion);
  const auto& answer = response.responses.at(0).partition_responses.at(0);
  VLOG(2) << clock_.NowMs() << " ms: " << ledger_.name() << " answers sequence " << sequence_
          << " with " << ErrorCodeName(answer.error_code) << ", offset " << answer.base_offset;
  ASSERT_NE(answer.error_code, ErrorCode::kOutOfOrderSequenceNumber)
      << "a committed batch is lost: " << ledger_.name() << " refuses the sequence that follows it";
  if (answer.error_code != ErrorCode::kNone) {
    EXPECT_TRUE(IsRetriable(answer.error_code))
        << ledger_.name() << " answers a Produce with " << ErrorCodeName(answer.error_code);
    ++total_["refused batches"];
    return;
  }
  ++total_["acknowledged batches"];
  ledger_.OnAcknowledged(answer.base_offset, batch_);
  sequence_ += RecordBatchView(batch_).record_count();
  batch_.clear();
  is_done_ = is_last_batch_;
}

void CarelessProducer::Ask() {
  is_done_ = is_finishing_;
  if (!is_done_) AskToProduce(DrawBatch(kNoProducerId, kNoSequence), 1);
}

// --- The consumer.

void PartitionConsumer::Ask() {
  if (request_ == Request::kFetch) {
    proto::FetchRequest request = {.max_wait_ms = 100, .min_bytes = 1};
    request.topics.push_back({.topic = ledger_.topic(),
                              .partitions = {{.partition = ledger_.partition(),
                                              .fetch_offset = next_offset_,
                                              .partition_max_bytes = 1 << 20}}});
    return client().Ask(request, kClusterFetchVersion);
  }
  proto::ListOffsetsRequest request = {.replica_id = -1};
  request.topics.push_back({ledger_.topic(),
                            {{.partition_index = ledger_.partition(),
                              .timestamp = request_ == Request::kLatestOffset ? -1 : -2}}});
  client().Ask(request, kClusterListOffsetsVersion);
}

void PartitionConsumer::OnAnswer() {
  if (request_ == Request::kFetch) {
    OnFetched();
  } else {
    OnOffsetListed();
  }
  is_done_ = is_finishing_ && next_offset_ >= ledger_.end_offset();
}

// A new leader's Fetch may show a lower high watermark for a moment, as in Kafka. Only ListOffsets
// waits until the leader has caught up (KIP-207).
void PartitionConsumer::OnFetched() {
  const auto response = AnswerOf<proto::FetchResponse>(client(), kClusterFetchVersion);
  const auto& answer = response.responses.at(0).partitions.at(0);
  if (random_.OneIn(3)) request_ = Request::kLatestOffset;
  if (answer.error_code == ErrorCode::kOffsetOutOfRange) request_ = Request::kEarliestOffset;
  if (answer.error_code != ErrorCode::kNone) return;
  high_watermark_ = std::max(high_watermark_, answer.high_watermark);
  for (const auto& [offset, batch] : SplitBatches(answer.records.bytes())) {
    EXPECT_EQ(offset, next_offset_) << ledger_.name();
    next_offset_ = RecordBatchView(batch).next_offset();
    EXPECT_LE(next_offset_, answer.high_watermark)
        << ledger_.name() << " shows uncommitted records";
    ledger_.OnRead(batch);
    ++total_["read batches"];
  }
}

void PartitionConsumer::OnOffsetListed() {
  const auto response = AnswerOf<proto::ListOffsetsResponse>(client(), kClusterListOffsetsVersion);
  const auto& answer = response.topics.at(0).partitions.at(0);
  const Request asked = std::exchange(request_, Request::kFetch);
  if (answer.error_code != ErrorCode::kNone) return;
  if (asked == Request::kEarliestOffset) {
    next_offset_ = std::max(next_offset_, answer.offset);
    return;
  }
  EXPECT_GE(answer.offset, high_watermark_)
      << "the high watermark of " << ledger_.name() << " fell";
  high_watermark_ = answer.offset;
}

}  // namespace gyre::sim
