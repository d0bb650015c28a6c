// Acknowledges the parts of a frame at once to a peer that may wait for that (decision 0093). Under
// Nagle's algorithm a peer holds a small write back until its previous one is acknowledged, and the
// kernel puts that acknowledgement off for 40 ms in the hope of an answer.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_QUICK_ACKS_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_QUICK_ACKS_H_

#include <cstdint>

#include "engine/network/connection/connection_table.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/receive_marks.h"
#include "engine/network/processor/turn.h"
#include "engine/uring/ring.h"

namespace gyre {

class QuickAcks {
 public:
  // A peer that has once paused this long within a frame gets quick acknowledgements from then on.
  // A low-water mark's timeout may end the pause before the kernel's timer does.
  static constexpr int64_t kPauseNs = ReceiveMarks::kTimeoutNs;

  QuickAcks(const Turn& turn, uring::Ring& ring, NetworkMetrics& metrics)
      : turn_(turn), ring_(ring), metrics_(metrics) {}

  // The bytes at a frame's end that the peer may hold back: less than its largest segment.
  static int64_t HeldBackBytes(const ConnectionSlot& slot) {
    return slot.gets_quick_acks ? 64 * 1024 : 0;
  }

  // Precedes the report of the received bytes to the Connection.
  void OnReceived(ConnectionSlot& slot, bool is_direct) const {
    // Bytes that wait for their turn may be whole frames. A direct receive is within one.
    const bool is_within_frame =
        slot.connection.mid_frame() && (is_direct || !slot.receive.has_unseen());
    if (is_within_frame && turn_.now_ns - slot.last_progress_ns >= kPauseNs) {
      slot.gets_quick_acks = true;
    }
    slot.owes_quick_ack = slot.gets_quick_acks;
  }
  // The connection has started what it could, and bytes are left that may be a part of a frame.
  void OnIncompleteFrame(ConnectionSlot& slot) {
    if (slot.owes_quick_ack && !slot.has_unread_bytes) Acknowledge(slot);
  }

 private:
  void Acknowledge(ConnectionSlot& slot);

  const Turn& turn_;
  uring::Ring& ring_;
  NetworkMetrics& metrics_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_QUICK_ACKS_H_
