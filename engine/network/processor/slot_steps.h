// Small steps on a slot that several parts of a processor share.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_SLOT_STEPS_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_SLOT_STEPS_H_

#include <cstdint>

#include "engine/base/intrusive_list.h"
#include "engine/network/connection/connection_table.h"
#include "engine/uring/ring.h"

namespace gyre {

// Takes the slot out of the list with that tag, if the slot is in such a list.
template <typename Tag>
void LeaveLine(ConnectionSlot& slot) {
  static_cast<IntrusiveListNode<Tag>&>(slot).Unlink();
}

// The cancel is an operation too, and keeps the slot until its completion.
inline void CancelOperation(uring::Ring& ring, ConnectionSlot& slot, uring::OpKind kind,
                            Operation operation) {
  slot.connection.OnOperationSubmitted();
  ring.Cancel(slot.TokenFor(uring::OpKind::kCancel, operation), slot.TokenFor(kind, operation));
}

// The peer's time for a frame begins now. A pause that the server chose does not count against the
// peer.
inline void RestartFrameClock(ConnectionSlot& slot, int64_t now_ns) {
  slot.frame_started_ns = now_ns;
  slot.receive_pace.Begin(now_ns);
}

// A frame is under way, and only the peer holds the frame up.
inline bool AwaitsRestOfFrame(const ConnectionSlot& slot) {
  return slot.mid_frame() && slot.connection.idle() && !slot.connection.waiting_for_memory() &&
         !slot.connection.starved();
}

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_SLOT_STEPS_H_
