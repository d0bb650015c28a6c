#include "engine/network/processor/dispatcher.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/processor/login_limits.h"
#include "engine/network/processor/slot_steps.h"

namespace gyre {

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
  RequestRun run;
  int64_t bytes = 0;
  ConnectionRequest* const first = TakeRun(slot, &run, &bytes);
  request_memory_.ReturnGrant(slot);
  receiver_.ReportInput(slot, false);
  if (!slot.receive.has_unseen() && slot.next_request == nullptr) {
    slot.connection.OnInputExhausted();
  }
  if (first == nullptr) return;
  response_memory_.CountRequests(slot, first);
  for (ConnectionRequest* request = first; request != nullptr; request = request->next_in_run) {
    slot.output.Push(request);
  }
  first->run.first = first;
  first->run.sink = &seat_;
  first->run.count = run.count;
  first->run.lane = first->lane;
  // The answer of a lone request shows that the request started. Notices cannot wait for that
  // answer.
  first->run.wants_started_notice = !first->alone || responder_.push_sender() != nullptr;
  slot.connection.OnRunDispatched(static_cast<int32_t>(run.count), bytes,
                                  first->run.wants_started_notice, first->alone,
                                  slot.receive.in_body());
  // A connection's first request ends its grace period.
  if (draining_) slot.connection.BeginDrain();
  SendRun(slot, first);
}

ConnectionRequest* Dispatcher::TakeRun(ConnectionSlot& slot, RequestRun* run, int64_t* bytes) {
  const auto room = static_cast<uint32_t>(slot.connection.run_room());
  ConnectionRequest* first = nullptr;
  ConnectionRequest* last = nullptr;
  while (run->count < room && (first == nullptr || slot.connection.has_byte_room(*bytes))) {
    ConnectionRequest* request = std::exchange(slot.next_request, nullptr);
    if (request == nullptr && MayTakeMore(slot)) request = TakeFrame(slot);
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

ConnectionRequest* Dispatcher::TakeFrame(ConnectionSlot& slot) {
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
  slot.dispatch_bytes += std::max(
      {int64_t{request->frame_bytes()}, ConnectionOptions::kSmallRequestBytes, inline_request_ns_});
  ++slot.traffic.requests;
  ++thread_.requests;
  metrics_.frames_received.Increment();
  return request;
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
  ConnectionRequest* request = responder_.AcquireRequest();
  request->Fill(&channel_, &seat_, &slot.session, slot.index, slot.generation,
                std::move(frame.payload), request_memory_.bounded() ? frame.charged_bytes : 0,
                turn_.now_ns);
  request->SetBody(frame.is_body_piece, frame.remaining_body_bytes);
  if (channel_.lane_count() > 1) {
    const int lane = handler_.LaneOf(*request);
    if (lane > 0 && lane < channel_.lane_count()) request->lane = static_cast<uint8_t>(lane);
  }
  // A request taken under a limit of one stays alone when the limit is raised meanwhile.
  request->alone = limits_.max_in_flight == 1 || AwaitsLogin(slot) || handler_.RunsAlone(*request);
  if (limits_.max_in_flight > 1) {
    request->in_flight_bytes = std::max<int64_t>(request->in_flight_bytes, slot.answer_bytes);
  }
  return request;
}

void Dispatcher::DropNextRequest(ConnectionSlot& slot) {
  ConnectionRequest* const request = std::exchange(slot.next_request, nullptr);
  if (request == nullptr) return;
  request->ReleaseFrame();
  responder_.ReleaseRequest(request);
}

void Dispatcher::SendRun(ConnectionSlot& slot, ConnectionRequest* first) {
  if (options_.connection.dispatch == Dispatch::kInline) {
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

bool Dispatcher::MayTakeMore(ConnectionSlot& slot) {
  if (slot.dispatch_turn != turn_.number) {
    slot.dispatch_turn = turn_.number;
    slot.dispatch_bytes = 0;
  }
  int64_t quantum_bytes = options_.connection.dispatch_quantum_bytes;
  if (options_.connection.dispatch == Dispatch::kInline) {
    quantum_bytes = std::min(quantum_bytes, ConnectionOptions::kInlineQuantumBytes);
  }
  if (slot.dispatch_bytes < quantum_bytes) return true;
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
