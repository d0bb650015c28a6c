#include "engine/network/processor/drain.h"

#include "engine/network/processor/slot_steps.h"

namespace gyre {

namespace {

constexpr int64_t kGraceNs = 1'000'000'000;
// After the grace period, a peer may pause this long in the middle of a frame.
constexpr int64_t kStallNs = 2'000'000'000;
constexpr int64_t kDrainCheckNs = 100'000'000;

}  // namespace

Drain::Drain(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table,
             Dispatcher& dispatcher, Deadlines& deadlines, NetworkMetrics& metrics,
             uring::Ring* ring)
    : driver_(driver),
      turn_(turn),
      table_(table),
      dispatcher_(dispatcher),
      deadlines_(deadlines),
      metrics_(metrics),
      ring_(ring) {}

void Drain::Begin() {
  begun_ = true;
  dispatcher_.OnDrain();
  grace_ends_ns_ = turn_.now_ns + kGraceNs;
  table_.ForEach([this](ConnectionSlot& slot) {
    if (!GetsGrace(slot)) DrainConnection(slot);
  });
}

void Drain::OnArrived(ConnectionSlot& slot) {
  if (!begun_ || (!past_grace() && GetsGrace(slot))) return;
  slot.connection.BeginDrain();
  deadlines_.ReportThrottled(slot);
  stalled_check_ns_ = std::min(stalled_check_ns_, turn_.now_ns + kDrainCheckNs);
}

bool Drain::GetsGrace(const ConnectionSlot& slot) const {
  if (slot.traffic.requests == 0) return true;
  return ring_ != nullptr && slot.connection.awaits_request() && ring_->UnreadBytes(slot.fd) > 0;
}

void Drain::DrainConnection(ConnectionSlot& slot) {
  // The answer to a hello would come too late to bring a request, and thousands of hellos may wait.
  if (slot.connection.in_handshake_step() && slot.traffic.sent_bytes == 0) {
    slot.connection.Abort(CloseReason::kDrained);
  }
  slot.connection.BeginDrain();
  deadlines_.ReportThrottled(slot);
  driver_.Advance(slot);
}

void Drain::EndGrace() {
  grace_ends_ns_ = ThreadBody::kNever;
  stalled_check_ns_ = turn_.now_ns;
  table_.ForEach([this](ConnectionSlot& slot) { DrainConnection(slot); });
}

void Drain::EndStalledFrames() {
  stalled_check_ns_ = table_.size() > 0 ? turn_.now_ns + kDrainCheckNs : ThreadBody::kNever;
  table_.ForEach([this](ConnectionSlot& slot) {
    if (!AwaitsRestOfFrame(slot)) return;
    if (turn_.now_ns - slot.last_progress_ns < kStallNs) return;
    metrics_.connections_expired.Increment();
    slot.connection.CloseAfterFlush(CloseReason::kDrained);
    driver_.Advance(slot);
  });
}

}  // namespace gyre
