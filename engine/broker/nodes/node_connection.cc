#include "engine/broker/nodes/node_connection.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/version.h"
#include "engine/client/cluster.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"
#include "glog/logging.h"
#include "proto/frame.h"

namespace gyre {
namespace {

constexpr int64_t kFirstReconnectPauseNs = 20'000'000;
constexpr int64_t kLongestReconnectPauseNs = 250'000'000;
constexpr int64_t kLinkReviewNs = 100'000'000;
constexpr int64_t kNegotiationTimeoutNs = 10'000'000'000;
// Every Kafka that has KRaft serves this version.
constexpr int16_t kNegotiationVersion = 3;

std::string RemedyForNode(const absl::Status& failure, NodeKind kind) {
  const absl::string_view node = kind == NodeKind::kController ? "controller" : "broker";
  if (absl::IsUnimplemented(failure)) return absl::StrCat("upgrade that ", node);
  if (absl::IsDeadlineExceeded(failure)) {
    return absl::StrCat("check the load of the ", node, " and the network in between");
  }
  return absl::StrCat("check that a ", node, " listens there, with the same security protocol");
}

}  // namespace

// The memory of the last answer waits here for the next one, since a fresh block of megabytes costs
// more in page faults than the receive does.
class NodeConnection::SpareBuffer {
 public:
  struct Lent {
    explicit Lent(std::shared_ptr<SpareBuffer> spare) : lender(std::move(spare)) {
      lender->Swap(bytes);
    }
    ~Lent() { lender->Swap(bytes); }
    Lent(const Lent&) = delete;
    Lent& operator=(const Lent&) = delete;

    const std::shared_ptr<SpareBuffer> lender;
    std::string bytes;
  };

 private:
  void Swap(std::string& bytes) {
    MutexLock lock(mutex_);
    spare_.swap(bytes);
  }

