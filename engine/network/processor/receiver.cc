#include "engine/network/processor/receiver.h"

#include <poll.h>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "engine/network/connection/network_receive.h"
#include "engine/network/processor/login_limits.h"
#include "engine/network/processor/response_budget.h"
#include "engine/network/processor/slot_steps.h"

namespace gyre {

using uring::Completion;
using uring::OpKind;

namespace {

constexpr int64_t kDirectMaxBytes = int64_t{256} * 1024;

// Whether the connection looks at each buffer before receiving the next. The rest of a large frame
// then arrives in place, and an unknown peer's surplus stays in the socket.
bool TakesSingleBuffers(const ConnectionSlot& slot) {
  return slot.receive.expects_large_frames() || AwaitsLogin(slot);
}

// Whether the socket cannot be waited for, as when epoll has no watch left. Another poll would fail
// at once, so the connection ends as it does after a failed receive.
bool IsPollRefused(IoResult polled) {
  return !polled.ok() && !uring::NotBegun(polled) && polled.error() != EINTR;
}

Connection::Frame FrameUnderWay(const ConnectionSlot& slot) {
  if (slot.receive.wants_direct()) return Connection::Frame::kLargeDirect;
  if (slot.receive.in_large_frame()) return Connection::Frame::kLarge;
  return slot.mid_frame() ? Connection::Frame::kBegun : Connection::Frame::kNone;
}

}  // namespace

Receiver::Receiver(ConnectionDriver& driver, const Turn& turn, uring::Ring& ring,
                   ReceiveBuffers& receive_buffers, const ProcessorOptions& options,
                   const Connection::Limits& limits, RequestMemory& request_memory,
                   ResponseMemory& response_memory, StreamReceiver& streams,
                   NetworkMetrics& metrics)
    : driver_(driver),
      turn_(turn),
      ring_(ring),
      receive_buffers_(receive_buffers),
      options_(options),
      limits_(limits),
      request_memory_(request_memory),
      response_memory_(response_memory),
      streams_(streams),
      metrics_(metrics),
      gate_(driver, turn, options, request_memory, response_memory, metrics),
      marks_(turn, ring) {}

void Receiver::Receive(ConnectionSlot& slot) {
  // A multishot receive empties the socket before a cancel can stop it, and may fill every buffer.
  // If the budget cannot hold that much, the connection would be closed for the excess.
  const int64_t buffers_bytes =
      int64_t{options_.receive_buffer_bytes} * options_.receive_buffer_count;
  const ResponseBudget& budget = response_memory_.budget();
  const bool memory_is_short = limits_.receive_ahead_bytes == 0 || request_memory_.has_waiters() ||
                               budget.capacity_bytes() - budget.used_bytes() < buffers_bytes;
  const bool is_crowded = gate_.IsCrowded(memory_is_short);
  const size_t admitted_bytes = is_crowded ? gate_.Admit(slot) : 0;
  if (is_crowded && admitted_bytes == 0) return;
  slot.connection.OnReceiveArmed(Connection::Receiving::kProvided);
  slot.connection.OnOperationSubmitted();
  const uring::Token token = slot.TokenFor(OpKind::kRecv, Operation::kReceive);
  if (is_crowded) return ring_.RecvProvidedAtMost(token, slot.fd, admitted_bytes);
  // A multishot receive may also miss a reset, which matters once the hang-up watch is used up.
  if (memory_is_short || slot.connection.hangup_told() || TakesSingleBuffers(slot)) {
    return ring_.RecvProvidedOnce(token, slot.fd);
  }
  ring_.RecvProvided(token, slot.fd);
}

void Receiver::CancelReceive(ConnectionSlot& slot) {
  metrics_.receive_cancelled.Increment();
  slot.connection.OnCancelSent();
  CancelOperation(ring_, slot, OpKind::kRecv, Operation::kReceive);
}

void Receiver::OnReceive(ConnectionSlot& slot, const Completion& completion) {
  Connection& connection = slot.connection;
  if (!completion.more) connection.OnReceiveRetired();
  const IoResult result = completion.result;
  slot.has_unread_bytes = completion.socket_nonempty;
  if (slot.reserves_buffer) {
    slot.reserves_buffer = false;
    response_memory_.CountAhead(slot);
  }
  Buffer bytes;
  if (completion.buffer_id != uring::kNoBuffer) {
    bytes = receive_buffers_.Take(completion.buffer_id, static_cast<uint32_t>(result.bytes()));
  }
  if (connection.shutdown_done()) return;
  if (result.bytes() > 0) {
    quick_acks_.OnReceived(slot, /*is_direct=*/false);
    NoteReceived(slot, result.bytes());
    if (!connection.lingering()) OnBytes(slot, std::move(bytes));
    return;
  }
  if (result.ok()) {
    connection.OnPeerFinished();
    return;
  }
  switch (result.error()) {
    case ENOBUFS:
      metrics_.receive_starved.Increment();
      if (connection.starved()) return;
      connection.SetStarved(true);
      starved_.PushBack(&slot);
      NoteStarved();
      return;
    case ECANCELED:
    case EAGAIN:
    case EINTR:
      return;  // armed again when the connection wants it
    default:
      OnPeerLost(slot);
      return;
  }
}

void Receiver::OnBytes(ConnectionSlot& slot, Buffer bytes) {
  RequestMemory::Account memory(request_memory_, slot);
  if (slot.stream != nullptr) {
    streams_.OnWire(slot, bytes.view());
  } else if (receive_buffers_.lent_too_many()) {
    metrics_.receive_copied_out.Increment();
    slot.receive.Append(memory.CopyOf(bytes), memory);
  } else {
    slot.receive.Append(std::move(bytes), memory);
  }
  ReportInput(slot, true);
  request_memory_.OnInput(slot);
}

void Receiver::NoteReceived(ConnectionSlot& slot, int64_t bytes) {
  delays_.Remove(slot);
  slot.last_progress_ns = turn_.now_ns;
  slot.receive_pace.Move(turn_.now_ns, bytes);
  metrics_.bytes_received.Add(bytes);
  slot.traffic.received_bytes += bytes;
}

void Receiver::ReportInput(ConnectionSlot& slot, bool news) {
  if (!slot.connection.mid_frame()) RestartFrameClock(slot, turn_.now_ns);
  slot.connection.SetExpectsLargeFrames(TakesSingleBuffers(slot));
  slot.connection.OnInput({.unparsed_bytes = slot.receive.unparsed_bytes(),
                           .frame = FrameUnderWay(slot),
                           .has_new_bytes = news});
  response_memory_.CountAhead(slot);
}

void Receiver::ReceiveDirect(ConnectionSlot& slot) {
  slot.connection.OnReceiveArmed(Connection::Receiving::kDirect);
  if (std::exchange(slot.socket_readable, false)) return StartDirect(slot);
  // Memory is charged once bytes are known to wait, so that an announced frame
  // that does not come holds none.
  slot.connection.OnOperationSubmitted();
  ring_.Poll(slot.TokenFor(OpKind::kPoll, Operation::kReadable), slot.fd, POLLIN);
}

void Receiver::OnReadable(ConnectionSlot& slot, const Completion& completion) {
  if (slot.connection.shutdown_done()) {
    slot.connection.OnReceiveRetired();
    return;
  }
  if (!completion.result.ok() || slot.connection.detached() || slot.connection.lingering()) {
    slot.connection.OnReceiveRetired();
    if (IsPollRefused(completion.result)) OnPeerLost(slot);
    return;
  }
  StartDirect(slot);
}

void Receiver::StartDirect(ConnectionSlot& slot) {
  if (slot.connection.waiting_for_memory()) {
    // The direct receive goes on after that wait.
    slot.connection.OnReceiveRetired();
    slot.socket_readable = true;
    return;
  }
  RequestMemory::Account memory(request_memory_, slot);
  const int64_t charged_bytes = slot.receive.TryChargeDirect(kDirectMaxBytes, memory);
  // The rest of a charged page is too small for a record, which would then be held ahead.
  if (charged_bytes == 0 || (slot.stream != nullptr && memory.refused_bytes > 0)) {
    slot.connection.OnReceiveRetired();
    slot.socket_readable = true;
    request_memory_.Wait(slot, memory);
    return;
  }
  request_memory_.ReturnGrant(slot);
  slot.receiving_direct = true;
  NetworkReceive::Target target = slot.receive.direct_target(static_cast<size_t>(charged_bytes));
  if (slot.stream != nullptr) {
    target = streams_.BeginDirect(slot, target.size_bytes, response_memory_.budget());
    response_memory_.CountAhead(slot);
  }
  slot.connection.OnOperationSubmitted();
  ring_.RecvInto(slot.TokenFor(OpKind::kRecv, Operation::kReceiveDirect), slot.fd, target.to,
                 target.size_bytes);
}

void Receiver::OnReceiveDirect(ConnectionSlot& slot, const Completion& completion) {
  Connection& connection = slot.connection;
  connection.OnReceiveRetired();
  const IoResult result = completion.result;
  slot.receiving_direct = false;
  slot.has_unread_bytes = completion.socket_nonempty;
  if (slot.stream != nullptr) {
    streams_.OnDirectDone(slot, static_cast<size_t>(result.bytes()));
    response_memory_.CountAhead(slot);
  } else {
    RequestMemory::Account memory(request_memory_, slot);
    slot.receive.OnDirectDone(result.bytes(), memory);
  }
  if (connection.shutdown_done()) return;
  if (result.bytes() > 0) {
    quick_acks_.OnReceived(slot, /*is_direct=*/true);
    NoteReceived(slot, result.bytes());
    const bool is_marked = slot.stream != nullptr && MarkSocket(slot, result.bytes());
    slot.socket_readable = completion.socket_nonempty && !is_marked;
    ReportInput(slot, true);
    return;
  }
  if (result.ok()) {
    connection.OnPeerFinished();
  } else if (result.error() != EAGAIN && result.error() != EINTR && !result.cancelled()) {
    OnPeerLost(slot);
  }
}

bool Receiver::MarkSocket(ConnectionSlot& slot, int64_t received_bytes) {
  // A record on the wire is longer than its plain bytes.
  const auto begun_bytes = static_cast<int64_t>(slot.stream->protocol->undecoded_bytes());
  const int64_t missing_bytes =
      slot.receive.wants_direct() ? slot.receive.missing_bytes() - begun_bytes : 0;
  return marks_.OnReceived(slot.stream->mark, slot.fd, received_bytes,
                           missing_bytes - QuickAcks::HeldBackBytes(slot));
}

void Receiver::WatchHangup(ConnectionSlot& slot) {
  slot.connection.OnHangupWatchArmed();
  slot.connection.OnOperationSubmitted();
  // The mask is empty because the kernel always reports POLLERR and POLLHUP.
  ring_.Poll(slot.TokenFor(OpKind::kPoll, Operation::kHangup), slot.fd, 0);
}

void Receiver::OnHangup(ConnectionSlot& slot, const Completion& completion) {
  // The kernel also tells of a peer that only finished sending (POLLRDHUP), again
  // and again: once is enough.
  const bool useful = !completion.result.ok();
  slot.connection.OnHangupWatchRetired(useful);
  // While lingering, both sides may have ended with bytes still unread. The receive finds the end.
  if (slot.connection.shutdown_done() || slot.connection.lingering()) return;
  if (IsPollRefused(completion.result)) return OnPeerLost(slot);
  if (!completion.result.ok() || (completion.result.bytes() & (POLLERR | POLLHUP)) == 0) return;
  const Connection& connection = slot.connection;
  if (connection.receiving() == Connection::Receiving::kProvided && connection.TakesBytes()) {
    // The armed receive may have missed the reset. The next receive reports it, after the data.
    return CancelReceive(slot);
  }
  OnPeerLost(slot);
}

void Receiver::OnPeerLost(ConnectionSlot& slot) {
  if (!slot.decoder().has_one_way_requests()) return slot.connection.Abort(CloseReason::kReset);
  slot.connection.OnPeerLost();
  // Only whole frames that came keep the socket until they are started.
  if (slot.next_request == nullptr && !slot.receive.MayHoldFrame(slot.decoder())) {
    slot.connection.OnInputExhausted();
  }
}

void Receiver::CancelAll(ConnectionSlot& slot) {
  Connection& connection = slot.connection;
  switch (connection.receiving()) {
    case Connection::Receiving::kNone:
      break;
    case Connection::Receiving::kProvided:
      CancelOperation(ring_, slot, OpKind::kRecv, Operation::kReceive);
      break;
    case Connection::Receiving::kDirect:
      if (slot.receiving_direct) {
        CancelOperation(ring_, slot, OpKind::kRecv, Operation::kReceiveDirect);
      } else {
        CancelOperation(ring_, slot, OpKind::kPoll, Operation::kReadable);
      }
      break;
  }
  if (connection.hangup_watch()) CancelOperation(ring_, slot, OpKind::kPoll, Operation::kHangup);
  streams_.MaybeCancelStep(slot);
}

void Receiver::RearmStarved() {
  uint32_t available = receive_buffers_.free_count();
  while (available > 0) {
    ConnectionSlot* slot = starved_.PopFront();
    if (slot == nullptr) break;
    --available;
    slot->connection.SetStarved(false);
    RestartFrameClock(*slot, turn_.now_ns);
    driver_.Advance(*slot);
  }
  NoteStarved();
}

void Receiver::StopWaiting(ConnectionSlot& slot) {
  LeaveLine<StarvedTag>(slot);
  if (slot.stream != nullptr) marks_.Remove(slot.stream->mark);
  delays_.Remove(slot);
  slot.connection.SetStarved(false);
  NoteStarved();
}

void Receiver::AwaitAllBuffers() {
  awaits_all_buffers_ = true;
  NoteStarved();
}

}  // namespace gyre
