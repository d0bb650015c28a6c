#include "engine/broker/handlers/sasl/login_gate.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "engine/base/ref_ptr.h"
#include "engine/broker/handlers/cluster/api_versions.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/security/sasl/authenticator.h"
#include "engine/broker/security/sasl/sasl_listener.h"
#include "engine/broker/security/sasl/sasl_session.h"
#include "engine/network/request/login.h"
#include "engine/purgatory/delayed_operation.h"
#include "proto/api_versions.h"
#include "proto/frame.h"
#include "proto/sasl_authenticate.h"
#include "proto/sasl_handshake.h"

namespace gyre {
namespace {

struct SaslState : Login::State {
  explicit SaslState(SaslListener& own) : listener(own), session(own.offers()) {}

  SaslListener& listener;
  SaslSession session;
};

// Null if the broker has no SASL settings for the listener.
SaslState* StateOf(const Session& session, Authenticator* authenticator) {
  Login& login = *session.login();
  if (login.state() == nullptr && authenticator != nullptr) {
    SaslListener* const listener =
        authenticator->FindListener(session.listener->bound.listener_name);
    if (listener != nullptr) login.set_state(std::make_unique<SaslState>(*listener));
  }
  return static_cast<SaslState*>(login.state());
}

// Slows down a client that retries wrong credentials in a loop (KIP-306).
class DelayedFailure : public DelayedOperation {
 public:
  DelayedFailure(int64_t delay_ms, RequestPtr request, std::optional<Buffer> refusal)
      : DelayedOperation(delay_ms), request_(std::move(request)), refusal_(std::move(refusal)) {
    request_->ReleaseFrame();
  }

 private:
  bool TryComplete() override { return false; }
  void OnComplete() override {
    if (!refusal_) return OnDrop();
    request_.ReplyThenClose(NetworkSend(*std::move(refusal_)));
  }
  void OnDrop() override { request_.CloseConnection("the SASL login failed"); }

  RequestPtr request_;
  std::optional<Buffer> refusal_;
};

// Keeps the answer to a renewal's SaslHandshake apart from the answers before. If Java's client
// decrypts them together, the client overlooks the last answer and sleeps until its timeout.
class DelayedHandshake : public DelayedOperation {
 public:
  DelayedHandshake(RequestPtr request, Buffer answer)
      : DelayedOperation(kDelayMs), request_(std::move(request)), answer_(std::move(answer)) {}

 private:
  static constexpr int64_t kDelayMs = 50;

  bool TryComplete() override { return false; }
  void OnComplete() override { request_.Reply(NetworkSend(std::move(answer_))); }
  void OnDrop() override { OnComplete(); }

  RequestPtr request_;
  Buffer answer_;
};

// Translates one frame into an event of the SaslSession, and the session's answer into bytes.
class Passage {
 public:
  Passage(const BrokerServices& services, BufferAllocator& allocator, SaslState& state,
          RequestPtr& request)
      : services_(services),
        allocator_(allocator),
        listener_(state.listener),
        session_(state.session),
        request_(request) {}

  bool TryPass() {
    using Admission = SaslSession::Admission;
    const auto api = static_cast<ApiKey>(wire::Reader(request_->frame()).ReadInt16());
    // A request that arrived in time is not punished for its wait in the broker's queue.
    switch (session_.Admit(api, request_->times().received_ns / 1'000'000)) {
      case Admission::kServe:
        return true;
      case Admission::kGreeting:
        if (IsValidGreeting()) session_.OnGreeted();
        return true;
      case Admission::kHandshake:
        OnHandshake();
        break;
      case Admission::kToken:
        OnToken();
        break;
      case Admission::kRawToken:
        OnRawToken();
        break;
      case Admission::kInterruption:
        Finish(session_.OnInterruption());
        break;
      case Admission::kNotLoggedIn:
        request_.CloseConnection(
            "a request without a SASL login; set the client's security.protocol to this listener's "
            "SASL_SSL or SASL_PLAINTEXT");
        break;
      case Admission::kExpired:
        listener_.CountExpiry();
        request_.CloseConnection(
            "the SASL session has expired, and the client did not re-authenticate");
        break;
    }
    return false;
  }

 private:
  bool IsValidGreeting() {
    proto::ApiVersionsRequest greeting;
    if (!Decode(greeting)) return false;
    return CheckApiVersionsRequest(greeting, request_->api_version, services_.config) ==
           ErrorCode::kNone;
  }

  void OnHandshake() {
    proto::SaslHandshakeRequest handshake;
    if (!Decode(handshake)) return Finish(session_.OnMalformedRequest());
    const SaslAnswer answer =
        session_.OnHandshake(handshake.mechanism, request_->api_version, services_.clock.NowMs());
    proto::SaslHandshakeResponse response;
    for (const SaslOffer& offer : listener_.offers())
      response.mechanisms.push_back(SaslMechanismName(offer.mechanism));
    Reply(answer, response);
  }

