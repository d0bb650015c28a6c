#include "tests/simulation/transactions/readers.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "engine/record/record.h"
#include "engine/record/record_batch.h"
#include "gtest/gtest.h"
#include "proto/list_transactions.h"
#include "proto/offset_fetch.h"
#include "proto/wire/error_code.h"

namespace gyre::sim {
namespace {

constexpr int16_t kReaderFetchVersion = 12;
constexpr int16_t kReaderOffsetFetchVersion = 8;
constexpr int16_t kReaderListVersion = 0;
constexpr int64_t kReaderRestMs = 10;

}  // namespace

// --- RecordsReader -----------------------------------------------------------------

void RecordsReader::Ask() {
  is_last_read_ = is_finishing_;
  proto::FetchRequest request;
  request.max_wait_ms = is_last_read_ ? 0 : 30;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;
  request.isolation_level = 1;
  auto& topic = request.topics.emplace_back();
  topic.topic = kOutputTopic;
  // Small answers begin and end inside transactions.
  topic.partitions.push_back(
      {.partition = partition_, .fetch_offset = next_offset_, .partition_max_bytes = 300});
  client().Ask(request, kReaderFetchVersion);
}

void RecordsReader::OnAnswer() {
  const auto response = AnswerOf<proto::FetchResponse>(client(), kReaderFetchVersion);
  const auto& partition = response.responses.at(0).partitions.at(0);
  if (partition.error_code == ErrorCode::kOffsetOutOfRange) {
    is_done_ = true;
    return history_.Report(Anomaly::kLostWrite,
                           absl::StrCat("partition ", partition_, " ends below ", next_offset_));
  }
  if (partition.error_code != ErrorCode::kNone) return RestMs(1);
  if (partition.last_stable_offset < std::exchange(stable_offset_, partition.last_stable_offset) &&
      !expects_leader_changes_) {
    history_.Report(Anomaly::kWrongAnswer, absl::StrCat("the stable offset of partition ",
                                                        partition_, " fell to ", stable_offset_));
  }
  ReadBatches(partition.records.bytes(),
              partition.aborted_transactions.value_or(
                  std::vector<proto::FetchResponse::AbortedTransaction>()));
  is_done_ = is_last_read_ && next_offset_ >= stable_offset_;
  if (is_done_ && stable_offset_ != partition.high_watermark) {
    history_.Report(Anomaly::kHangingTransaction,
                    absl::StrCat("partition ", partition_, " hangs at ", stable_offset_));
  }
}

void RecordsReader::ReadBatches(absl::string_view bytes,
                                std::vector<proto::FetchResponse::AbortedTransaction> aborted) {
  std::ranges::sort(aborted, {}, &proto::FetchResponse::AbortedTransaction::first_offset);
  auto next_aborted = aborted.begin();
  std::set<int64_t> aborting;  // producer ids
  while (!bytes.empty()) {
    ASSERT_EQ(CheckBatchShape(bytes), BatchShape::kOk);
    const RecordBatchView batch(bytes);
    bytes.remove_prefix(static_cast<size_t>(batch.size_bytes()));
    for (; next_aborted != aborted.end() && next_aborted->first_offset <= batch.last_offset();
         ++next_aborted) {
      aborting.insert(next_aborted->producer_id);
    }
    RecordReader reader(batch, batch.payload());
    for (Record record; reader.Next(&record);) {
      const absl::string_view key = record.key.value_or("");
      if (batch.is_control()) {
        if (key == absl::string_view("\0\0\0\0", 4)) aborting.erase(batch.producer_id());
      } else if (!skips_aborted_ || !aborting.contains(batch.producer_id())) {
        history_.OnRecordRead(view_, partition_, record.offset, key);
      }
    }
    next_offset_ = batch.next_offset();
  }
}

// --- OffsetsReader -----------------------------------------------------------------

void OffsetsReader::Ask() {
  is_last_read_ = is_finishing_;
  const std::vector<History::Transaction>& transactions = history_.transactions();
  // Until the end only the latest transactions are of interest.
  constexpr size_t kLatestCount = 6;
  const size_t first =
      is_last_read_ ? 0 : std::max(transactions.size(), kLatestCount) - kLatestCount;
  asked_.clear();
  for (size_t number = first; number < transactions.size(); ++number) {
    if (!transactions[number].has_offset()) continue;
    asked_.push_back(
        {number, GroupOfTransaction(number), transactions[number].is_known_to_commit()});
  }
  if (asked_.empty()) {
    is_done_ = is_last_read_;
    return RestMs(kReaderRestMs);
  }
  proto::OffsetFetchRequest request;
  request.require_stable = true;
  for (const Asked& asked : asked_) {
    auto& group = request.groups.emplace_back();
    group.group_id = asked.group;
    group.topics.emplace().push_back({.name = kOutputTopic, .partition_indexes = {0}});
  }
  client().Ask(request, kReaderOffsetFetchVersion);
}

void OffsetsReader::OnAnswer() {
  const auto response = AnswerOf<proto::OffsetFetchResponse>(client(), kReaderOffsetFetchVersion);
  is_done_ = is_last_read_;
  for (const Asked& asked : asked_) {
    const auto group = std::ranges::find(response.groups, asked.group,
                                         &proto::OffsetFetchResponse::Group::group_id);
    ASSERT_NE(group, response.groups.end());
    if (group->error_code != ErrorCode::kNone) {
      is_done_ = false;
      continue;
    }
    const auto& partition = group->topics.at(0).partitions.at(0);
    if (partition.error_code == ErrorCode::kUnstableOffsetCommit) {
      if (is_last_read_) history_.Report(Anomaly::kHangingTransaction, asked.group + " hangs");
    } else if (partition.committed_offset == static_cast<int64_t>(asked.number)) {
      history_.OnOffsetRead(view_, asked.number);
    } else if (partition.committed_offset >= 0 || partition.error_code != ErrorCode::kNone) {
      history_.Report(Anomaly::kWrongAnswer, asked.group + " has an error or a foreign offset");
    } else if (asked.must_have_offset) {
      history_.OnOffsetMissed(asked.number);
    }
  }
  RestMs(kReaderRestMs);
}

// --- EndWaiter ---------------------------------------------------------------------

void EndWaiter::Ask() { client().Ask(proto::ListTransactionsRequest(), kReaderListVersion); }

void EndWaiter::OnAnswer() {
  const auto response = AnswerOf<proto::ListTransactionsResponse>(client(), kReaderListVersion);
  is_done_ = response.error_code == ErrorCode::kNone &&
             std::ranges::all_of(response.transaction_states, [](const auto& listed) {
               const absl::string_view state = listed.transaction_state;
               return state == "Empty" || state == "CompleteCommit" || state == "CompleteAbort";
             });
  RestMs(kReaderRestMs);
}

}  // namespace gyre::sim
