// Hands runs of requests to the request channel, and wakes handlers for several runs at once. A run
// that finds its lane full is parked until the lane has room.
//
// Threads: owner (the processor).
// Owns: a line of parked runs for each lane.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_RUN_HANDOVER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_RUN_HANDOVER_H_

#include <cstdint>
#include <utility>

#include "engine/base/intrusive_list.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/processor_seat.h"
#include "engine/network/request/request_channel.h"
#include "engine/network/request/request_run.h"
#include "engine/network/request_lane.h"

namespace gyre {

class RunHandover {
 public:
  RunHandover(ConnectionTable& table, ProcessorSeat& seat, RequestChannel& channel,
              NetworkMetrics& metrics, ConnectionDriver* driver = nullptr);

  // Hands the run over, or parks the run.
  void Send(ConnectionSlot& slot, ConnectionRequest* first) {
    first->run_notice_pending = first->run.wants_started_notice;
    if (!parked_runs_[first->lane].empty() || !TrySend(first)) Park(slot, first);
  }
  // Takes slot.parked_run out of its line and returns the run's first request.
  static ConnectionRequest* Unpark(ConnectionSlot& slot);
  // `lanes` has a bit for each lane that has room again.
  void OnRoom(uint32_t lanes);
  // Call after the turn's last Send.
  void WakeHandlers() {
    if (untold_runs_ > 0) channel_.WakeHandlers(std::exchange(untold_runs_, 0));
  }
  // Leaves the channel's line, and passes unused room to the next processor.
  void Stop();

 private:
  // Bounds how long a turn's first run waits for the wake.
  static constexpr uint32_t kMaxUntoldRuns = 16;

  bool TrySend(ConnectionRequest* first) {
    if (!channel_.TrySend(&first->run)) return false;
    if (++untold_runs_ >= kMaxUntoldRuns) WakeHandlers();
    return true;
  }
  void Park(ConnectionSlot& slot, ConnectionRequest* first);
  // `advancing` is the connection whose steps the caller is carrying out, or null.
  void SendParked(int lane, const ConnectionSlot* advancing);

  ConnectionTable& table_;
  ProcessorSeat& seat_;
  RequestChannel& channel_;
  NetworkMetrics& metrics_;
  ConnectionDriver* const driver_;

  IntrusiveList<RequestRun, ParkedTag> parked_runs_[kMaxLanes];
  uint32_t untold_runs_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_RUN_HANDOVER_H_
