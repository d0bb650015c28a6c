#include "engine/network/processor/closer.h"

#include <algorithm>
#include <utility>

#include "engine/network/processor/run_handover.h"
#include "engine/network/processor/slot_steps.h"

namespace gyre {

namespace {

constexpr int64_t kLingerCheckNs = 20'000'000;
// A peer that is this far behind with its last answers (Pace) loses them.
constexpr int64_t kMaxLingerLagMs = 2'000;
// After an orderly end, the peer may fall so many times zero_copy_close_timeout_ms behind.
constexpr int64_t kOrderlyCloseTimeouts = 20;

bool CutsPushesOff(const ConnectionSlot& slot) {
  const CloseReason reason = slot.connection.close_reason();
  // The handler has chosen the stream's end, and a reset could drop the handler's last words.
  if (reason == CloseReason::kClosedByHandler) return false;
  return reason == CloseReason::kTooSlow || reason == CloseReason::kSendFailed ||
         slot.session.link->unsent_bytes() > 0;
}

// As in Kafka, a closing connection goes first, then the least recently used. Unlike in Kafka, idle
// connections go before busy connections.
std::pair<int, int64_t> ShedRank(const ConnectionSlot& slot, const ReceiveDelays& delays) {
  const bool is_idle = slot.connection.idle() && !delays.IsDelayed(slot);
  const int rank = slot.connection.closing() ? 0 : is_idle ? 1 : 2;
  return {rank, slot.last_progress_ns};
}

}  // namespace

Closer::Closer(ConnectionDriver& driver, const Turn& turn, uring::Ring& ring,
               ConnectionTable& table, ProcessorSeat& seat, const ProcessorOptions& options,
               RequestMemory& request_memory, ResponseMemory& response_memory, Receiver& receiver,
               Responder& responder, Dispatcher& dispatcher, Deadlines& deadlines,
               CloseLog& close_log, NetworkThread& thread, NetworkMetrics& metrics)
    : driver_(driver),
      turn_(turn),
      ring_(ring),
      table_(table),
      seat_(seat),
      options_(options),
      request_memory_(request_memory),
      response_memory_(response_memory),
      receiver_(receiver),
      responder_(responder),
      dispatcher_(dispatcher),
      deadlines_(deadlines),
      close_log_(close_log),
      thread_(thread),
      metrics_(metrics),
      push_sender_(responder.push_sender()) {}

// The kernel resets a closed socket that receives bytes, and the reset drops the answers that the
// peer has not taken. So only the sending side ends here. Input is discarded until the peer has
// everything, ends too, or stalls.
void Closer::Linger(ConnectionSlot& slot) {
  const int64_t left_bytes = ring_.UnacknowledgedBytes(slot.fd);
  if (left_bytes == 0) return slot.connection.OnLingerOver();
  slot.connection.OnLingering();
  deadlines_.EndThrottling(slot);
  StopWaiting(slot);
  request_memory_.ReturnGrant(slot);
  ring_.Shutdown(slot.fd, /*write_side_only=*/true);
  BeginTaking(slot, left_bytes);
  deadlines_.Set(slot, turn_.now_ns + kLingerCheckNs);
}

void Closer::OnLingerCheck(ConnectionSlot& slot) {
  if (!KeepsTaking(slot, kMaxLingerLagMs)) return slot.connection.OnLingerOver();
  deadlines_.Set(slot, turn_.now_ns + kLingerCheckNs);
}

void Closer::BeginTaking(ConnectionSlot& slot, int64_t left_bytes) {
  slot.send_pace.Begin(turn_.now_ns);
  slot.paced_sent_bytes = slot.traffic.sent_bytes - left_bytes;
}

bool Closer::KeepsTaking(ConnectionSlot& slot, int64_t max_lag_ms) {
  const int64_t left_bytes = ring_.UnacknowledgedBytes(slot.fd);
  const int64_t taken_bytes = slot.traffic.sent_bytes - left_bytes;
  slot.send_pace.Move(turn_.now_ns, taken_bytes - slot.paced_sent_bytes);
  slot.paced_sent_bytes = taken_bytes;
  return left_bytes > 0 && slot.send_pace.BehindNs(turn_.now_ns) / 1'000'000 < max_lag_ms;
}

void Closer::Shutdown(ConnectionSlot& slot) {
  Connection& connection = slot.connection;
  connection.OnShutdownDone();
  deadlines_.EndThrottling(slot);
  deadlines_.Cancel(slot);
  if (push_sender_ != nullptr) push_sender_->Disconnect(slot);
  if (push_sender_ != nullptr && CutsPushesOff(slot)) {
    // A FIN would look like the end of a complete stream.
    ring_.SetResetOnClose(slot.fd);
  } else {
    ring_.Shutdown(slot.fd, /*write_side_only=*/false);
  }
  CallOff(slot);
  if (connection.zero_copy_pending() > 0) {
    if (closing_all_) {
      ResetIfPinned(slot);
    } else {
      BeginTaking(slot, ring_.UnacknowledgedBytes(slot.fd));
      AwaitZeroCopy(slot);
    }
  }
  if (slot.parked_run != nullptr) responder_.DropRun(slot, RunHandover::Unpark(slot));
}

void Closer::CallOff(ConnectionSlot& slot) {
  receiver_.CancelAll(slot);
  StopWaiting(slot);
  responder_.CancelSending(slot);
}

void Closer::StopWaiting(ConnectionSlot& slot) {
  receiver_.StopWaiting(slot);
  request_memory_.StopWaiting(slot);
  Dispatcher::StopWaiting(slot);
}

void Closer::OnDeadline(ConnectionSlot& slot) {
  const Connection& connection = slot.connection;
  if (connection.lingering()) return OnLingerCheck(slot);
  // After an orderly end, a slow peer must get the answers that the kernel would deliver from a
  // copy. A drain cannot wait that long.
  const int64_t patience_ms =
      connection.draining() ? 0 : kOrderlyCloseTimeouts * options_.zero_copy_close_timeout_ms;
  if (!connection.output_dead() && connection.zero_copy_pending() > 0 &&
      KeepsTaking(slot, std::max(patience_ms, kMaxLingerLagMs))) {
    return AwaitZeroCopy(slot);
  }
  ResetIfPinned(slot);
}

void Closer::AwaitZeroCopy(ConnectionSlot& slot) {
  deadlines_.Set(slot, turn_.now_ns + options_.zero_copy_close_timeout_ms * 1'000'000);
}

// A reset makes the kernel drop the unacknowledged bytes that zero copy pins.
void Closer::ResetIfPinned(ConnectionSlot& slot) {
  if (slot.connection.zero_copy_pending() == 0) return;
  metrics_.zero_copy_resets.Increment();
  ring_.SetResetOnClose(slot.fd);
  slot.connection.OnCloseDue();
}

void Closer::CloseSocket(ConnectionSlot& slot) {
  deadlines_.Cancel(slot);
  responder_.Abandon(slot);
  RequestMemory::Account memory(request_memory_, slot);
  slot.receive.Clear(memory);
  response_memory_.TakeStream(slot).reset();
  response_memory_.CountAhead(slot);
  dispatcher_.DropNextRequest(slot);
  request_memory_.ReturnGrant(slot);
  ring_.Close(slot.fd);
  slot.fd = -1;
  slot.quota.Release();
  slot.connection.OnClosed();
  slot.session.gone.store(true, std::memory_order_relaxed);
  ++thread_.connections_closed;
  metrics_.connections_closed.Increment();
  metrics_.connections.Decrement();
  seat_.OnConnectionLeft();
}

void Closer::Free(ConnectionSlot& slot) {
  if (push_sender_ != nullptr) PushSender::Release(slot.session);
  dispatcher_.MaybeTellClosed(slot.session);
  table_.Release(&slot);
}

void Closer::Shed() {
  ConnectionSlot* victim = nullptr;
  const ReceiveDelays& delays = receiver_.delays();
  table_.ForEach([&victim, &delays](ConnectionSlot& slot) {
    if (!slot.quota || slot.quota.shed()) return;
    if (victim == nullptr || ShedRank(slot, delays) < ShedRank(*victim, delays)) victim = &slot;
  });
  // Other processors shed too, so the claim checks that a connection is still in excess.
  if (victim == nullptr || !victim->quota.TryShed()) return;
  seat_.WantShed();
  metrics_.connections_shed.Increment();
  close_log_.Log(*victim, "its place is needed, and it was used least recently");
  victim->connection.Abort(CloseReason::kShed);
  driver_.Advance(*victim);
}

void Closer::CloseAll() {
  closing_all_ = true;
  table_.ForEach([this](ConnectionSlot& slot) {
    slot.connection.Abort(CloseReason::kStopped);
    if (slot.connection.shutdown_done() && !slot.connection.closed()) ResetIfPinned(slot);
    driver_.Advance(slot);
  });
}

void Closer::Drop(NewConnection connection, CloseReason reason) {
  ring_.Close(connection.fd);
  if (connection.migration != nullptr) {
    if (push_sender_ != nullptr) push_sender_->Drop(*connection.migration, reason);
    request_memory_.Release(*connection.migration);
    // Only the processor's destructor has this reason, and a broker's handler is gone by then.
    if (reason != CloseReason::kStopped) dispatcher_.MaybeTellClosed(connection.migration->session);
    metrics_.connections_closed.Increment();
    metrics_.connections.Decrement();
  }
  connection.quota.Release();
  seat_.OnConnectionLeft();
}

void Closer::AbandonAll() {
  table_.ForEach([this](ConnectionSlot& slot) {
    LeaveLine<StarvedTag>(slot);
    LeaveLine<RangeTag>(slot);
    LeaveLine<TurnTag>(slot);
    LeaveLine<YieldTag>(slot);
    if (slot.parked_run != nullptr) RunHandover::Unpark(slot);
    deadlines_.Cancel(slot);
    request_memory_.Abandon(slot);
    if (slot.fd >= 0 && !slot.connection.closed()) {
      if (slot.connection.zero_copy_pending() > 0) ring_.SetResetOnClose(slot.fd);
      ring_.Close(slot.fd);
    }
    slot.quota.Release();
  });
}

}  // namespace gyre