  void OnToken() {
    proto::SaslAuthenticateRequest message;
    if (!Decode(message)) return Finish(session_.OnMalformedRequest());
    const SaslAnswer answer = session_.OnToken(message.auth_bytes, services_.clock.NowMs());
    proto::SaslAuthenticateResponse response;
    response.error_message = answer.error_message;
    response.auth_bytes = answer.token;
    response.session_lifetime_ms = answer.lifetime_ms;
    Reply(answer, response);
  }

  void OnRawToken() {
    const SaslAnswer answer = session_.OnToken(request_->frame(), services_.clock.NowMs());
    const size_t size_bytes = proto::kFrameSizePrefix + answer.token.size();
    Buffer frame = allocator_.Allocate(static_cast<uint32_t>(size_bytes));
    wire::Writer writer(frame.data(), size_bytes);
    writer.WriteInt32(static_cast<int32_t>(answer.token.size()));
    writer.WriteRaw(answer.token);
    Finish(answer, std::move(frame));
  }

  template <typename Message>
  bool Decode(Message& message) {
    // The engine applies this limit to the first login, but not to a re-authentication.
    if (std::ssize(request_->frame()) > request_->session().listener->login.max_frame_bytes)
      return false;
    wire::Reader reader(request_->frame());
    proto::RequestHeader header;
    if (!proto::DecodeRequestHeader(reader, header)) return false;
    const ServedApi& api = *std::ranges::find(services_.apis, Message::kApiKey, &ServedApi::key);
    const int16_t version = header.request_api_version;
    if (version < api.min_version || version > api.max_version) return false;
    request_->api = header.request_api_key;
    request_->api_version = version;
    request_->client_id.Set(header.client_id.value_or(""));
    correlation_id_ = header.correlation_id;
    return message.Decode(reader, version);
  }

  template <typename Response>
  void Reply(const SaslAnswer& answer, Response& response) {
    if (answer.kind == SaslAnswer::Kind::kDisconnect) return Finish(answer);
    response.error_code = answer.error;
    services_.metrics.errors.Count(Response::kApiKey, answer.error);
    const size_t size_bytes = proto::ResponseSize(response, request_->api_version);
    Buffer frame = allocator_.Allocate(static_cast<uint32_t>(size_bytes));
    wire::Writer writer(frame.data(), size_bytes);
    proto::EncodeResponse(writer, response, correlation_id_, request_->api_version);
    Finish(answer, std::move(frame));
  }

  void Finish(const SaslAnswer& answer, Buffer frame = Buffer()) {
    Login& login = *request_->session().login();
    listener_.Record(session_, answer, /*is_renewal=*/login.complete(), request_->session().peer);
    if (answer.kind == SaslAnswer::Kind::kLoggedIn && !login.complete())
      login.Complete("User:" + session_.user());
    if (!answer.closes()) return Send(std::move(frame));
    std::optional<Buffer> refusal;
    if (answer.kind == SaslAnswer::Kind::kRefuse) refusal = std::move(frame);
    services_.authenticator->delayed_answers().TryCompleteElseWatch(
        MakeRef<DelayedFailure>(listener_.failure_delay_ms(), std::move(request_),
                                std::move(refusal)),
        {});
  }

  void Send(Buffer frame) {
    const Session& connection = request_->session();
    const bool begins_renewal = connection.login()->complete() &&
                                static_cast<ApiKey>(request_->api) == ApiKey::kSaslHandshake;
    if (!begins_renewal || connection.listener->streams == nullptr)
      return request_.Reply(NetworkSend(std::move(frame)));
    services_.authenticator->delayed_answers().TryCompleteElseWatch(
        MakeRef<DelayedHandshake>(std::move(request_), std::move(frame)), {});
  }

  const BrokerServices& services_;
  BufferAllocator& allocator_;
  SaslListener& listener_;
  SaslSession& session_;
  RequestPtr& request_;
  int32_t correlation_id_ = 0;
};

}  // namespace

bool IsLoggedInByDelegationToken(const Session& session) {
  const SaslState* const state = HasLoginGate(session) ? StateOf(session, nullptr) : nullptr;
  return state != nullptr && state->session.is_by_delegation_token();
}

bool TryPassLoginGate(const BrokerServices& services, BufferAllocator& allocator,
                      RequestPtr& request) {
  SaslState* const state = StateOf(request->session(), services.authenticator);
  if (state != nullptr) return Passage(services, allocator, *state, request).TryPass();
  request.CloseConnection("the listener requires a login but has no SASL mechanism");
  return false;
}

}  // namespace gyre
