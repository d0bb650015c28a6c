#include "tests/unit/broker/follower/model_leader.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/record/batch_builder.h"

namespace gyre {

void ModelLog::Add(int record_count, size_t value_bytes, int64_t gap) {
  std::string value = absl::StrCat(epoch, ":", added_count++);
  value.resize(std::max(value.size(), value_bytes), '.');
  BatchBuilder builder;
  for (int i = 0; i < record_count; ++i) builder.Add(1'700'000'000'000, "key", value);
  std::string bytes = builder.Build();
  const int64_t base_offset = end_offset() + gap;
  StoreBigEndian(bytes.data() + batch::kBaseOffsetAt, base_offset);
  StoreBigEndian(bytes.data() + batch::kLeaderEpochAt, epoch);
  batches.push_back({base_offset, base_offset + record_count, epoch, std::move(bytes)});
}

void ModelLog::DeleteBefore(int64_t offset) {
  start_offset = offset;
  high_watermark = std::max(high_watermark, offset);
  std::erase_if(batches, [&](const Batch& each) { return each.end_offset <= offset; });
}

std::string ModelLog::BytesFrom(int64_t offset) const {
  std::string bytes;
  for (const Batch& each : batches) {
    if (each.end_offset > offset) bytes += each.bytes;
  }
  return bytes;
}

proto::FetchResponse::DivergingEpoch ModelLog::EndOfEpoch(int32_t asked) const {
  int32_t found = asked;
  for (const Batch& each : batches) {
    if (each.epoch > asked) return {found, std::max(each.base_offset, start_offset)};
    found = each.epoch;
  }
  return {asked == epoch ? epoch : found, end_offset()};
}

bool ModelLeader::TryTake(const proto::FetchRequest& request) {
  if (request.session_epoch == 0) {
    session_.clear();
    session_id_ = keeps_sessions ? ++session_count_ : 0;
  } else if (request.session_id != session_id_ || request.session_epoch != next_epoch_) {
    return false;
  }
  next_epoch_ = request.session_epoch + 1;
  const auto index_of = [](const Cached& cached) { return cached.asked.partition; };
  for (const proto::FetchRequest::Topic& topic : request.topics) {
    for (const proto::FetchRequest::Partition& asked : topic.partitions) {
      const auto found = std::ranges::find(session_, asked.partition, index_of);
      (found == session_.end() ? session_.emplace_back() : *found).asked = asked;
    }
  }
  for (const proto::FetchRequest::ForgottenTopic& topic : request.forgotten_topics_data) {
    for (const int32_t index : topic.partitions) {
      std::erase_if(session_, [&](const Cached& cached) { return index_of(cached) == index; });
    }
  }
  return true;
}

std::optional<proto::FetchRequest::Partition> ModelLeader::Find(int32_t partition) const {
  for (const Cached& cached : session_) {
    if (cached.asked.partition == partition) return cached.asked;
  }
  return std::nullopt;
}

ErrorCode ModelLeader::CheckEpoch(int32_t partition, int32_t epoch) const {
  const ModelLog& log = logs_.at(static_cast<size_t>(partition));
  if (epoch < log.epoch) return ErrorCode::kFencedLeaderEpoch;
  if (epoch > log.epoch) return ErrorCode::kUnknownLeaderEpoch;
  return log.leader_id == id_ ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

proto::FetchResponse::Partition ModelLeader::Read(const proto::FetchRequest::Partition& asked,
                                                  int64_t room_bytes, bool is_first) {
  const ModelLog& log = logs_.at(static_cast<size_t>(asked.partition));
  proto::FetchResponse::Partition answer = {
      .partition_index = asked.partition,
      .error_code = CheckEpoch(asked.partition, asked.current_leader_epoch),
      .high_watermark = -1};
  if (answer.error_code != ErrorCode::kNone) return answer;
  if (asked.last_fetched_epoch >= 0 && asked.fetch_offset >= log.start_offset) {
    const proto::FetchResponse::DivergingEpoch end = log.EndOfEpoch(asked.last_fetched_epoch);
    if (end.epoch < asked.last_fetched_epoch || end.end_offset < asked.fetch_offset) {
      answer.diverging_epoch = end;
    }
  }
  const bool diverges = answer.diverging_epoch.epoch >= 0;
  if (!diverges &&
      (asked.fetch_offset < log.start_offset || asked.fetch_offset > log.end_offset())) {
    answer.error_code = ErrorCode::kOffsetOutOfRange;
    return answer;
  }
  answer.high_watermark = log.high_watermark;
  answer.log_start_offset = log.start_offset;
  if (diverges) return answer;
  std::string& bytes = records_.emplace_back(log.BytesFrom(asked.fetch_offset));
  if (bytes.empty()) return answer;
  // As in Kafka, the limit may cut a batch, but not the first batch of an answer.
  const int64_t first_bytes = RecordBatchView(bytes).size_bytes();
  int64_t limit = std::min<int64_t>(asked.partition_max_bytes, room_bytes);
  if (limit < first_bytes) limit = is_first ? first_bytes : 0;
  answer.records = absl::string_view(bytes).substr(0, static_cast<size_t>(limit));
  return answer;
}

proto::FetchResponse ModelLeader::Answer(const Uuid& topic_id, int64_t max_bytes) {
  records_.clear();
  proto::FetchResponse response = {.session_id = session_id_};
  std::vector<proto::FetchResponse::Partition> news;
  std::vector<Cached> served;
  int64_t size_bytes = 0;
  for (Cached& cached : std::exchange(session_, {})) {
    proto::FetchResponse::Partition answer =
        Read(cached.asked, max_bytes - size_bytes, size_bytes == 0);
    size_bytes += static_cast<int64_t>(answer.records.size());
    const bool has_moved = answer.high_watermark != cached.told_high_watermark ||
                           answer.log_start_offset != cached.told_start_offset;
    cached.told_high_watermark = answer.high_watermark;
    cached.told_start_offset = answer.log_start_offset;
    (answer.records.empty() ? session_ : served).push_back(cached);
    if (has_moved || !answer.records.empty() || answer.error_code != ErrorCode::kNone ||
        answer.diverging_epoch.epoch >= 0) {
      news.push_back(std::move(answer));
    }
  }
  session_.insert(session_.end(), served.begin(), served.end());
  if (!news.empty()) response.responses.push_back({.topic_id = topic_id, .partitions = news});
  return response;
}

proto::ListOffsetsResponse ModelLeader::Answer(const proto::ListOffsetsRequest& request) const {
  proto::ListOffsetsResponse response;
  for (const proto::ListOffsetsRequest::Topic& topic : request.topics) {
    response.topics.push_back({.name = topic.name});
    for (const proto::ListOffsetsRequest::Partition& asked : topic.partitions) {
      const ModelLog& log = logs_.at(static_cast<size_t>(asked.partition_index));
      response.topics.back().partitions.push_back(
          {.partition_index = asked.partition_index,
           .error_code = CheckEpoch(asked.partition_index, asked.current_leader_epoch),
           .offset = asked.timestamp == -1 ? log.end_offset() : log.start_offset});
    }
  }
  return response;
}

}  // namespace gyre