  Mutex mutex_;
  std::string spare_ ABSL_GUARDED_BY(mutex_);
};

NodeConnection::NodeConnection(LinkOptions options, Context context)
    : options_(std::move(options)),
      context_(std::move(context)),
      spare_buffer_(std::make_shared<SpareBuffer>()) {}

void NodeConnection::Call(NodeCall call) {
  context_.mailbox->Post({.task = [self = shared_from_this(), call = std::move(call)]() mutable {
    if (self->is_shut()) return;
    const int64_t deadline_ns = self->context_.clock.NowNs() + call.options.timeout_ms * 1'000'000;
    self->calls_.push_back({std::move(call), deadline_ns});
  }});
}

void NodeConnection::Close() {
  is_closed_.store(true, std::memory_order_relaxed);
  context_.mailbox->Post({.task = [self = shared_from_this()] { self->Shut(); }});
}

void NodeConnection::Shut() {
  Disconnect();
  state_ = State::kShut;
  calls_.clear();
}

void NodeConnection::CheckInvariants() const {
  if (is_open()) CHECK(address_.has_value());
  if (state_ == State::kNegotiating) CHECK(sent_api_ == ApiKey::kApiVersions);
  if (state_ == State::kCalling) CHECK(!calls_.empty() && calls_.front().call.api == sent_api_);
  if (state_ == State::kShut) CHECK(calls_.empty());
  for (const Waiting& each : calls_) CHECK(each.call.done != nullptr);
  CHECK(rejection_.ok()) << "a rejected answer was not counted";
}

// --- turns -------------------------------------------------------------------------

void NodeConnection::Turn(int64_t now_ns) {
  if (calls_.empty() || is_closed_.load(std::memory_order_relaxed)) return;
  const bool is_review_due = now_ns >= review_at_ns_;
  if (is_review_due) review_at_ns_ = now_ns + kLinkReviewNs;
  if (is_review_due || state_ == State::kDown || state_ == State::kIdle) FollowAddress();
  EndOverdueCalls(now_ns, is_review_due);
  if (state_ == State::kNegotiating && now_ns >= negotiation_deadline_ns_) {
    Break(Failure(absl::StatusCode::kDeadlineExceeded, "no answer to ApiVersions"));
  }
  if (state_ == State::kDown && !calls_.empty() && now_ns >= connect_at_ns_) Connect(now_ns);
  while (state_ == State::kIdle && !calls_.empty()) SendFirstCall();
}

int64_t NodeConnection::NextTurnNs() const {
  if (calls_.empty()) return ThreadBody::kNever;
  const int64_t next_ns = std::min(review_at_ns_, calls_.front().deadline_ns);
  return state_ == State::kDown ? std::min(next_ns, connect_at_ns_) : next_ns;
}

void NodeConnection::FollowAddress() {
  std::optional<NodeAddress> wanted = options_.address();
  if (wanted == address_) return;
  // An answer that is on its way may still come while nobody knows the peer's successor.
  if (!wanted.has_value() && state_ == State::kCalling) return;
  const bool was_calling = state_ == State::kCalling;
  absl::Status replaced = Failure(absl::StatusCode::kUnavailable, "another node has taken over");
  Disconnect();
  address_ = std::move(wanted);
  connect_at_ns_ = pause_ns_ = 0;
  if (was_calling) FinishFirstCall(std::move(replaced));
}

void NodeConnection::EndOverdueCalls(int64_t now_ns, bool looks_at_all) {
  if (state_ == State::kCalling && now_ns >= calls_.front().deadline_ns) {
    Break(TimedOut(calls_.front().call));
  }
  const auto is_due = [now_ns](const Waiting& each) { return now_ns >= each.deadline_ns; };
  if (calls_.empty() || !(looks_at_all || is_due(calls_.front()))) return;
  if (std::ranges::none_of(calls_, is_due)) return;
  for (Waiting& each : std::exchange(calls_, {})) {
    if (!is_due(each)) {
      calls_.push_back(std::move(each));
      continue;
    }
    absl::Status failure = TimedOut(each.call);
    Report(failure);
    Finish(std::move(each.call), std::move(failure));
  }
}

// --- the connection ----------------------------------------------------------------

void NodeConnection::Connect(int64_t now_ns) {
  connect_at_ns_ = now_ns + std::max(pause_ns_, kFirstReconnectPauseNs);
  if (!address_.has_value()) return;
  const absl::StatusOr<NamedAddress> peer = context_.names.Find(address_->host, address_->port);
  // A look-up under way looks like a failed one, so the calls wait for their deadlines.
  lookup_failure_ = peer.ok() ? peer->look_up_failure : peer.status();
  if (!peer.ok()) {
    pause_ns_ = std::clamp(pause_ns_ * 2, kFirstReconnectPauseNs, kLongestReconnectPauseNs);
    return;
  }
  const absl::StatusOr<ConnectionHandle> connection =
      context_.client.Connect(context_.connector, *peer);
  if (!connection.ok()) return Break(absl::UnavailableError(connection.status().message()));
  connection_ = *connection;
  context_.connector.LimitFrames(connection_, options_.max_answer_bytes);
  state_ = State::kConnecting;
}

void NodeConnection::OnConnected() {
  lookup_failure_ = absl::OkStatus();
  proto::ApiVersionsRequest request;
  request.client_software_name = "gyred";
  request.client_software_version = kGyreVersion;
  Send(ApiKey::kApiVersions, kNegotiationVersion, EncodeBody(request, kNegotiationVersion));
  negotiation_deadline_ns_ = context_.clock.NowNs() + kNegotiationTimeoutNs;
  state_ = State::kNegotiating;
}

void NodeConnection::OnVersions(absl::string_view body) {
  wire::Reader reader(body);
  proto::ApiVersionsResponse response;
  if (!response.Decode(reader, kNegotiationVersion) || response.error_code != ErrorCode::kNone) {
    return Break(Failure(absl::StatusCode::kDataLoss, "no usable answer to ApiVersions"));
  }
  peer_apis_ = std::move(response.api_keys);
  state_ = State::kIdle;
}

void NodeConnection::OnClosed(const absl::Status& why) {
  // A peer may close an idle connection, and the next call then makes a new one.
  if (state_ == State::kIdle) return Disconnect();
  const bool keeps_code = absl::IsDataLoss(why) || absl::IsDeadlineExceeded(why);
  std::string message(why.message());
  if (!lookup_failure_.ok()) absl::StrAppend(&message, "; ", lookup_failure_.message());
  Break({keeps_code ? why.code() : absl::StatusCode::kUnavailable, message});
}

void NodeConnection::Break(const absl::Status& why) {
  // Calls that were not sent survive the loss of a working connection, but not a peer that refuses.
  const size_t failed_count = state_ == State::kCalling ? 1
                              : state_ == State::kIdle  ? 0
                                                        : calls_.size();
  Disconnect();
  pause_ns_ = std::clamp(pause_ns_ * 2, kFirstReconnectPauseNs, kLongestReconnectPauseNs);
  connect_at_ns_ = context_.clock.NowNs() + pause_ns_;
  Report(why);
  for (size_t i = 0; i < failed_count; ++i) FinishFirstCall(why);
}

void NodeConnection::Disconnect() {
  if (!is_open()) return;
  context_.connector.Close(connection_);
  state_ = State::kDown;
}

// --- calls -------------------------------------------------------------------------

void NodeConnection::SendFirstCall() {
  if (is_closed_.load(std::memory_order_relaxed)) return Shut();
  NodeCall& call = calls_.front().call;
  const CallOptions& wanted = call.options;
  const std::optional<int16_t> version =
      ChooseVersion(peer_apis_, {call.api, wanted.min_version, wanted.max_version, true});
  if (!version.has_value()) {
    absl::Status failure = Failure(absl::StatusCode::kUnimplemented,
                                   absl::StrCat("serves no ", ApiKeyName(call.api), " of version ",
                                                wanted.min_version, " to ", wanted.max_version));
    Report(failure);
    return FinishFirstCall(std::move(failure));
  }
  Send(call.api, *version, call.encode(*version));
  state_ = State::kCalling;
}

void NodeConnection::Send(ApiKey api, int16_t version, std::string body) {
  sent_api_ = api;
  sent_version_ = version;
  correlation_id_ = correlation_id_ == INT32_MAX ? 0 : correlation_id_ + 1;
  proto::RequestHeader header;
  header.request_api_key = static_cast<int16_t>(api);
  header.request_api_version = version;
  header.correlation_id = correlation_id_;
  header.client_id = context_.client.client_id;
  const int16_t header_version = proto::RequestHeaderVersion(api, version);
  const size_t header_bytes = header.EncodedSize(header_version);
  body.insert(0, proto::kFrameSizePrefix + header_bytes, '\0');
  wire::Writer writer(body.data(), proto::kFrameSizePrefix + header_bytes);
  writer.WriteInt32(static_cast<int32_t>(body.size() - proto::kFrameSizePrefix));
  header.Encode(writer, header_version);
  context_.connector.Send(connection_, std::move(body));
}

void NodeConnection::OnFrame(absl::string_view payload) {
  auto kept = std::make_shared<SpareBuffer::Lent>(spare_buffer_);
  payload = context_.connector.KeepFrame(payload, kept->bytes);
  wire::Reader reader(payload);
  proto::ResponseHeader header;
  if (state_ == State::kIdle ||
      !proto::DecodeResponseHeader(reader, sent_api_, sent_version_, header) ||
      header.correlation_id != correlation_id_) {
    return Break(Failure(absl::StatusCode::kDataLoss, "an answer that matches no request"));
  }
  const absl::string_view body = payload.substr(payload.size() - reader.remaining());
  if (state_ == State::kNegotiating) return OnVersions(body);
  state_ = State::kIdle;
  FinishFirstCall(NodeAnswer{sent_version_, body, std::move(kept)});
  if (state_ == State::kIdle) pause_ns_ = 0;
}

absl::Status NodeConnection::RejectAnswer(ApiKey api) {
  rejection_ =
      Failure(absl::StatusCode::kDataLoss, absl::StrCat("a malformed answer to ", ApiKeyName(api)));
  Break(rejection_);
  return rejection_;
}

void NodeConnection::FinishFirstCall(absl::StatusOr<NodeAnswer> result) {
  NodeCall call = std::move(calls_.front().call);
  calls_.pop_front();
  Finish(std::move(call), std::move(result));
}

void NodeConnection::Finish(NodeCall call, absl::StatusOr<NodeAnswer> result) {
  if (is_closed_.load(std::memory_order_relaxed)) return;
  const absl::Status status = result.status();
  call.done(std::move(result));
  context_.counts.Add(rejection_.ok() ? status : std::exchange(rejection_, absl::OkStatus()));
}

// --- messages ----------------------------------------------------------------------

absl::Status NodeConnection::Failure(absl::StatusCode code, absl::string_view what) const {
  if (!address_.has_value()) return {code, what};
  return {code, absl::StrCat(address_->ToString(), ": ", what)};
}

absl::Status NodeConnection::TimedOut(const NodeCall& call) const {
  std::string what = absl::StrCat("no answer to ", ApiKeyName(call.api), " within ",
                                  call.options.timeout_ms, " ms");
  if (!address_.has_value()) {
    absl::StrAppend(&what, options_.kind == NodeKind::kController
                               ? ", since no active controller is known"
                               : ", since the broker is not registered");
  } else if (!lookup_failure_.ok()) {
    absl::StrAppend(&what, "; ", lookup_failure_.message());
  } else if (state_ == State::kConnecting) {
    absl::StrAppend(&what, ", since the connection to ",
                    context_.connector.peer(connection_).host(), " is not established");
  }
  return Failure(absl::StatusCode::kDeadlineExceeded, what);
}

void NodeConnection::Report(const absl::Status& failure) {
  if (uint64_t held_back = 0; failure_lines_.TryTake(context_.clock.NowNs(), &held_back)) {
    LOG(WARNING) << options_.purpose << ": " << failure.message() << "; "
                 << RemedyForNode(failure, options_.kind) << HeldBackSuffix(held_back);
  }
}

}  // namespace gyre
