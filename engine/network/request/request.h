// One frame on its way from a connection to a handler and back. The response
// travels in the same object, so replying cannot fail and allocates no node.
//
// A handler has it by a RequestPtr, the right to answer it: there is one, it is moved and
// not copied, and answering uses it up. So nobody answers twice, or what is another
// client's request by then, and none is forgotten.
//
// Threads: handoff. The processor fills it, the request channel hands it to one
// handler; from Start() until the answer it belongs to the handler's side.
// Owns: the frame's bytes until ReleaseFrame(), the response until it is sent.
#ifndef GYRE_ENGINE_NETWORK_REQUEST_REQUEST_H_
#define GYRE_ENGINE_NETWORK_REQUEST_REQUEST_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/ref_ptr.h"
#include "engine/memory/buffer.h"
#include "engine/network/frame_parse.h"
#include "engine/network/request/network_send.h"
#include "engine/network/request/receive_delay.h"
#include "engine/network/request/response.h"
#include "engine/network/request/send_buffer.h"
#include "engine/network/request/session.h"
#include "glog/logging.h"

namespace gyre {

class BufferAllocator;
class InlineLane;
class RequestChannel;

// Text or a number, as absl::StrCat takes them. A type that also converts to a NetworkSend is
// answered as that.
template <typename T>
concept AnswerPiece =
    std::is_constructible_v<absl::AlphaNum, const T&> && !std::is_convertible_v<T, NetworkSend>;

// Nanoseconds of the engine's clock; 0 = not reached.
struct RequestTimes {
  int64_t received_ns = 0;           // frame complete
  int64_t dequeued_ns = 0;           // a handler took it
  int64_t local_complete_ns = 0;     // Start() returned
  int64_t response_ready_ns = 0;     // Respond() called
  int64_t response_dequeued_ns = 0;  // the processor took the response
  int64_t sent_ns = 0;               // last byte handed to the kernel
  int64_t throttle_ns = 0;           // assigned by a quota; a duration
};

class Request : public ResponseNode {
 public:
  // The frame without its framing; valid until ReleaseFrame(), or the answer.
  absl::string_view frame() const {
    DCHECK(!is_gone()) << "the frame of a request that was answered";
    return frame_.view();
  }
  // A reference of one's own to the frame's bytes.
  Buffer frame_buffer() const {
    DCHECK(!is_gone()) << "the frame of a request that was answered";
    return frame_;
  }
  // The fields that a StatefulDecoder has marked in frame(); valid as long as frame() is. Empty
  // with other decoders, and for a piece of a body.
  Fields fields() const {
    return parse_ == nullptr ? Fields() : Fields(frame().data(), parse_->fields);
  }
  // A copy of a StatefulDecoder<State>'s state at the end of this frame.
  template <typename State>
  State decoder_state() const {
    CHECK(parse_ != nullptr) << "decoder_state() needs a StatefulDecoder on the listener";
    return parse_->StateAs<State>();
  }
  // Gives the frame's memory (and its bytes in the memory budget) back early.
  // Delayed operations call it before they wait.
  void ReleaseFrame();
  // Of a streamed frame (Verdict::WithBody): the head is a request, and each piece of the body is
  // another. Each needs an answer, usually ReplyNothing() until no byte of the body remains.
  bool is_body_piece() const { return is_body_piece_; }
  int64_t remaining_body_bytes() const { return remaining_body_bytes_; }
  // For RunsInline. False if earlier requests of the connection await the same decision.
  bool begins_run() const;

  Session& session() { return *session_; }
  const Session& session() const { return *session_; }
  RequestTimes& times() { return times_; }
  int64_t received_ns() const { return times_.received_ns; }
  // The lane of the connection's processor, for DelayedOperation::CheckInline. The lane is open
  // only with inline dispatch, and lives as long as the server.
  InlineLane* inline_lane() const;
  // Which API, for metrics; set by the handler. -1 = unknown.
  int16_t api = -1;
  int16_t api_version = -1;
  // Who asks, for log lines and /connections; set by the handler.
  ClientId client_id;
  // What the client runs, once it has said so and it was found well-formed; becomes the
  // session's with the reply.
  void SetClientSoftware(ClientSoftware software) {
    client_software_ = std::make_unique<const ClientSoftware>(std::move(software));
  }

