// Ends each of a processor's connections once the requests that have arrived are answered. A
// connection without a request yet gets a grace period for its first: its peer was let in, and no
// other server will answer that peer. A connection that awaits a request gets that period too if
// bytes lie in its socket, as during a ReceiveDelay.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_DRAIN_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_DRAIN_H_

#include <algorithm>
#include <cstdint>

#include "engine/concurrent/thread_runner.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/deadlines.h"
#include "engine/network/processor/dispatcher.h"
#include "engine/network/processor/turn.h"
#include "engine/uring/ring.h"

namespace gyre {

class Drain {
 public:
  // `ring` is null only in the released form, which does not look into the sockets.
  Drain(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table, Dispatcher& dispatcher,
        Deadlines& deadlines, NetworkMetrics& metrics, uring::Ring* ring = nullptr);

  void Begin();
  bool begun() const { return begun_; }
  // The grace period is over, so a new connection comes too late.
  bool past_grace() const { return begun_ && grace_ends_ns_ == ThreadBody::kNever; }
  // Includes a connection that was between two processors when the drain began.
  void OnArrived(ConnectionSlot& slot);

  void RunOnce() {
    if (turn_.now_ns >= grace_ends_ns_) EndGrace();
    if (turn_.now_ns >= stalled_check_ns_) EndStalledFrames();
  }
  int64_t NextDeadlineNs() const { return std::min(grace_ends_ns_, stalled_check_ns_); }

 private:
  bool GetsGrace(const ConnectionSlot& slot) const;
  void DrainConnection(ConnectionSlot& slot);
  void EndGrace();
  void EndStalledFrames();

  ConnectionDriver& driver_;
  const Turn& turn_;
  ConnectionTable& table_;
  Dispatcher& dispatcher_;
  Deadlines& deadlines_;
  NetworkMetrics& metrics_;
  uring::Ring* const ring_;

  bool begun_ = false;
  int64_t grace_ends_ns_ = ThreadBody::kNever;
  int64_t stalled_check_ns_ = ThreadBody::kNever;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_DRAIN_H_
