#include "tools/load/kafka/consumer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/fetch.h"
#include "proto/wire/error_code.h"

namespace gyre::load {
namespace {

constexpr int64_t kRetryPauseNs = 50'000'000;

}  // namespace

Consumer::Consumer(KafkaClient& client, const std::vector<int32_t>& partitions, ConsumerMode mode)
    : client_(client), options_(client.options()), mode_(mode), channels_(client, *this) {
  for (const int32_t partition : partitions) {
    positions_.push_back(
        {partition, client.shared().start_offsets[static_cast<size_t>(partition)]});
  }
}

void Consumer::Assign(const std::map<int32_t, int64_t>& offsets) {
  ++assignment_count_;
  positions_.clear();
  for (const auto& [partition, offset] : offsets) positions_.push_back({partition, offset});
}

void Consumer::Open() {
  for (const Position& position : positions_) channels_.ToLeader(position.partition);
  channels_.Turn(client_.NowNs());
}

bool Consumer::ready() const {
  return std::all_of(positions_.begin(), positions_.end(), [this](const Position& position) {
    const Channel* const channel = const_cast<ChannelSet&>(channels_).ToLeader(position.partition);
    return channel != nullptr && channel->up();
  });
}

void Consumer::Start(Recorder* recorder) { recorder_ = recorder; }

void Consumer::Turn(int64_t now_ns) {
  channels_.Turn(now_ns);
  std::map<Channel*, std::vector<size_t>> wanted;
  for (size_t i = 0; i < positions_.size(); ++i) {
    // The order rotates, so that one partition's backlog cannot starve the others.
    const size_t at = (i + rotation_) % positions_.size();
    if (positions_[at].paused_until_ns > now_ns) continue;
    Channel* const channel = channels_.ToLeader(positions_[at].partition);
    if (channel == nullptr || !channel->up() || under_way_[channel].is) continue;
    wanted[channel].push_back(at);
  }
  for (const auto& [channel, indices] : wanted) SendFetch(*channel, indices);
}

void Consumer::SendFetch(Channel& channel, const std::vector<size_t>& indices) {
  ++rotation_;
  proto::FetchRequest request;
  request.max_wait_ms = options_.fetch_max_wait_ms;
  request.min_bytes = options_.fetch_min_bytes;
  request.max_bytes = options_.fetch_max_bytes;
  if (options_.read_committed) request.isolation_level = kReadCommitted;
  auto& topic = request.topics.emplace_back();
  topic.topic = options_.topic;
  for (const size_t at : indices) {
    auto& partition = topic.partitions.emplace_back();
    partition.partition = positions_[at].partition;
    partition.fetch_offset = positions_[at].offset;
    partition.partition_max_bytes = options_.fetch_partition_bytes;
    positions_[at].acknowledged_end = client_.shared().AcknowledgedEnd(partition.partition);
  }
  channel.Send(request, client_.cluster().VersionOf(ApiKey::kFetch), assignment_count_);
  under_way_[&channel] = {client_.NowNs(), true};
}

Consumer::Position* Consumer::PositionOf(int32_t partition) {
  const auto found = std::partition_point(
      positions_.begin(), positions_.end(),
      [partition](const Position& position) { return position.partition < partition; });
  return found != positions_.end() && found->partition == partition ? &*found : nullptr;
}

void Consumer::OnRecord(const PayloadHeader& header, int64_t bytes) {
  if (mode_ == ConsumerMode::kMeasureRecords) {
    recorder_->Done(header.intended_ns, header.made_ns, now_ns_, bytes);
  }
}

bool Consumer::OnResponse(Channel& channel, uint64_t tag, wire::Reader& reader) {
  const Under under = std::exchange(under_way_[&channel], Under());
  if (tag != assignment_count_) return true;
  proto::FetchResponse response;
  if (!response.Decode(reader, client_.cluster().VersionOf(ApiKey::kFetch))) return false;
  now_ns_ = client_.NowNs();
  client_.shared().incidents.OnThrottled("fetch", response.throttle_time_ms);
  if (response.error_code != ErrorCode::kNone) {
    ReportError(response.error_code);
    for (Position& position : positions_) position.paused_until_ns = now_ns_ + kRetryPauseNs;
    return true;
  }
  PartitionReader::Read sum;
  for (const auto& topic : response.responses) {
    if (topic.topic != options_.topic) return false;
    for (const auto& answer : topic.partitions) {
      Position* const found = PositionOf(answer.partition_index);
      if (found == nullptr) return false;
      if (answer.error_code != ErrorCode::kNone) {
        OnPartitionError(*found, answer.error_code);
        continue;
      }
      const PartitionReader::Read read = Consume(*found, answer);
      if (read.malformed) return false;
      sum.records += read.records;
      sum.bytes += read.bytes;
    }
  }
  if (mode_ == ConsumerMode::kMeasureFetches && sum.records > 0 && recorder_ != nullptr) {
    recorder_->Done(under.sent_ns, under.sent_ns, now_ns_, sum.bytes, sum.records);
  }
  return true;
}

PartitionReader::Read Consumer::Consume(Position& position,
                                        const proto::FetchResponse::Partition& answer) {
  const int64_t end_offset =
      options_.read_committed ? answer.last_stable_offset : answer.high_watermark;
  absl::Span<const AbortedInFetch> aborted;
  if (answer.aborted_transactions.has_value()) aborted = *answer.aborted_transactions;
  const auto index = static_cast<size_t>(position.partition);
  const bool reads_any_run = mode_ == ConsumerMode::kMeasureFetches;
  CheckedPartition& checked = client_.shared().partitions[index];
  MutexLock lock(checked.mutex);
  const PartitionReader::Read read = checked.reader.OnFetched(
      answer.records.bytes(), reads_any_run ? 0 : client_.part().run, this, aborted);
  if (read.end_offset > position.offset) {
    position.offset = read.end_offset;
    if (on_advance_) on_advance_(position.partition, position.offset);
  }
  // Only with acks=all does an acknowledged record lie below the high watermark.
  const bool is_searched = options_.acks == -1 && position.offset >= answer.high_watermark;
  checked.searched_end = is_searched ? position.acknowledged_end : 0;
  const int64_t start = client_.shared().start_offsets[index];
  const bool is_at_end = read.records == 0 && position.offset >= end_offset;
  if (reads_any_run && options_.at_end == AtEnd::kRewind && is_at_end && end_offset > start) {
    position.offset = start;
    checked.reader.Rewind(start);
  }
  return read;
}

void Consumer::ReportError(ErrorCode error) {
  if (recorder_ == nullptr) return client_.shared().incidents.OnRefused("fetch", error);
  recorder_->Error(absl::StrCat("fetch: ", ErrorCodeName(error)), now_ns_);
}

void Consumer::OnPartitionError(Position& position, ErrorCode error) {
  if (IsRetriable(error) && error != ErrorCode::kCorruptMessage) {
    client_.shared().incidents.OnRefused("fetch", error);
    client_.AskForMetadata();
    position.paused_until_ns = now_ns_ + kRetryPauseNs;
    return;
  }
  // After an error such as OFFSET_OUT_OF_RANGE, the wanted records cannot be read any more.
  position.paused_until_ns = INT64_MAX;
  ReportError(error);
  CheckedPartition& checked = client_.shared().partitions[static_cast<size_t>(position.partition)];
  MutexLock lock(checked.mutex);
  checked.is_unreadable = true;
}

void Consumer::OnBroken(Channel& channel, const absl::Status&, const std::vector<uint64_t>&) {
  under_way_[&channel] = Under();
  client_.AskForMetadata();
}

bool Consumer::AllReadTo(const std::vector<int64_t>& ends) const {
  return std::all_of(positions_.begin(), positions_.end(), [&](const Position& position) {
    return position.offset >= ends[static_cast<size_t>(position.partition)] ||
           position.paused_until_ns == INT64_MAX;
  });
}

}  // namespace gyre::load
