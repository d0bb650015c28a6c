#include "engine/network/processor/dispatcher.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/processor/login_limits.h"
#include "engine/network/processor/slot_steps.h"
#include "engine/network/request/send_buffer.h"

namespace gyre {

namespace {

// In a connection's share of a turn, a request of a pipelined run counts at least so much.
constexpr int64_t kPipelinedRequestBytes = ConnectionOptions::kSmallRequestBytes / 4;
// An answer outside the send buffer keeps a request object, so a run has 16 such answers at most.
constexpr int64_t kSeparateAnswerBytes = SendBuffer::kRunBytes / 16;
constexpr int64_t kEndsRun = SendBuffer::kRunBytes;
// A handler that answers later makes the peeking useless, so the waste must be small.
constexpr uint32_t kMaxPeekedRunRequests = 16;
// Some clients retry without a pause, and rely on the wait in front of the retry.
constexpr RateLimit kEndedWaitLimit = {.per_second = 10, .burst_ns = 2'000'000'000};

}  // namespace

Dispatcher::Dispatcher(ConnectionDriver& driver, const Turn& turn, ProcessorSeat& seat,
                       const ProcessorOptions& options, const Connection::Limits& limits,
                       RequestChannel& channel, RequestHandler& handler,
                       RequestMemory& request_memory, ResponseMemory& response_memory,
                       Receiver& receiver, Responder& responder, RunHandover& handover,
                       CloseLog& close_log, NetworkThread& thread, NetworkMetrics& metrics)
    : driver_(driver),
      turn_(turn),
      seat_(seat),
      options_(options),
      limits_(limits),
      channel_(channel),
      handler_(handler),
      request_memory_(request_memory),
      response_memory_(response_memory),
      receiver_(receiver),
      responder_(responder),
      handover_(handover),
      close_log_(close_log),
      thread_(thread),
      metrics_(metrics) {}

void Dispatcher::DispatchFrames(ConnectionSlot& slot) {
  if (!response_memory_.TryAdmit(slot)) return;
  if (MayPipeline(slot)) {
    const bool started = StartPipelined(slot);
    if (started || slot.next_request == nullptr) {
      AfterTaking(slot);
      if (started && draining_) slot.connection.BeginDrain();
      return;
    }
  }
  RequestRun run;
  int64_t bytes = 0;
  ConnectionRequest* const first = TakeRun(slot, &run, &bytes);
  if (first != nullptr && MayPeek(slot, *first)) PeekFrames(slot, first, &run, &bytes);
  AfterTaking(slot);
  if (first == nullptr) return;
  response_memory_.CountRequests(slot, first);
  for (ConnectionRequest* request = first; request != nullptr; request = request->next_in_run) {
    slot.output.Push(request);
  }
  first->run.first = first;
  first->run.sink = &seat_;
  first->run.count = run.count;
  first->run.lane = first->lane;
  first->run.peeked_bytes = run.peeked_bytes;
  // The answer of a lone request shows that the request started. Notices cannot wait for that
  // answer.
  first->run.wants_started_notice =
      run.count > 1 || !first->alone || responder_.push_sender() != nullptr;
  slot.connection.OnRunDispatched(static_cast<int32_t>(run.count), bytes,
                                  first->run.wants_started_notice, first->alone,
                                  slot.receive.in_body());
  // A connection's next request ends its grace period.
  if (draining_) slot.connection.BeginDrain();
  SendRun(slot, first);
}

void Dispatcher::AfterTaking(ConnectionSlot& slot) {
  request_memory_.ReturnGrant(slot);
  if (slot.receive.has_unseen()) {
    RequestMemory::Account memory(request_memory_, slot);
    slot.receive.MaybeShrinkFront(memory);
  }
  receiver_.ReportInput(slot, false);
  if (!slot.receive.has_unseen() && slot.next_request == nullptr) {
    slot.connection.OnInputExhausted();
  }
}

ConnectionRequest* Dispatcher::TakeRun(ConnectionSlot& slot, RequestRun* run, int64_t* bytes) {
  const auto room = static_cast<uint32_t>(slot.connection.run_room());
  ConnectionRequest* first = nullptr;
  ConnectionRequest* last = nullptr;
  while (run->count < room && (first == nullptr || slot.connection.has_byte_room(*bytes))) {
    ConnectionRequest* request = std::exchange(slot.next_request, nullptr);
    const bool may_have_frame = first == nullptr || slot.receive.has_unseen();
    if (request == nullptr && may_have_frame && MayTakeMore(slot)) {
      request =
          TakeFrame(slot, std::max(ConnectionOptions::kSmallRequestBytes, inline_request_ns_));
    }
    if (request == nullptr) break;
    const bool must_wait = request->alone && (first != nullptr || slot.connection.in_flight() > 0);
    if (must_wait || (first != nullptr && request->lane != first->lane)) {
      slot.next_request = request;
      slot.connection.SetNextAlone(request->alone);
      break;
    }
    slot.connection.SetNextAlone(false);
    if (first == nullptr) {
      first = request;
    } else {
      last->next_in_run = request;
    }
    request->first_in_run = first;
    last = request;
    ++run->count;
    *bytes += request->in_flight_bytes;
    if (request->alone) break;
  }
  return first;
}

ConnectionRequest* Dispatcher::TakeFrame(ConnectionSlot& slot, int64_t least_bytes) {
  RequestMemory::Account memory(request_memory_, slot);
  NetworkReceive::Frame frame;
  const char* reason = nullptr;
  NetworkReceive::Status status = slot.receive.Next(slot.decoder(), memory, &frame, &reason);
  if (memory.assembled_bytes > 0) metrics_.receive_assembled_bytes.Add(memory.assembled_bytes);
  if (slot.frame_late && status == NetworkReceive::Status::kNeedMore &&
      slot.receive.TakeUnfinished(&frame, memory)) {
    status = NetworkReceive::Status::kFrame;
  }
  if (status == NetworkReceive::Status::kNoMemory) request_memory_.Wait(slot, memory);
  if (status == NetworkReceive::Status::kInvalid) {
    RefuseFrame(slot, reason);
    slot.receive.Clear(memory);
  }
  if (status != NetworkReceive::Status::kFrame) return nullptr;
  ConnectionRequest* request = MakeRequest(slot, frame);
  slot.dispatch_bytes += std::max<int64_t>(request->frame_bytes(), least_bytes);
  CountFrames(slot, 1);
  return request;
}

void Dispatcher::CountFrames(ConnectionSlot& slot, int64_t count) {
  slot.traffic.requests += count;
  thread_.requests += count;
  metrics_.frames_received.Add(count);
}

void Dispatcher::RefuseFrame(ConnectionSlot& slot, const char* reason) {
  metrics_.frames_invalid.Increment();
  if (reason == Int32LengthPrefixed::kTlsHandshake) {
    // TLS libraries recognise text: Java asks "plaintext connection?", and OpenSSL reports "wrong
    // version number". An alert would suggest that this port speaks TLS.
    responder_.SendLastWords(slot, "This port speaks plaintext, not TLS.\n");
  }
  if (AwaitsLogin(slot)) {
    close_log_.Log(slot, absl::StrCat(reason, "; before the login a request may have ",
                                      MaxFrameBytes(slot) - kLengthBytes, " bytes"));
  } else {
    close_log_.Log(slot, reason);
  }
  slot.connection.CloseAfterFlush(CloseReason::kRefused);
}

ConnectionRequest* Dispatcher::MakeRequest(ConnectionSlot& slot, NetworkReceive::Frame& frame) {
  ConnectionRequest* request = NewRequest(slot, std::move(frame.payload),
                                          request_memory_.bounded() ? frame.charged_bytes : 0);
  request->SetBody(frame.is_body_piece, frame.remaining_body_bytes);
  request->TakeParse(frame.parse);
  Classify(slot, request);
  return request;
}

ConnectionRequest* Dispatcher::NewRequest(ConnectionSlot& slot, Buffer frame,
                                          int64_t charged_bytes) {
  ConnectionRequest* request = responder_.AcquireRequest();
  request->Fill(&channel_, &seat_, &slot.session, slot.index, slot.generation, std::move(frame),
                charged_bytes, turn_.now_ns);
  return request;
}

void Dispatcher::Classify(ConnectionSlot& slot, ConnectionRequest* request) {
  if (channel_.lane_count() > 1) {
    const int lane = handler_.LaneOf(*request);
    request->lane = lane > 0 && lane < channel_.lane_count() ? static_cast<uint8_t>(lane) : 0;
  }
  // A request taken under a limit of one stays alone when the limit is raised meanwhile.
  request->alone = limits_.max_in_flight == 1 || AwaitsLogin(slot) || handler_.RunsAlone(*request);
  if (limits_.max_in_flight > 1) {
    request->in_flight_bytes = std::max<int64_t>(request->in_flight_bytes, slot.answer_bytes);
  }
}

void Dispatcher::DropNextRequest(ConnectionSlot& slot) {
  ConnectionRequest* const request = std::exchange(slot.next_request, nullptr);
  if (request != nullptr) Discard(request);
}

void Dispatcher::MaybeEndWait(ConnectionSlot& slot) {
  ConnectionRequest* const request = slot.output.oldest_unanswered();
  if (request == nullptr || !request->alone || request->holds_up_next()) return;
  if (limits_.max_in_flight == 1) return;  // The bytes may be the request's own, if it was peeked.
  const Buffer* const next = slot.receive.PeekFront();
  if (next == nullptr || !handler_.EndsEarlierWait(next->view())) return;
  CreationRate& rate = ended_waits_[(slot.index * 31 + slot.generation) % ended_waits_.size()];
  if (rate.Available(kEndedWaitLimit, turn_.now_ns) == 0) return;
  rate.Record(kEndedWaitLimit, turn_.now_ns);
  request->OnHoldsUpNext();
}

void Dispatcher::Discard(ConnectionRequest* request) {
  request->ReleaseFrame();
  responder_.ReleaseRequest(request);
}

void Dispatcher::SendRun(ConnectionSlot& slot, ConnectionRequest* first) {
  if (options_.connection.dispatch == Dispatch::kInline && first->run.peeked_bytes == 0) {
    bool all_inline = true;
    for (ConnectionRequest* request = first; request != nullptr; request = request->next_in_run) {
      all_inline = all_inline && handler_.RunsInline(*request);
    }
    if (all_inline) return StartInline(slot, first);
  }
  handover_.Send(slot, first);
}

void Dispatcher::StartInline(ConnectionSlot& slot, ConnectionRequest* first) {
  ConnectionRequest* request = first;
  const int64_t begin_ns = channel_.clock().NowNs();
  int64_t started_ns = begin_ns;
  int64_t count = 0;
  while (request != nullptr) {
    ConnectionRequest* const next = request->next_in_run;
    request->times().dequeued_ns = started_ns;
    handler_.StartInline(RequestPtr(request));
    started_ns = channel_.clock().NowNs();
    ++count;
    if (request->MarkStarted(started_ns)) {
      // The start of a throttling is in the mailbox, and the response stays behind it.
      if (request->throttled()) {
        seat_.EnqueueResponse(request);
      } else {
        responder_.OnResponse(request, started_ns);
      }
    }
    request = next;
  }
  // A slow request may be an exception, so it counts as one share at most.
  const int64_t each_ns =
      std::min((started_ns - begin_ns) / count, ConnectionOptions::kInlineQuantumBytes);
  inline_request_ns_ += (each_ns - inline_request_ns_) / 4;
  slot.connection.OnRunStarted();
}

// --- pipelined runs ----------------------------------------------------------------

bool Dispatcher::MayPipeline(const ConnectionSlot& slot) const {
  return options_.connection.pipeline_inline_requests &&
         options_.connection.dispatch == Dispatch::kInline && slot.next_request == nullptr &&
         slot.output.oldest_unanswered() == nullptr && !AwaitsLogin(slot);
}

int64_t Dispatcher::RoomForAnswers() const {
  if (!response_memory_.budget().HasRoomAhead() || !request_memory_.HasRoomAhead()) return 0;
  return std::min<int64_t>(limits_.max_in_flight_bytes, SendBuffer::kRunBytes);
}

bool Dispatcher::StartPipelined(ConnectionSlot& slot) {
  ConnectionRequest* request = TakeInlineRequest(slot);
  if (request == nullptr) return false;
  const SendBuffer& send_buffer = responder_.send_buffer();
  int64_t room_bytes = RoomForAnswers();
  RunClock clock(channel_.clock());
  int64_t buffer_begin_ns = clock.last_ns();
  while (request != nullptr) {
    if (ConnectionRequest* const separate = StartIntoSendBuffer(slot, request, room_bytes, clock)) {
      room_bytes -= send_buffer.size_bytes();
      QueueSendBuffer(slot, buffer_begin_ns, separate->times().dequeued_ns);
      buffer_begin_ns = clock.Read();
      room_bytes -= QueueStarted(slot, separate, buffer_begin_ns);
    }
    const bool goes_on = send_buffer.size_bytes() < room_bytes && !clock.is_over() &&
                         slot.receive.has_unseen() && slot.next_request == nullptr;
    request = goes_on ? TakeInlineRequest(slot) : nullptr;
  }
  QueueSendBuffer(slot, buffer_begin_ns, clock.Read());
  // The time of a full run is the connection's share of a turn, and shorter runs add up.
  slot.dispatch_bytes += std::min(clock.used_ns(), RunClock::kMaxRunNs) *
                         ConnectionOptions::kInlineQuantumBytes / RunClock::kMaxRunNs;
  return true;
}

ConnectionRequest* Dispatcher::TakeInlineRequest(ConnectionSlot& slot) {
  if (!MayTakeMore(slot)) return nullptr;
  ConnectionRequest* const request = TakeFrame(slot, kPipelinedRequestBytes);
  if (request == nullptr || handler_.RunsInline(*request)) return request;
  slot.next_request = request;
  return nullptr;
}

ConnectionRequest* Dispatcher::StartIntoSendBuffer(ConnectionSlot& slot, ConnectionRequest* request,
                                                   int64_t room_bytes, RunClock& clock) {
  SendBuffer& send_buffer = responder_.send_buffer();
  // The log of slow requests needs the times of each request.
  const bool opens_buffer = options_.connection.slow_request_log_ms < 0;
  const int64_t quantum_bytes = QuantumBytes();
  FrameCursor frames(slot);
  int64_t refills = 0;
  for (;;) {
    request->times().dequeued_ns = clock.last_ns();
    if (opens_buffer) send_buffer.Open(request);
    handler_.StartInline(RequestPtr(request));
    clock.OnRequest();
    if (!opens_buffer || !send_buffer.Close()) break;
    responder_.OnAnswerInSendBuffer(slot, *request);
    if (send_buffer.size_bytes() >= room_bytes || slot.dispatch_bytes >= quantum_bytes ||
        clock.is_over() || !TryRefill(slot, frames, *request)) {
      Discard(std::exchange(request, nullptr));
      break;
    }
    ++refills;
    if (!handler_.RunsInline(*request)) {
      Classify(slot, request);
      slot.next_request = std::exchange(request, nullptr);
      break;
    }
    if (limits_.max_in_flight > 1) Classify(slot, request);
  }
  if (refills > 0) {
    slot.receive.SkipFront(frames.offset_bytes());
    CountFrames(slot, refills);
  }
  return request;
}

[[gnu::always_inline]] inline bool Dispatcher::TryRefill(ConnectionSlot& slot, FrameCursor& frames,
                                                         ConnectionRequest& request) {
  FrameCursor::Frame frame;
  // The last piece of a body would pass its mark on.
  if (request.frame_block() != frames.block() || request.is_body_piece() || !frames.Peek(&frame)) {
    return false;
  }
  if (request_memory_.bounded() && frame.charge_bytes > request.charged_bytes()) {
    RequestMemory::Account memory(request_memory_, slot);
    if (!memory.TryCharge(frame.charge_bytes - request.charged_bytes(), MemoryUse::kWhole)) {
      return false;
    }
    request.set_charged_bytes(frame.charge_bytes);
  }
  request.Refill(frame.payload, frame.payload_bytes);
  if (FrameParse* const parse = frames.Pass(frame)) request.TakeParse(parse);
  slot.dispatch_bytes += std::max<int64_t>(frame.payload_bytes, kPipelinedRequestBytes);
  return true;
}

void Dispatcher::QueueSendBuffer(ConnectionSlot& slot, int64_t begin_ns, int64_t end_ns) {
  if (responder_.send_buffer().answer_count() == 0) return;
  ConnectionRequest* const carrier = NewRequest(slot, Buffer(), 0);
  slot.output.Push(carrier);
  slot.connection.OnRunDispatched(1, 0, /*wants_started_notice=*/false, /*alone=*/false,
                                  slot.receive.in_body());
  responder_.OnSendBuffer(carrier, begin_ns, end_ns);
}

int64_t Dispatcher::QueueStarted(ConnectionSlot& slot, ConnectionRequest* request,
                                 int64_t started_ns) {
  slot.dispatch_bytes += ConnectionOptions::kSmallRequestBytes - kPipelinedRequestBytes;
  response_memory_.CountRequests(slot, request);
  slot.output.Push(request);
  const bool is_answered = request->MarkStarted(started_ns);
  const bool goes_on = is_answered && request->lets_next_start();
  // Under a higher limit of requests in flight, whole runs would follow a closing answer.
  const bool alone = request->alone || (is_answered && !goes_on);
  slot.connection.OnRunDispatched(1, request->in_flight_bytes, /*wants_started_notice=*/false,
                                  alone, slot.receive.in_body());
  if (!is_answered) return kEndsRun;
  if (request->throttled()) {
    seat_.EnqueueResponse(request);
    return kEndsRun;
  }
  const int64_t bytes = std::max(request->response().size_bytes(), kSeparateAnswerBytes);
  responder_.OnResponse(request, started_ns);
  // An answer that waits behind pushes slows its client down.
  return goes_on && slot.output.oldest_unanswered() == nullptr ? bytes : kEndsRun;
}

bool Dispatcher::MayPeek(const ConnectionSlot& slot, const ConnectionRequest& first) const {
  return options_.connection.pipeline_pool_requests && limits_.max_in_flight == 1 &&
         slot.receive.PeekFront() != nullptr && !slot.decoder().keeps_state() &&
         !AwaitsLogin(slot) && !slot.large_responses && RoomForAnswers() > 0 && !RunsInline(first);
}

void Dispatcher::PeekFrames(ConnectionSlot& slot, ConnectionRequest* first, RequestRun* run,
                            int64_t* bytes) {
  RequestMemory::Account memory(request_memory_, slot);
  if (memory.lent_too_many()) return;
  const Buffer& front = *slot.receive.PeekFront();
  FrameCursor frames(slot);
  FrameCursor::Frame peeked;
  ConnectionRequest* last = first;
  while (run->count < kMaxPeekedRunRequests && frames.Peek(&peeked)) {
    // The limit of requests in flight does not bound these objects.
    const int64_t charge_bytes = peeked.charge_bytes + int64_t{sizeof(ConnectionRequest)};
    if (!memory.TryCharge(charge_bytes, MemoryUse::kWhole)) return;
    NetworkReceive::Frame frame = {
        .payload =
            front.Slice(static_cast<uint32_t>(peeked.payload - front.data()), peeked.payload_bytes),
        .charged_bytes = charge_bytes};
    ConnectionRequest* const request = MakeRequest(slot, frame);
    if (request->lane != first->lane || RunsInline(*request)) return Discard(request);
    request->peeked_offset_bytes = frames.offset_bytes();
    frames.Pass(peeked);
    last = last->next_in_run = request;
    run->peeked_bytes = frames.offset_bytes();
    ++run->count;
    *bytes += request->in_flight_bytes;
  }
}

void Dispatcher::OnRunStarted(ConnectionSlot& slot, ConnectionRequest* first) {
  if (first->run.peeked_bytes > 0) {
    ConnectionRequest* request = first->run.unstarted;
    const uint32_t served_bytes =
        request == nullptr ? first->run.peeked_bytes : request->peeked_offset_bytes;
    int64_t served_count = first->run.count - 1;
    if (request != nullptr) slot.output.RemoveFrom(request);
    for (; request != nullptr; --served_count) {
      slot.connection.OnRequestWithdrawn(request->in_flight_bytes);
      Discard(std::exchange(request, request->next_in_run));
    }
    CountFrames(slot, served_count);
    // A closed connection has dropped its input.
    if (!slot.connection.closed()) {
      slot.receive.SkipFront(served_bytes);
      AfterTaking(slot);
    }
  }
  responder_.OnRunStarted(first);
}

// --- shares of a turn --------------------------------------------------------------

int64_t Dispatcher::QuantumBytes() const {
  const int64_t bytes = options_.connection.dispatch_quantum_bytes;
  if (options_.connection.dispatch != Dispatch::kInline) return bytes;
  return std::min(bytes, ConnectionOptions::kInlineQuantumBytes);
}

bool Dispatcher::MayTakeMore(ConnectionSlot& slot) {
  if (slot.dispatch_turn != turn_.number) {
    slot.dispatch_turn = turn_.number;
    slot.dispatch_bytes = 0;
  }
  if (slot.dispatch_bytes < QuantumBytes()) return true;
  slot.connection.SetYielded(true);
  yielded_.PushBack(&slot);
  metrics_.requests_yielded.Increment();
  return false;
}

void Dispatcher::ServeYielded() {
  IntrusiveList<ConnectionSlot, YieldTag> slots;
  slots.TakeAll(&yielded_);
  while (ConnectionSlot* slot = slots.PopFront()) {
    slot->connection.SetYielded(false);
    driver_.Advance(*slot);
  }
}

void Dispatcher::StopWaiting(ConnectionSlot& slot) {
  LeaveLine<YieldTag>(slot);
  slot.connection.SetYielded(false);
}

}  // namespace gyre
