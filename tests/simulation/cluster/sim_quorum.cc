#include "tests/simulation/cluster/sim_quorum.h"

#include <algorithm>
#include <utility>

#include "engine/base/endian.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/concurrent/thread_runner.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "proto/api_info.h"
#include "proto/api_versions.h"
#include "proto/frame.h"
#include "proto/no_op_record.h"
#include "proto/wire/writer.h"

namespace gyre::sim {
namespace {

constexpr Uuid kQuorumTopicId = {0, 1};
constexpr int64_t kMaxCommitDelayMs = 6;

template <typename Request>
Request DecodeForQuorum(const proto::RequestHeader& header, wire::Reader& body) {
  Request request;
  const int16_t version = header.request_api_version;
  EXPECT_TRUE(version >= Request::kMinVersion && version <= Request::kMaxVersion &&
              request.Decode(body, version) && body.remaining() == 0)
      << "a malformed " << ApiKeyName(Request::kApiKey) << " of version " << version;
  return request;
}

template <typename Response>
std::string FrameOfAnswer(const proto::RequestHeader& header, const Response& response) {
  std::string frame(proto::ResponseSize(response, header.request_api_version), '\0');
  wire::Writer writer(frame.data(), frame.size());
  proto::EncodeResponse(writer, response, header.correlation_id, header.request_api_version);
  return frame;
}

proto::ApiVersionsResponse ControllerApis() {
  proto::ApiVersionsResponse response;
  for (const proto::ApiInfo& api : proto::AllApis()) {
    if (!api.on_controller_listener) continue;
    response.api_keys.push_back({static_cast<int16_t>(api.key), api.min_version, api.max_version});
  }
  return response;
}

template <typename Request>
typename Request::Response NotController(const Request&) {
  return {.error_code = ErrorCode::kNotController};
}

proto::CreateTopicsResponse NotController(const proto::CreateTopicsRequest& request) {
  proto::CreateTopicsResponse response;
  for (const auto& topic : request.topics) {
    response.topics.push_back({.name = topic.name, .error_code = ErrorCode::kNotController});
  }
  return response;
}

}  // namespace

SimQuorum::SimQuorum(uint64_t seed, const ControllerOptions& options, const Clock& clock,
                     SimNetwork& network, Outcome& total)
    : random_(seed),
      clock_(clock),
      network_(network),
      total_(total),
      log_(clock),
      controller_(random_.Next(), options, log_, clock, total),
      no_op_interval_ms_(random_.Between(100, 500)),
      max_answer_bytes_(size_t{256} << random_.Below(6)) {
  for (int voter = 0; voter < kVoterCount; ++voter) {
    const Address address = AddressOf(voter);
    listen_fds_[static_cast<size_t>(voter)] = network_.Listen(address.port, address.host);
  }
}

bool SimQuorum::Step() {
  bool worked = RunTimers();
  worked |= Accept();
  for (Connection& connection : connections_) worked |= Serve(connection);
  connections_.remove_if([](const Connection& connection) { return connection.fd < 0; });
  return worked;
}

int64_t SimQuorum::NextDeadlineNs() const {
  int64_t ms = leader_ < 0 ? election_end_ms_ : next_commit_ms_;
  if (is_active_) ms = std::min({ms, next_no_op_ms_, controller_.NextExpiryMs()});
  for (const Connection& connection : connections_) ms = std::min(ms, connection.deadline_ms);
  return ms == INT64_MAX ? ThreadBody::kNever : ms * 1'000'000;
}

// --- Elections and commits.

bool SimQuorum::RunTimers() {
  const int64_t now_ms = clock_.NowMs();
  if (leader_ < 0) {
    if (now_ms < election_end_ms_) return false;
    Elect();
  }
  if (is_active_) {
    controller_.FenceExpiredBrokers();
    if (now_ms >= next_no_op_ms_) {
      log_.Append({EncodeMetadataRecord(proto::NoOpRecord(), 0)});
      next_no_op_ms_ = now_ms + no_op_interval_ms_;
    }
  }
  if (log_.uncommitted_count() == 0) return false;
  if (next_commit_ms_ == INT64_MAX) {
    next_commit_ms_ = std::max(stall_end_ms_, now_ms + random_.Between(0, kMaxCommitDelayMs));
    return true;
  }
  if (now_ms < next_commit_ms_) return false;
  Commit();
  return true;
}

void SimQuorum::Elect() {
  leader_ = named_leader_ = static_cast<int>(random_.Below(kVoterCount));
  const size_t lost_count = random_.Below(log_.uncommitted_count() + 1);
  total_["lost metadata batches"] += static_cast<int64_t>(lost_count);
  log_.BeginEpoch(kFirstControllerId + leader_, lost_count);
  VLOG(1) << clock_.NowMs() << " ms: voter " << leader_ << " leads epoch " << log_.epoch()
          << " without " << lost_count << " batches";
}

void SimQuorum::Commit() {
  next_commit_ms_ = INT64_MAX;
  // A leader commits the batches of earlier epochs only together with a batch of its own.
  const size_t count = log_.uncommitted_count();
  log_.Commit(is_active_ && random_.OneIn(3) ? 1 + random_.Below(count) : count);
  if (!std::exchange(is_active_, true)) controller_.Activate();
}

void SimQuorum::StallCommits(int64_t ms) {
  stall_end_ms_ = clock_.NowMs() + ms;
  next_commit_ms_ = INT64_MAX;
}

void SimQuorum::FailOver(int64_t election_ms) {
  if (random_.OneIn(2)) {
    named_leader_ = -1;
  } else {
    for (Connection& connection : connections_) {
      if (connection.voter == leader_) Close(connection);
    }
  }
  leader_ = -1;
  is_active_ = false;
  election_end_ms_ = clock_.NowMs() + election_ms;
  StallCommits(0);
}

// --- Connections.

bool SimQuorum::Accept() {
  bool accepted_any = false;
  for (int voter = 0; voter < kVoterCount; ++voter) {
    const IoResult accepted = network_.Accept(listen_fds_[static_cast<size_t>(voter)]);
    if (!accepted.ok()) continue;
    connections_.push_back({.voter = voter, .fd = accepted.bytes()});
    accepted_any = true;
  }
  return accepted_any;
}

void SimQuorum::Close(Connection& connection) {
  network_.Close(connection.fd);
  connection = {};
}

bool SimQuorum::Serve(Connection& connection) {
  if (connection.fd < 0) return false;
  if (connection.answer) {
    connection.outgoing = connection.answer();
    if (connection.outgoing.empty()) return false;
    connection.answer = nullptr;
    connection.deadline_ms = INT64_MAX;
  }
  std::string& incoming = connection.incoming;
  char chunk[1024];
  const bool sends = !connection.outgoing.empty();
  const IoResult moved = sends ? network_.Send(connection.fd, connection.outgoing)
                               : network_.Receive(connection.fd, chunk, sizeof(chunk));
  if (moved.would_block()) return false;
  const auto size_bytes = static_cast<size_t>(moved.bytes());
  if (size_bytes == 0) {
    Close(connection);
  } else if (sends) {
    connection.outgoing.erase(0, size_bytes);
  } else if (incoming.append(chunk, size_bytes).size() >= 4) {
    const size_t frame_bytes = 4 + static_cast<size_t>(LoadBigEndian<int32_t>(incoming.data()));
    if (incoming.size() < frame_bytes) return true;
    EXPECT_EQ(incoming.size(), frame_bytes) << "a link has one call under way";
    connection.request = std::exchange(incoming, {}).substr(4);
    Dispatch(connection);
  }
  return true;
}

void SimQuorum::Dispatch(Connection& connection) {
  wire::Reader body(connection.request);
  proto::RequestHeader header;
  ASSERT_TRUE(proto::DecodeRequestHeader(body, header));
  const auto api = static_cast<ApiKey>(header.request_api_key);
  if (api == ApiKey::kApiVersions) {
    DecodeForQuorum<proto::ApiVersionsRequest>(header, body);
    connection.outgoing = FrameOfAnswer(header, ControllerApis());
  } else if (api == ApiKey::kFetch) {
    ServeFetch(connection, header, body);
  } else if (api == ApiKey::kFetchSnapshot) {
    const auto request = DecodeForQuorum<proto::FetchSnapshotRequest>(header, body);
    connection.outgoing = FrameOfAnswer(header, ReadSnapshot(connection.voter, request));
  } else if (api == ApiKey::kBrokerRegistration) {
    ServeWithController<proto::BrokerRegistrationRequest>(connection, header, body);
  } else if (api == ApiKey::kBrokerHeartbeat) {
    ServeWithController<proto::BrokerHeartbeatRequest>(connection, header, body);
  } else if (api == ApiKey::kAlterPartition) {
    ServeWithController<proto::AlterPartitionRequest>(connection, header, body);
  } else if (api == ApiKey::kAllocateProducerIds) {
    ServeWithController<proto::AllocateProducerIdsRequest>(connection, header, body);
  } else if (api == ApiKey::kCreateTopics) {
    ServeWithController<proto::CreateTopicsRequest>(connection, header, body);
  } else {
    ADD_FAILURE() << "the workload gives a broker no reason to send " << ApiKeyName(api);
  }
}

// A controller that resigns answers NOT_CONTROLLER, although its successor may commit the change.
template <typename Request>
void SimQuorum::ServeWithController(Connection& connection, const proto::RequestHeader& header,
                                    wire::Reader& body) {
  const auto request = DecodeForQuorum<Request>(header, body);
  std::string refusal = FrameOfAnswer(header, NotController(request));
  if (!is_active_ || connection.voter != leader_) {
    connection.outgoing = std::move(refusal);
    return;
  }
  std::string decision = FrameOfAnswer(header, controller_.Serve(request));
  connection.answer = [this, refusal = std::move(refusal), decision = std::move(decision),
                       epoch = log_.epoch(), end_offset = log_.end_offset()] {
    if (!is_active_ || log_.epoch() != epoch) return refusal;
    return log_.high_watermark() >= end_offset ? decision : std::string();
  };
}

// --- The metadata log.

ErrorCode SimQuorum::JudgeEpoch(int voter, int32_t epoch) const {
  EXPECT_TRUE(epoch >= 0 && epoch <= log_.epoch()) << "no leader has had epoch " << epoch;
  if (epoch < log_.epoch()) return ErrorCode::kFencedLeaderEpoch;
  return voter == leader_ ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

int64_t SimQuorum::KnownHighWatermark() const { return is_active_ ? log_.high_watermark() : -1; }

void SimQuorum::ServeFetch(Connection& connection, const proto::RequestHeader& header,
                           wire::Reader& body) {
  const auto request = DecodeForQuorum<proto::FetchRequest>(header, body);
  ASSERT_TRUE(request.topics.size() == 1 && request.topics[0].topic_id == kQuorumTopicId &&
              request.topics[0].partitions.size() == 1);
  EXPECT_LT(request.replica_state.replica_id, kFirstControllerId) << "a voter's id";
  EXPECT_EQ(request.cluster_id.value_or(kSimClusterId.ToString()), kSimClusterId.ToString());
  const auto& asked = request.topics[0].partitions[0];
  EXPECT_GE(asked.fetch_offset, 0);
  EXPECT_LE(asked.last_fetched_epoch, asked.current_leader_epoch);
  connection.deadline_ms = clock_.NowMs() + request.max_wait_ms;
  connection.answer = [this, &connection, header, request, first = KnownHighWatermark()] {
    return TryAnswerFetch(connection, header, request, first);
  };
}

std::string SimQuorum::TryAnswerFetch(const Connection& connection,
                                      const proto::RequestHeader& header,
                                      const proto::FetchRequest& request,
                                      int64_t first_high_watermark) {
  const auto& asked = request.topics[0].partitions[0];
  proto::FetchResponse::Partition answer;
  answer.error_code = JudgeEpoch(connection.voter, asked.current_leader_epoch);
  const bool is_served = answer.error_code == ErrorCode::kNone;
  answer.high_watermark = is_served ? KnownHighWatermark() : -1;
  std::string records;
  if (is_served && log_.Redirect(asked.fetch_offset, asked.last_fetched_epoch, answer)) {
    ++total_[answer.snapshot_id.epoch >= 0 ? "offered snapshots" : "diverged observers"];
  } else if (is_served) {
    records = log_.Read(asked.fetch_offset, max_answer_bytes_);
    const bool has_news =
        !records.empty() ||
        answer.high_watermark > std::min(first_high_watermark, asked.high_watermark);
    if (!has_news && clock_.NowMs() < connection.deadline_ms) return {};
    answer.records = wire::RecordsView(records);
  }
  proto::FetchResponse response;
  const std::string host = HostText(AddressOf(named_leader_).host);
  answer.current_leader.leader_epoch = log_.epoch();
  if (named_leader_ >= 0) {
    answer.current_leader.leader_id = kFirstControllerId + named_leader_;
    response.node_endpoints.push_back(
        {answer.current_leader.leader_id, host, AddressOf(named_leader_).port});
  }
  response.responses.push_back({.topic_id = kQuorumTopicId, .partitions = {std::move(answer)}});
  return FrameOfAnswer(header, response);
}

proto::FetchSnapshotResponse SimQuorum::ReadSnapshot(int voter,
                                                     const proto::FetchSnapshotRequest& request) {
  const auto& topic = request.topics.at(0);
  const auto& asked = topic.partitions.at(0);
  EXPECT_EQ(topic.name, "__cluster_metadata");
  const auto [end_offset, epoch] = std::pair(asked.snapshot_id.end_offset, asked.snapshot_id.epoch);
  const std::string* const bytes = log_.FindSnapshot(end_offset, epoch);
  // Kafka 4.4 fails to encode the partition's error, and answers like this instead.
  if (bytes == nullptr || JudgeEpoch(voter, asked.current_leader_epoch) != ErrorCode::kNone) {
    return {.error_code = ErrorCode::kUnknownServerError};
  }
  EXPECT_TRUE(asked.position >= 0 && asked.position < std::ssize(*bytes));
  const absl::string_view part =
      absl::ClippedSubstr(*bytes, static_cast<size_t>(asked.position), max_answer_bytes_);
  proto::FetchSnapshotResponse response;
  response.topics.push_back({topic.name,
                             {{.snapshot_id = {end_offset, epoch},
                               .current_leader = {kFirstControllerId + leader_, log_.epoch()},
                               .size = std::ssize(*bytes),
                               .position = asked.position,
                               .unaligned_records = wire::RecordsView(part)}}});
  return response;
}

}  // namespace gyre::sim
