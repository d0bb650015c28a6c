#include "engine/broker/share/channel/share_protocols.h"

#include <map>
#include <set>
#include <utility>

#include "engine/broker/share/state/state_fields.h"
#include "engine/broker/share/state/state_merge.h"

namespace gyre {
namespace {

// By topic id and partition; a request has one group.
template <typename Value>
using BySharePartition = std::map<std::pair<Uuid, int32_t>, Value>;

BySharePartition<ShareState> MergeShareMessages(const std::vector<ShareStateMessage>& batch) {
  BySharePartition<ShareState> merged;
  for (const auto& [subject, state, done] : batch) {
    const auto [entry, is_first] =
        merged.try_emplace({subject.key.topic_id, subject.key.partition}, state);
    if (is_first) continue;
    ShareState& sum = entry->second;
    AdvanceStart(state, sum);
    sum.ranges.insert(sum.ranges.end(), state.ranges.begin(), state.ranges.end());
  }
  for (auto& [key, sum] : merged) sum.ranges = NormalizeRanges(sum.ranges, sum.start_offset);
  return merged;
}

}  // namespace

ShareStateMessage ShareStateMessage::Of(const ShareStateRequest& request, ShareStateDone done) {
  const ShareState& state = request.state;
  const bool initializes = request.kind == ShareStateRequest::Kind::kInitialize;
  return {
      {request.key, state.state_epoch, state.leader_epoch, initializes ? state.start_offset : 0},
      state,
      std::move(done)};
}

template <typename Api>
std::string ShareStateProtocol<Api>::Encode(const std::vector<Message>& batch, int16_t version) {
  Api request;
  if (!batch.empty()) request.group_id = batch.front().subject.key.group_id;
  for (const auto& [key, state] : MergeShareMessages(batch)) {
    if (request.topics.empty() || request.topics.back().topic_id != key.first) {
      request.topics.push_back({.topic_id = key.first});
    }
    auto fields = FieldsOfShareState<typename Api::Partition>(state);
    fields.partition = key.second;
    request.topics.back().partitions.push_back(std::move(fields));
  }
  return EncodeBody(request, version);
}

template <typename Api>
std::optional<std::vector<ShareStateResult>> ShareStateProtocol<Api>::Read(
    const std::vector<Message>& batch, const Api::Response& answer) {
  BySharePartition<const typename Api::Response::Partition*> answered;
  for (const auto& topic : answer.results) {
    for (const auto& each : topic.partitions) answered[{topic.topic_id, each.partition}] = &each;
  }
  std::vector<Result> results;
  for (const Message& message : batch) {
    const auto found = answered.find({message.subject.key.topic_id, message.subject.key.partition});
    if (found == answered.end()) return std::nullopt;
    Result& result = results.emplace_back(Result{found->second->error_code});
    if (result.error != ErrorCode::kNone) continue;
    result.state = ShareStateOfFields(*found->second);
    // Callers rely on the order of stored ranges, which no peer may break.
    result.state.ranges = NormalizeRanges(result.state.ranges, result.state.start_offset);
  }
  return results;
}

template struct ShareStateProtocol<proto::InitializeShareGroupStateRequest>;
template struct ShareStateProtocol<proto::ReadShareGroupStateRequest>;
template struct ShareStateProtocol<proto::WriteShareGroupStateRequest>;
template struct ShareStateProtocol<proto::DeleteShareGroupStateRequest>;
template struct ShareStateProtocol<proto::ReadShareGroupStateSummaryRequest>;

std::string LatestOffsetProtocol::Encode(const std::vector<Message>& batch, int16_t version) {
  constexpr int64_t kLatestTimestamp = -1;
  std::map<absl::string_view, std::set<int32_t>> by_topic;
  for (const Message& message : batch) {
    by_topic[message.subject.topic].insert(message.subject.partition);
  }
  Request request{.replica_id = -1};
  for (const auto& [name, indexes] : by_topic) {
    request.topics.push_back({.name = name});
    for (const int32_t index : indexes) {
      request.topics.back().partitions.push_back(
          {.partition_index = index, .timestamp = kLatestTimestamp});
    }
  }
  return EncodeBody(request, version);
}

std::optional<std::vector<LatestOffsetProtocol::Result>> LatestOffsetProtocol::Read(
    const std::vector<Message>& batch, const Request::Response& answer) {
  std::map<std::pair<absl::string_view, int32_t>, Result> answered;
  for (const auto& topic : answer.topics) {
    for (const auto& each : topic.partitions) {
      answered[{topic.name, each.partition_index}] = {each.error_code, each.offset};
    }
  }
  std::vector<Result> results;
  for (const Message& message : batch) {
    const auto found = answered.find({message.subject.topic, message.subject.partition});
    if (found == answered.end()) return std::nullopt;
    results.push_back(found->second);
  }
  return results;
}

}  // namespace gyre
