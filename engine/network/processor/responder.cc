#include "engine/network/processor/responder.h"

#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "engine/network/processor/slot_steps.h"
#include "glog/logging.h"

namespace gyre {

using uring::OpKind;

Responder::Responder(ConnectionDriver& driver, const Turn& turn, uring::Ring& ring,
                     ConnectionTable& table, const ProcessorOptions& options,
                     const Connection::Limits& limits, ResponseMemory& response_memory,
                     CloseLog& close_log, RequestMetrics& request_metrics, NetworkMetrics& metrics,
                     SlabPool& slab, ResponseSink& sink, ConnectionNotices* notices)
    : driver_(driver),
      turn_(turn),
      ring_(ring),
      table_(table),
      options_(options),
      limits_(limits),
      response_memory_(response_memory),
      close_log_(close_log),
      request_metrics_(request_metrics),
      metrics_(metrics),
      answer_buffers_(&slab),
      send_buffer_(slab, sink.letters_posted),
      sender_(*this, ring, slab, options, metrics) {
  if (notices == nullptr) return;
  PushSender::Host& host = *this;
  push_sender_ = std::make_unique<PushSender>(host, *notices, table, sink.letters_posted);
}

void Responder::OnResponse(ConnectionRequest* request, int64_t taken_ns) {
  request->times().response_dequeued_ns = taken_ns;
  request->ReleaseFrame();
  ConnectionSlot& slot = table_.At(request->slot());
  if (auto software = request->TakeClientSoftware()) [[unlikely]] {
    slot.session.software = std::move(software);
  }
  DCHECK(slot.open);
  DCHECK_EQ(slot.generation, request->generation());
  slot.last_progress_ns = turn_.now_ns;
  response_memory_.CountAnswer(slot, request);
  if (limits_.max_in_flight > 1) {
    const int64_t bytes = request->response().memory_bytes();
    slot.connection.OnInFlightBytes(bytes - request->in_flight_bytes);
    request->in_flight_bytes = bytes;
    slot.answer_bytes = static_cast<int32_t>(std::min<int64_t>(bytes, INT32_MAX));
  }
  if (request->tells_run_started) OnRunStarted(request->first_in_run);
  if (push_sender_ == nullptr || !push_sender_->TryDefer(slot, request))
    OnOutputReady(slot, request);
}

void Responder::OnOutputReady(ConnectionSlot& slot, ConnectionRequest* output) {
  const int32_t ready = slot.output.MarkReady(output);
  if (ready == 0) return;
  if (slot.connection.ready() == 0) {
    slot.send_pace.Begin(turn_.now_ns);
    slot.paced_sent_bytes = slot.traffic.sent_bytes;
  }
  slot.connection.OnResponsesReady(ready);
  // A request without an answer does not wait behind pushes: a peer may send while it reads
  // nothing.
  if (push_sender_ != nullptr && output->response_kind() == ResponseKind::kNoOp &&
      output != slot.output.front()) {
    slot.output.Remove(output);
    Finish(slot, output, true);
  }
}

void Responder::OnRunStarted(ConnectionRequest* first) {
  first->run_notice_pending = false;
  table_.At(first->slot()).connection.OnRunStarted();
  if (first->finished) ReleaseRequest(first);
}

void Responder::DropRun(ConnectionSlot& slot, ConnectionRequest* first) {
  first->run_notice_pending = false;
  for (ConnectionRequest* request = first; request != nullptr;) {
    OnResponse(std::exchange(request, request->next_in_run), turn_.now_ns);
  }
  slot.connection.OnRunStarted();
}

void Responder::Finish(ConnectionSlot& slot, ConnectionRequest* request, bool sent) {
  slot.last_progress_ns = turn_.now_ns;
  if (request->is_parcel) return push_sender_->FinishBatch(slot, request, sent);
  NoteClientId(slot, *request);
  request->times().sent_ns = sent ? turn_.now_ns : request->times().response_dequeued_ns;
  RecordTimes(slot, request);
  if (request->closes_after()) slot.connection.CloseAfterFlush(CloseReason::kClosedByHandler);
  slot.connection.OnResponseSent(request->in_flight_bytes);
  // A frame that came meanwhile had to wait: its time begins now.
  RestartFrameClock(slot, turn_.now_ns);
  RefPtr<ReceiveDelay> delay = request->TakeNextDelay();
  // The end of a delay comes through the inline lane.
  if (delay && sent && delays_ != nullptr && options_.connection.dispatch == Dispatch::kInline) {
    delays_->MaybeBegin(slot, std::move(delay), *request->inline_lane());
  }
  ReleaseRequest(request);
}

void Responder::RecordTimes(ConnectionSlot& slot, ConnectionRequest* request) {
  const RequestSpans spans = RequestSpans::Of(request->times());
  if (!request->carried.empty()) {
    for (const auto [api, count] : request->carried)
      request_metrics_.RecordTimes(api, spans, count);
    return request->carried.clear();
  }
  request_metrics_.Record(request->api, request->api_version, spans, request->frame_bytes());
  if (const int64_t slow_ms = options_.connection.slow_request_log_ms;
      slow_ms >= 0 && spans.total_ns >= slow_ms * 1'000'000) [[unlikely]] {
    slow_log_.Log(request_metrics_.NameOf(request->api), *request, spans, slot.session,
                  turn_.now_ns);
  }
}

void Responder::ReleaseRequest(ConnectionRequest* request) {
  if (request->budget_bytes != 0) response_memory_.Hold(table_.At(request->slot()), request, 0);
  request->ReleaseResponse();
  // The run's node is still out: the notice brings the object back.
  request->finished = true;
  if (!request->run_notice_pending) requests_.Release(request);
}

int64_t Responder::requests_awaiting_answer() const {
  int64_t count = 0;
  requests_.ForEach(
      [&count](const ConnectionRequest& request) { count += request.awaits_answer() ? 1 : 0; });
  return count;
}

// --- answers in the send buffer ------------------------------------------------------

void Responder::CountInSendBuffer(const ConnectionRequest& request) {
  request_metrics_.Count(request.api, request.api_version, request.frame_bytes());
  const auto known = std::ranges::find(send_buffer_apis_, request.api, &ApiCount::api);
  if (known == send_buffer_apis_.end()) return send_buffer_apis_.push_back({request.api, 1});
  ++known->count;
}

void Responder::OnSendBuffer(ConnectionRequest* carrier, int64_t begin_ns, int64_t end_ns) {
  // The times are those of an average request in the middle of the run.
  const int64_t each_ns = (end_ns - begin_ns) / send_buffer_.answer_count();
  RequestTimes& times = carrier->times();
  times.dequeued_ns = begin_ns + (end_ns - begin_ns - each_ns) / 2;
  times.local_complete_ns = times.dequeued_ns + each_ns;
  if (!send_buffer_apis_.empty()) carrier->carried.swap(send_buffer_apis_);
  const uint64_t pushes_before = send_buffer_.pushes_before();
  carrier->CarryAnswers(send_buffer_.Take(), pushes_before);
  OnResponse(carrier, end_ns);
}

// --- sending ---------------------------------------------------------------------

void Responder::SendLastWords(ConnectionSlot& slot, absl::string_view text) {
  if (slot.stream != nullptr || slot.traffic.sent_bytes > 0 || !slot.output.empty() ||
      send_buffer_.answer_count() > 0) {
    return;
  }
  iovec part = {const_cast<char*>(text.data()), text.size()};
  msghdr message = {};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  slot.traffic.sent_bytes += ring_.SendMessageNow(slot.fd, message).bytes();
}

ConnectionSlot* Responder::OnZeroCopy(const uring::Completion& completion) {
  ConnectionSlot* const slot = sender_.OnZeroCopy(completion);
  if (slot == nullptr) return nullptr;
  slot->last_progress_ns = turn_.now_ns;
  response_memory_.CountSent(*slot);
  return slot;
}

void Responder::MeasureReader(ConnectionSlot& slot) {
  const int64_t taken_bytes = sender_.MeasureTakenBytes(slot);
  if (taken_bytes == 0) return;
  slot.last_progress_ns = turn_.now_ns;
  // The peer may have taken the bytes long ago, and must not tie with a reader whose answer begins
  // in this turn.
  if (slot.send_pace.BehindNs(turn_.now_ns) > 0) slot.send_pace.Move(turn_.now_ns - 1, taken_bytes);
  // The send that fills the socket again must not count a second time.
  slot.paced_sent_bytes += taken_bytes;
}

void Responder::MaybeMeasureReaders() {
  constexpr int64_t kMeasureNs = 100'000'000;
  if (turn_.now_ns < next_measure_ns_) return;
  next_measure_ns_ = turn_.now_ns + kMeasureNs;
  table_.ForEach([this](ConnectionSlot& slot) {
    if (slot.held_answer_bytes > 0 && !slot.connection.shutdown_done()) MeasureReader(slot);
  });
}

void Responder::ServeTurns() {
  const ConnectionSlot* const last = turns_.back();
  while (ConnectionSlot* const slot = turns_.PopFront()) {
    slot->sending = ConnectionSlot::SendOperation::kNone;
    slot->turn_bytes = 0;
    slot->connection.OnSendIdle();
    driver_.Advance(*slot);
    if (slot == last) break;
  }
}

void Responder::DropResponses(ConnectionSlot& slot) {
  while (slot.output.front() != nullptr) Finish(slot, slot.output.Pop(), false);
}

void Responder::CancelSending(ConnectionSlot& slot) {
  switch (slot.sending) {
    case ConnectionSlot::SendOperation::kSend:
      CancelOperation(ring_, slot, OpKind::kSend, Operation::kSend);
      break;
    case ConnectionSlot::SendOperation::kZeroCopy:
      sender_.CancelZeroCopy(slot);
      break;
    case ConnectionSlot::SendOperation::kWritable:
      CancelOperation(ring_, slot, OpKind::kPoll, Operation::kWritable);
      break;
    case ConnectionSlot::SendOperation::kTurn:
      LeaveLine<TurnTag>(slot);
      slot.sending = ConnectionSlot::SendOperation::kNone;
      slot.connection.OnSendIdle();
      break;
    case ConnectionSlot::SendOperation::kNone:
    case ConnectionSlot::SendOperation::kSplice:  // on the disk, and soon over
    case ConnectionSlot::SendOperation::kFileRead:
      break;
  }
}

void Responder::OnFrontSent(ConnectionSlot& slot) { Finish(slot, slot.output.Pop(), true); }

void Responder::OnCloseResponse(ConnectionSlot& slot) {
  const ConnectionRequest* const request = slot.output.front();
  if (request->close_reason() != nullptr) close_log_.Log(slot, request->close_reason(), request);
  Finish(slot, slot.output.Pop(), true);
  slot.connection.Abort(CloseReason::kClosedByHandler);
}

void Responder::OnSendFailed(ConnectionSlot& slot, const char* reason) {
  if (reason != nullptr) close_log_.Log(slot, reason);
  slot.connection.Abort(reason == nullptr ? CloseReason::kReset : CloseReason::kSendFailed);
}

void Responder::OnQuantumUsed(ConnectionSlot& slot) { turns_.PushBack(&slot); }

// --- pushes ----------------------------------------------------------------------

void Responder::OnParcelResized(ConnectionSlot& slot, ConnectionRequest* batch, int64_t bytes) {
  if (response_memory_.budget().bounded()) response_memory_.Hold(slot, batch, bytes);
}

void Responder::OnOverflow(ConnectionSlot& slot) {
  metrics_.responses_shed.Increment();
  close_log_.Log(
      slot,
      "its unsent pushes exceed the handler's max_unsent_bytes; raise that limit, or pace the "
      "sender with NotifyWhenSent");
  slot.connection.Abort(CloseReason::kTooSlow);
}

void Responder::OnDelivered(ConnectionSlot& slot) { driver_.Advance(slot); }

}  // namespace gyre
