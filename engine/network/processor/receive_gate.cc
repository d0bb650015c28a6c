#include "engine/network/processor/receive_gate.h"

#include <algorithm>
#include <bit>

#include "engine/concurrent/thread_runner.h"
#include "engine/network/processor/slot_steps.h"
#include "engine/network/stream/stream.h"

namespace gyre {
namespace {

// Receives without a reservation take an eighth of the share together, but each at least this much.
constexpr int64_t kFreePart = 8;
constexpr int64_t kLeastFreeBytes = 512;
// A frame or record that lacks no more than this is finished without room.
constexpr int64_t kSmallRestBytes = 4096;
// Honest holders give some room back within this time.
constexpr int64_t kStandstillNs = 2'000'000'000;
// Half of the time after which clients give a request up (Kafka's request.timeout.ms).
constexpr int64_t kLongestWaitNs = 15'000'000'000;
constexpr int64_t kCheckNs = 100'000'000;

}  // namespace

ReceiveGate::ReceiveGate(ConnectionDriver& driver, const Turn& turn,
                         const ProcessorOptions& options, const RequestMemory& request_memory,
                         ResponseMemory& response_memory, NetworkMetrics& metrics)
    : driver_(driver),
      turn_(turn),
      options_(options),
      request_memory_(request_memory),
      response_memory_(response_memory),
      metrics_(metrics) {}

size_t ReceiveGate::Admit(ConnectionSlot& slot) {
  // A lingering connection drops its bytes.
  if (slot.connection.lingering()) return options_.receive_buffer_bytes;
  return slot.stream == nullptr ? AdmitPlain(slot) : AdmitStream(slot);
}

size_t ReceiveGate::AdmitPlain(ConnectionSlot& slot) {
  const NetworkReceive& receive = slot.receive;
  const bool has_room = HasRoom(records_, options_.receive_buffer_bytes);
  // With bytes in the socket the receive ends at once, so no peer can keep a reservation.
  if (has_room && slot.has_unread_bytes) {
    slot.reserves_buffer = true;
    response_memory_.CountAhead(slot);
    return options_.receive_buffer_bytes;
  }
  if (!has_room && slot.connection.waiting_for_memory() &&
      (receive.missing_bytes() > kSmallRestBytes || receive.has_claim())) {
    slot.connection.SetWaitingForMemory(true, /*completes_frame=*/false);
    return 0;
  }
  // Bytes that the frame under way has been charged for are not received ahead.
  const int64_t charged_bytes =
      slot.connection.run_room() > 0 ? receive.missing_bytes() - receive.uncharged_bytes() : 0;
  return std::max(FreeBytes(), static_cast<size_t>(std::max<int64_t>(0, charged_bytes)));
}

size_t ReceiveGate::AdmitStream(ConnectionSlot& slot) {
  const Stream& protocol = *slot.stream->protocol;
  const bool is_handshake = protocol.state() == Stream::State::kHandshaking;
  const Stream::Need need = protocol.need();
  if (need.wire_bytes == 0) {
    // Even a few bytes could be a whole hello.
    return is_handshake && protocol.header_bytes() > 0 ? protocol.header_bytes() : FreeBytes();
  }
  const size_t wire_bytes = need.wire_bytes + protocol.header_bytes();
  if (need.memory_bytes <= kSmallRestBytes) return wire_bytes;
  // A peer that has only announced a record gets no reservation.
  if (!slot.has_unread_bytes && need.wire_bytes > 1)
    return std::min(FreeBytes(), need.wire_bytes - 1);

  Line& line = is_handshake ? handshakes_ : records_;
  const bool has_room = HasRoom(line, need.memory_bytes);
  if (has_room && line.waiters.empty()) line.is_bypassed = false;
  if (line.is_bypassed) return wire_bytes;
  // A frame that holds request memory never waits here: the room's holders may wait for that frame.
  if (served_ == &slot || (has_room && line.waiters.empty()) || slot.receive.charged_bytes() > 0) {
    slot.stream->reserved_bytes = need.memory_bytes;
    response_memory_.CountAhead(slot);
    return wire_bytes;
  }
  metrics_.memory_waits.Increment();
  if (line.waiters.empty()) line.moved_ns = turn_.now_ns;
  RestartFrameClock(slot, turn_.now_ns);
  slot.connection.SetStarved(true);
  line.waiters.PushBack(&slot);
  return 0;
}

size_t ReceiveGate::FreeBytes() const {
  const int64_t fair_bytes =
      response_memory_.budget().capacity_bytes() / kFreePart / response_memory_.connection_count();
  return std::bit_floor(static_cast<size_t>(std::max(fair_bytes, kLeastFreeBytes)));
}

// Answers do not count, so that nobody waits here for slow readers.
bool ReceiveGate::HasRoom(const Line& line, int64_t bytes) const {
  const ResponseBudget& budget = response_memory_.budget();
  return budget.ahead_bytes() + bytes <= budget.capacity_bytes() / 4 * line.quarters;
}

void ReceiveGate::ServeLines() {
  for (Line* const line : {&handshakes_, &records_}) {
    while (ConnectionSlot* const slot = line->waiters.front()) {
      if (!line->is_bypassed && !HasRoom(*line, slot->stream->protocol->need().memory_bytes)) {
        if (!IsStuck(*line, *slot)) break;
        line->is_bypassed = true;
      }
      line->waiters.PopFront();
      line->moved_ns = turn_.now_ns;
      slot->connection.SetStarved(false);
      RestartFrameClock(*slot, turn_.now_ns);
      served_ = slot;
      driver_.Advance(*slot);
      served_ = nullptr;
    }
  }
}

bool ReceiveGate::IsStuck(const Line& line, const ConnectionSlot& first) const {
  const bool stands_still = turn_.now_ns - line.moved_ns >= kStandstillNs;
  if (&line == &handshakes_) {
    const int64_t timeout_ns = first.session.listener->login.timeout_ms * 1'000'000;
    return stands_still || turn_.now_ns - first.traffic.opened_ns >= timeout_ns / 2;
  }
  // Holders that wait for request memory are held up by the server, not by their peers.
  return (stands_still && !request_memory_.has_waiters()) ||
         turn_.now_ns - first.frame_started_ns >= kLongestWaitNs;
}

int64_t ReceiveGate::NextDeadlineNs() const {
  return has_waiters() ? turn_.now_ns + kCheckNs : ThreadBody::kNever;
}

}  // namespace gyre
