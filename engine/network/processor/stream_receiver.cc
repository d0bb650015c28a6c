#include "engine/network/processor/stream_receiver.h"

#include <algorithm>
#include <memory>
#include <thread>
#include <utility>

#include "engine/base/limits.h"
#include "engine/memory/buffer.h"
#include "engine/network/request/login.h"
#include "engine/network/stream/stream.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A record and the overhead of its neighbours. A direct receive takes this much beyond the room, to
// get the frame's last record. It stays this much below the largest room, because an incomplete
// record may wait already.
constexpr size_t kRecordSlackBytes = size_t{20} * 1024;
// Large receives stop while a quarter of the budget is used, so that they cause no excess.
constexpr int64_t kLargeReceivesPart = 4;
// Other receives end behind the next record's header, because an incomplete record would be held
// while the frame waits for memory. They take at least this much, for peers with tiny records.
constexpr size_t kSmallReceiveBytes = 512;

}  // namespace

StreamReceiver::StreamReceiver(ConnectionTable& table, Waker& waker, SlabPool& slab,
                               RequestMemory& request_memory, CloseLog& close_log)
    : table_(table),
      waker_(waker),
      slab_(slab),
      request_memory_(request_memory),
      close_log_(close_log) {}

void StreamReceiver::Open(ConnectionSlot& slot) {
  slot.stream = std::make_unique<SlotStream>();
  slot.stream->protocol = slot.session.listener->streams->NewStream(&slab_);
  slot.connection.OnStreamOpened();
}

void StreamReceiver::OnWire(ConnectionSlot& slot, absl::string_view wire) {
  DCHECK(!slot.connection.in_handshake_step());
  if (slot.connection.closing()) return;
  const Stream::State state = slot.stream->protocol->state();
  if (state == Stream::State::kHandshaking && Handshake(slot, wire)) return;
  if (state == Stream::State::kOpen) Decode(slot, wire);
  Report(slot);
}

void StreamReceiver::Decode(ConnectionSlot& slot, absl::string_view wire) {
  Stream& protocol = *slot.stream->protocol;
  const size_t room_bytes = protocol.undecoded_bytes() + wire.size();
  if (room_bytes == 0) return;
  RequestMemory::Account memory(request_memory_, slot);
  Buffer plain = memory.Allocate(static_cast<uint32_t>(room_bytes));
  plain.Truncate(static_cast<uint32_t>(protocol.Decode(&wire, {plain.data(), room_bytes})));
  slot.receive.Append(std::move(plain), memory);
}

void StreamReceiver::Report(ConnectionSlot& slot) {
  const Stream& protocol = *slot.stream->protocol;
  slot.stream->held_bytes = protocol.held_bytes();
  slot.stream->reserved_bytes = 0;
  slot.stream->mid_record = protocol.undecoded_bytes() > 0;
  if (protocol.has_output()) slot.connection.SetStreamOutput(true);
  if (protocol.state() == Stream::State::kPeerFinished) slot.connection.OnPeerFinished();
  if (protocol.state() == Stream::State::kFailed) {
    close_log_.Log(slot, protocol.failure());
    slot.connection.CloseAfterFlush(CloseReason::kRefused);
  }
}

// --- large frames ------------------------------------------------------------------

NetworkReceive::Target StreamReceiver::BeginDirect(ConnectionSlot& slot, size_t room_bytes,
                                                   const ResponseBudget& budget) {
  const Stream& protocol = *slot.stream->protocol;
  const bool has_room =
      budget.used_bytes() + kSlabMaxBytes <= budget.capacity_bytes() / kLargeReceivesPart;
  const size_t wire_bytes =
      has_room ? std::min(room_bytes + kRecordSlackBytes, kSlabMaxBytes - kRecordSlackBytes)
               : std::max(protocol.need().wire_bytes + protocol.header_bytes(), kSmallReceiveBytes);
  RequestMemory::Account memory(request_memory_, slot);
  slot.stream->direct_wire = memory.Allocate(static_cast<uint32_t>(wire_bytes));
  slot.stream->direct_room_bytes = room_bytes;
  return {slot.stream->direct_wire.data(), wire_bytes};
}

void StreamReceiver::OnDirectDone(ConnectionSlot& slot, size_t wire_bytes) {
  SlotStream& stream = *slot.stream;
  const Buffer received = std::move(stream.direct_wire);
  RequestMemory::Account memory(request_memory_, slot);
  if (wire_bytes == 0 || slot.connection.closing()) return slot.receive.OnDirectDone(0, memory);
  absl::string_view wire(received.data(), wire_bytes);
  const NetworkReceive::Target room = slot.receive.direct_target(stream.direct_room_bytes);
  const size_t plain_bytes = stream.protocol->Decode(&wire, {room.to, room.size_bytes});
  slot.receive.OnDirectDone(static_cast<int64_t>(plain_bytes), memory);
  // The frame's last record may hold the beginning of the next frame.
  OnWire(slot, wire);
}

// --- handshake steps ---------------------------------------------------------------

bool StreamReceiver::Handshake(ConnectionSlot& slot, absl::string_view wire) {
  SlotStream& stream = *slot.stream;
  stream.sink = this;
  stream.slot_index = slot.index;
  stream.held_bytes += static_cast<int64_t>(wire.size());
  if (!stream.protocol->Handshake(wire, stream)) return false;
  ++begun_steps_;
  slot.connection.OnHandshakeStepBegun();
  return true;
}

void StreamReceiver::EnqueueStepDone(SlotStream* stream) {
  finished_steps_.Push(stream);
  waker_.WakeIfParked();
  returned_steps_.fetch_add(1, std::memory_order_release);
}

ConnectionSlot* StreamReceiver::PopStep() {
  const auto* const stream = static_cast<SlotStream*>(finished_steps_.Pop());
  return stream == nullptr ? nullptr : &table_.At(stream->slot_index);
}

bool StreamReceiver::OnStepDone(ConnectionSlot& slot) {
  slot.connection.OnHandshakeStepEnded();
  if (slot.connection.shutdown_done()) return false;
  Stream& protocol = *slot.stream->protocol;
  const bool complete = protocol.state() == Stream::State::kOpen;
  if (complete) {
    slot.stream->state_bytes = protocol.state_bytes();
    Stream::Established established = protocol.TakeEstablished();
    if (!slot.session.listener->login.required) {
      slot.session.login()->Complete(std::move(established.principal));
    }
    Decode(slot, established.early_wire);
  }
  Report(slot);
  return complete;
}

void StreamReceiver::MaybeCancelStep(ConnectionSlot& slot) {
  if (!slot.connection.in_handshake_step() || !slot.stream->protocol->TryCancelStep()) return;
  --begun_steps_;
  slot.connection.OnHandshakeStepEnded();
}

void StreamReceiver::Stop() {
  table_.ForEach([this](ConnectionSlot& slot) { MaybeCancelStep(slot); });
  // A running step is at most a signature away from its end.
  while (returned_steps_.load(std::memory_order_acquire) != begun_steps_) std::this_thread::yield();
  while (PopStep() != nullptr) {
  }
}

}  // namespace gyre
