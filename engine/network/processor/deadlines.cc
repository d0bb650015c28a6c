#include "engine/network/processor/deadlines.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/network/processor/login_limits.h"
#include "engine/network/processor/slot_steps.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// Deadlines usually lie within this time, so the wheel need not allocate later.
constexpr int64_t kTimedAheadNs = 3'600'000'000'000;
// After this time without traffic, a watch for a reset is armed beside the receive. With a shorter
// time, busy connections would pay for the watch.
constexpr int64_t kResetWatchAfterNs = 1'000'000'000;
// A slow reader's progress is seen only when its entry expires, and counts as having happened then.
// So many looks within the idle limit bound the error.
constexpr int64_t kLooksPerIdleLimit = 4;

}  // namespace

Deadlines::Deadlines(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table,
                     const ProcessorOptions& options, Receiver& receiver, CloseLog& close_log,
                     NetworkMetrics& metrics, int64_t now_ns)
    : driver_(driver),
      turn_(turn),
      table_(table),
      options_(options),
      receiver_(receiver),
      close_log_(close_log),
      metrics_(metrics),
      wheel_(now_ns) {
  wheel_.MakeLevels(kTimedAheadNs);
}

void Deadlines::Arm(ConnectionSlot& slot, int64_t idle_deadline_ns) {
  int64_t deadline_ns = ThreadBody::kNever;
  if (IdleNs() >= 0)
    deadline_ns = std::min(idle_deadline_ns, turn_.now_ns + IdleNs() / kLooksPerIdleLimit);
  if (slot.throttle_end_ns != 0) deadline_ns = std::min(deadline_ns, slot.throttle_end_ns);
  deadline_ns = std::min({deadline_ns, FrameDeadlineNs(slot), LoginDeadlineNs(slot)});
  if (slot.connection.may_miss_reset()) {
    deadline_ns = std::min(deadline_ns, slot.last_progress_ns + kResetWatchAfterNs);
  }
  Set(slot, deadline_ns);
}

void Deadlines::Set(ConnectionSlot& slot, int64_t deadline_ns) {
  Cancel(slot);
  if (deadline_ns == ThreadBody::kNever) return;
  slot.deadline_ns = deadline_ns;
  wheel_.Add(&slot);
}

void Deadlines::OnDeadline(ConnectionSlot& slot) {
  Connection& connection = slot.connection;
  if (LoginDeadlineNs(slot) <= turn_.now_ns) return OnLoginLate(slot);
  if (slot.throttle_end_ns != 0 && slot.throttle_end_ns <= turn_.now_ns) {
    slot.throttle_end_ns = 0;
    slot.last_progress_ns = turn_.now_ns;
    RestartFrameClock(slot, turn_.now_ns);
    connection.OnThrottleEnded();
    ReportThrottled(slot);
  }
  if (slot.last_progress_ns + kResetWatchAfterNs <= turn_.now_ns) connection.OnQuiet();
  // A throttling or a request in flight keeps a connection from being idle. After the peer's FIN a
  // request does not, because a peer that is gone altogether looks the same.
  const bool at_rest = connection.idle() || connection.send_busy() ||
                       (connection.peer_finished() && !connection.throttled());
  const int64_t idle_deadline_ns = (at_rest ? slot.last_progress_ns : turn_.now_ns) + IdleNs();
  if (IdleNs() >= 0 && idle_deadline_ns <= turn_.now_ns) {
    metrics_.connections_expired.Increment();
    CloseIdle(slot);
  } else if (FrameDeadlineNs(slot) <= turn_.now_ns) {
    metrics_.connections_expired.Increment();
    OnFrameLate(slot, idle_deadline_ns);
  } else {
    Arm(slot, idle_deadline_ns);
  }
}

void Deadlines::CloseIdle(ConnectionSlot& slot) {
  Connection& connection = slot.connection;
  if (!connection.owes_goodbye() || !connection.idle() || connection.closing()) {
    return connection.Abort(CloseReason::kIdle);
  }
  // Without the stream's goodbye, the client would log an error.
  connection.CloseAfterFlush(CloseReason::kIdle);
  Arm(slot, turn_.now_ns + IdleNs());
}

