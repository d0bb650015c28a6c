// Times a processor's connections: the end of a throttling, and the limits on idleness, on a frame
// and on the login. A connection has one entry in the wheel, at its earliest deadline. Traffic does
// not move the entry; an entry that expires early is put back.
//
// Threads: owner (the processor).
// Owns: the wheel.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_DEADLINES_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_DEADLINES_H_

#include <cstdint>

#include "engine/network/connection/connection_table.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/close_log.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/receiver.h"
#include "engine/network/processor/turn.h"
#include "engine/network/request/response.h"
#include "engine/network/server_options.h"
#include "engine/timer/timing_wheel.h"

namespace gyre {

class Deadlines {
 public:
  Deadlines(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table,
            const ProcessorOptions& options, Receiver& receiver, CloseLog& close_log,
            NetworkMetrics& metrics, int64_t now_ns);

  // Puts the entry at the earliest deadline of an open connection.
  void Arm(ConnectionSlot& slot) { Arm(slot, slot.last_progress_ns + IdleNs()); }
  // Puts the entry at `deadline_ns`.
  void Set(ConnectionSlot& slot, int64_t deadline_ns);
  void Cancel(ConnectionSlot& slot) { wheel_.Cancel(&slot); }

  // Calls visit(slot) for each connection whose entry has expired.
  template <typename Visitor>
  void ForEachExpired(Visitor visit) {
    if (wheel_.size() == 0) return;
    TimerList expired;
    wheel_.AdvanceTo(turn_.now_ns, &expired);
    while (TimerEntry* entry = expired.PopFront()) visit(*static_cast<ConnectionSlot*>(entry));
  }
  // The entry of an open connection has expired. Aborts the connection, or arms the entry again.
  void OnDeadline(ConnectionSlot& slot);
  int64_t NextDeadlineNs() { return wheel_.NextExpiryNs(); }

  // --- throttling ----------------------------------------------------------------
  // Deletes a signal that ends a throttling, and advances that connection.
  void OnThrottleSignal(ThrottleSignal* signal);
  void EndThrottling(ConnectionSlot& slot);
  // Call after each change of the Connection's throttling.
  void ReportThrottled(ConnectionSlot& slot);

  // CHECK-fails unless every deadline has its entry in the wheel.
  void CheckInvariants() const;

 private:
  int64_t IdleNs() const { return options_.connection.connections_max_idle_ms * 1'000'000; }
  int64_t FrameNs() const { return options_.connection.frame_timeout_ms * 1'000'000; }
  void Arm(ConnectionSlot& slot, int64_t idle_deadline_ns);
  int64_t FrameDeadlineNs(const ConnectionSlot& slot) const;
  void OnFrameLate(ConnectionSlot& slot, int64_t idle_deadline_ns);
  void CloseIdle(ConnectionSlot& slot);
  void OnLoginLate(ConnectionSlot& slot);
  void StartThrottle(ConnectionSlot& slot, int64_t end_ns);

  ConnectionDriver& driver_;
  const Turn& turn_;
  ConnectionTable& table_;
  const ProcessorOptions& options_;
  Receiver& receiver_;
  CloseLog& close_log_;
  NetworkMetrics& metrics_;

  TimingWheel wheel_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_DEADLINES_H_