  // Before the answer, at most once: the connection's next request is taken only when the
  // throttling is over, `duration_ns` from now (and this one answered, whichever is later). The
  // reply itself leaves at once, and requests that were taken before, up to max_in_flight, are
  // handled as ever. A duration that is not positive throttles nothing. A connection that is
  // closing or draining is not throttled.
  void Throttle(int64_t duration_ns);
  // The same with an end that the token's holder decides; `assigned_ns` is what the
  // metrics call its throttle time.
  ThrottleToken StartThrottling(int64_t assigned_ns);
  bool throttled() const { return throttled_; }

  // Marks a request that waits long, which then reserves no memory for its answer. A peer that has
  // closed keeps its socket until the answer. Calls `on_finished(*watcher)` once if the peer
  // finishes sending, or the connection ends, before the answer. The call comes on the processor,
  // or from here if the peer has finished already. It must not block, and may overlap the answer.
  // At most once, before the answer.
  void WatchPeer(RefPtr<RefCounted> watcher, void (*on_finished)(RefCounted& watcher));
  // Has WatchPeer's call also come when this request holds up the next one; see
  // RequestHandler::EndsEarlierWait. Before WatchPeer.
  void YieldToNextRequest() { MarkForYield(kYields); }
  // For a long poll whose next request would only wait: the processor need not wake for that
  // request before the result's End(), or ReceiveDelay::kMaxNs after the answer. Only inline
  // dispatch follows this hint. At most once, before the answer.
  RefPtr<ReceiveDelay> DelayNextRequest() { return next_delay_ = MakeRef<ReceiveDelay>(); }

 protected:
  friend class RequestPtr;

  Request() = default;
  ~Request() = default;

  struct Ending {
    bool closes_after = false;
    const char* close_reason = nullptr;
  };
  void Respond(ResponseKind response_kind, NetworkSend send, Ending ending);
  // True: the request is answered with the `size_bytes` that the caller now writes at `*to`.
  bool TryAnswerInSendBuffer(size_t size_bytes, char** to) {
    // The processor must see a request that has more to tell than its answer.
    if (throttled_ || client_software_ != nullptr || next_delay_ ||
        peer_state_.load(std::memory_order_relaxed) != PeerState::kUnwatched ||
        !SendBuffer::TryAnswer(this, size_bytes, to)) {
      return false;
    }
    marks_.store(kReplied, std::memory_order_relaxed);
    return true;
  }
  bool TryCopyToSendBuffer(const NetworkSend& send);
  bool SendThrottleStart(int64_t assigned_ns, int64_t end_ns);
  void MarkForYield(uint8_t mark);
  void EndWatch();

  Buffer frame_;
  std::unique_ptr<FrameParse> parse_;  // null until a decoder hands one over; kept for later lives
  int64_t charged_bytes_ = 0;          // in the memory budget, until ReleaseFrame()
  int64_t remaining_body_bytes_ = 0;
  Session* session_ = nullptr;
  RequestChannel* channel_ = nullptr;
  BufferAllocator* answer_buffers_ = nullptr;  // null: the heap
  RequestTimes times_;
  // What must both have happened before it goes back. They stay up until its next life.
  static constexpr uint8_t kStarted = 1;
  static constexpr uint8_t kReplied = 2;
  // A RequestPtr cannot be used so late; these find references that somebody kept.
  bool is_replied() const { return (marks_.load(std::memory_order_relaxed) & kReplied) != 0; }
  bool is_gone() const { return marks_.load(std::memory_order_relaxed) == (kStarted | kReplied); }
  std::atomic<uint8_t> marks_{0};
  bool throttled_ = false;
  bool is_body_piece_ = false;
  // The side that moves the state away from kWatched takes the reference in peer_watcher_.
  enum class PeerState : uint8_t { kUnwatched, kWatched, kFinished };
  std::atomic<PeerState> peer_state_{PeerState::kUnwatched};
  // The side that sets the second mark ends the watch. Relaxed: peer_state_ orders the watcher.
  static constexpr uint8_t kYields = 1;
  static constexpr uint8_t kHoldsUpNext = 2;
  std::atomic<uint8_t> yield_marks_{0};
  RefPtr<RefCounted> peer_watcher_;
  void (*on_peer_finished_)(RefCounted&) = nullptr;
  // On its way before the response, and taken before it.
  ThrottleSignal throttle_start_;
  NetworkSend response_;
  const char* close_reason_ = nullptr;
  bool closes_after_ = false;
  std::unique_ptr<const ClientSoftware> client_software_;
  RefPtr<ReceiveDelay> next_delay_;
};

// Threads: handoff, like the request; the answer may be given on any.
// Owns: the right to answer. One that ends with it closes the connection, and says so in
// the log: else its client would wait for ever, and a drain with it.
class RequestPtr {
 public:
  RequestPtr() = default;
  explicit RequestPtr(Request* request) : request_(request) {}
  RequestPtr(RequestPtr&& other) noexcept : request_(std::exchange(other.request_, nullptr)) {}
  RequestPtr& operator=(RequestPtr&& other) noexcept {
    RequestPtr taken(std::move(other));
    std::swap(request_, taken.request_);
    return *this;
  }
  ~RequestPtr() {
    if (request_ != nullptr) [[unlikely]]
      Forget();
  }