int64_t Deadlines::FrameDeadlineNs(const ConnectionSlot& slot) const {
  if (FrameNs() < 0) return ThreadBody::kNever;
  // A frame may begin at any time. Without a frame under way, this is the time of the next check.
  return (AwaitsRestOfFrame(slot) ? slot.frame_started_ns : turn_.now_ns) + FrameNs();
}

void Deadlines::OnFrameLate(ConnectionSlot& slot, int64_t idle_deadline_ns) {
  if (slot.frame_late || !slot.decoder().hands_over_late_frames() ||
      slot.receive.in_large_frame()) {
    slot.connection.Abort(CloseReason::kIdle);
    return;
  }
  // The answer to the late frame gets as much time as the frame had.
  slot.frame_late = true;
  slot.frame_started_ns = turn_.now_ns;
  Arm(slot, idle_deadline_ns);
  receiver_.ReportInput(slot, true);
}

void Deadlines::OnLoginLate(ConnectionSlot& slot) {
  const LoginOptions& login = slot.session.listener->login;
  if (slot.stream != nullptr) slot.stream->protocol->OnDeadlinePassed();
  metrics_.connections_expired.Increment();
  close_log_.Log(
      slot, absl::StrCat(
                "the ", login.required ? "login" : "handshake", " was not complete after ",
                login.timeout_ms, " ms and ", slot.traffic.received_bytes,
                " received bytes; check that the client uses this listener's security protocol"));
  slot.connection.Abort(CloseReason::kIdle);
}

// --- throttling --------------------------------------------------------------------

void Deadlines::OnThrottleSignal(ThrottleSignal* signal) {
  ConnectionSlot* const slot = table_.Find(signal->slot, signal->generation);
  if (signal->kind == ResponseKind::kStartThrottling) {
    // The request is in flight and keeps the slot, unless a handler throttles after its answer.
    DCHECK(slot != nullptr);
    if (slot != nullptr) StartThrottle(*slot, signal->end_ns);
    return;
  }
  const std::unique_ptr<ThrottleSignal> end(signal);
  if (slot == nullptr || !slot->connection.OnThrottleEnded()) return;
  slot->last_progress_ns = turn_.now_ns;
  RestartFrameClock(*slot, turn_.now_ns);
  ReportThrottled(*slot);
  driver_.Advance(*slot);
}

void Deadlines::StartThrottle(ConnectionSlot& slot, int64_t end_ns) {
  const bool timed = end_ns != ThrottleSignal::kUntilEnded;
  const bool extends = timed && slot.throttle_end_ns != 0;
  if (!extends && !slot.connection.OnThrottleStarted()) return;
  metrics_.throttles.Increment();
  const bool later = timed && end_ns > slot.throttle_end_ns;
  if (later) slot.throttle_end_ns = end_ns;
  ReportThrottled(slot);
  if (!later) return;
  Arm(slot);
}

void Deadlines::EndThrottling(ConnectionSlot& slot) {
  slot.connection.EndThrottling();
  ReportThrottled(slot);
}

void Deadlines::ReportThrottled(ConnectionSlot& slot) {
  const bool throttled = slot.connection.throttled();
  if (!throttled) slot.throttle_end_ns = 0;
  // A token names a slot of this processor. Only a timed throttling can move along.
  slot.connection.HoldMigration(slot.connection.throttles() > (slot.throttle_end_ns != 0 ? 1 : 0));
  if (throttled == slot.counted_as_throttled) return;
  slot.counted_as_throttled = throttled;
  if (throttled) {
    metrics_.throttled_connections.Increment();
  } else {
    metrics_.throttled_connections.Decrement();
  }
}

void Deadlines::CheckInvariants() const {
  wheel_.CheckInvariants();
  size_t entry_count = 0;
  table_.ForEach([&](const ConnectionSlot& slot) {
    const Connection& connection = slot.connection;
    entry_count += slot.in_wheel();
    CHECK(slot.counted_as_throttled == connection.throttled());
    if (slot.throttle_end_ns != 0) {
      CHECK(connection.throttled() && slot.in_wheel() && slot.deadline_ns <= slot.throttle_end_ns);
    }
    const bool has_limit = connection.lingering() || IdleNs() >= 0 || FrameNs() >= 0;
    CHECK(slot.in_wheel() || !has_limit || connection.shutdown_done());
  });
  CHECK_EQ(entry_count, wheel_.size());
}

}  // namespace gyre
