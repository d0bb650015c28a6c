// The connections whose next request may lie in the socket (ReceiveDelay). A low-water mark keeps
// such a request from waking the processor. The peer's end and a large request still wake it.
//
// Threads: owner (the processor).
// Owns: a reference to each delay, until the connection's next bytes or its end.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_DELAYS_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_DELAYS_H_

#include <cstdint>

#include "absl/container/node_hash_map.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/inline_lane.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/slot_stream.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/receive_marks.h"
#include "engine/network/request/receive_delay.h"

namespace gyre {

class ReceiveDelays final : private ReceiveDelay::Owner {
 public:
  ReceiveDelays(ReceiveMarks& marks, NetworkMetrics& metrics) : marks_(marks), metrics_(metrics) {}
  ~ReceiveDelays();

  // Follows an answer that has left the output queue. Does nothing if the peer has sent more
  // already, or is throttled.
  void MaybeBegin(const ConnectionSlot& slot, RefPtr<ReceiveDelay> delay, InlineLane& lane);
  // Follows each receive, and precedes the connection's end or move.
  void Remove(const ConnectionSlot& slot) {
    if (!by_slot_.empty()) RemoveAny(slot.index);
  }
  // Whether a request may lie unnoticed in the connection's socket.
  bool IsDelayed(const ConnectionSlot& slot) const;

 private:
  struct Entry {
    RefPtr<ReceiveDelay> delay;
    ReceiveMark mark;
  };

  void OnDelayEnded(uint32_t slot) override { marks_.Remove(by_slot_.at(slot).mark); }
  void RemoveAny(uint32_t slot);

  ReceiveMarks& marks_;
  NetworkMetrics& metrics_;
  // Few connections have a delay, so their slots keep no room for one.
  absl::node_hash_map<uint32_t, Entry> by_slot_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_DELAYS_H_