  // Null once it was answered, or moved from.
  explicit operator bool() const { return request_ != nullptr; }
  Request* operator->() const { return &**this; }
  Request& operator*() const {
    DCHECK(request_ != nullptr) << "a request that was answered or moved";
    return *request_;
  }

  // One of these, on any thread. It is null from then on, and references to the request, its
  // frame and its session are used no more. An answer given inside RequestHandler::Start
  // leaves when Start has returned. Of a null one: ends a debug build, else is logged and
  // dropped.
  //
  // Answers with a copy of the pieces, joined: Reply("$", value.size(), "\r\n", value, "\r\n").
  // The pieces may lie in the frame. On the processor, a small answer is written straight into the
  // connection's send buffer.
  template <AnswerPiece First, AnswerPiece... Rest>
  [[gnu::always_inline]] void Reply(const First& first, const Rest&... rest) {
    Write(absl::AlphaNum(first).Piece(), absl::AlphaNum(rest).Piece()...);
  }
  // Answers with buffers and file ranges; the large ones are not copied.
  void Reply(NetworkSend send) { Respond(ResponseKind::kSend, std::move(send), {}); }
  // When this has left no more requests of the connection are taken. Those that were taken
  // before, up to max_in_flight, are handled and answered, and then it is closed: with
  // max_in_flight 1 this is the last thing it sends.
  void ReplyThenClose(NetworkSend send) {
    Respond(ResponseKind::kSend, std::move(send), {true, nullptr});
  }
  template <AnswerPiece First, AnswerPiece... Rest>
  void ReplyThenClose(const First& first, const Rest&... rest) {
    RespondWithCopy({absl::AlphaNum(first).Piece(), absl::AlphaNum(rest).Piece()...},
                    {true, nullptr});
  }
  void ReplyNothing() { Respond(ResponseKind::kNoOp, NetworkSend(), {}); }
  // `reason` (static storage) is for the rate-limited log line.
  void CloseConnection(const char* reason) {
    Respond(ResponseKind::kCloseConnection, NetworkSend(), {false, reason});
  }

 private:
  // Inline, so that the copy of a literal is a few stores.
  template <typename... Views>
  [[gnu::always_inline]] void Write(Views... pieces) {
    char* to = nullptr;
    if (request_ == nullptr || !request_->TryAnswerInSendBuffer((pieces.size() + ...), &to)) {
      return RespondWithCopy({pieces...}, {});
    }
    ((to = std::copy_n(pieces.data(), pieces.size(), to)), ...);
    request_ = nullptr;
  }
  void RespondWithCopy(std::initializer_list<absl::string_view> pieces, Request::Ending ending);
  void Respond(ResponseKind response_kind, NetworkSend send, Request::Ending ending);
  void Forget();

  Request* request_ = nullptr;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_REQUEST_REQUEST_H_
