// Sizes the receives of a processor that has many connections for its share of memory. If each of
// them took a whole buffer, the bytes received ahead would exceed the share, and honest clients
// would be closed. So a connection first takes a few bytes, which tell the size of its frame or
// record, and takes more only with a reservation (decision 0039).
//
// A plain frame then waits for the budget of requests, nearly unread. A stream's record or
// handshake cannot be understood in part, and waits here for its reservation.
//
// Threads: owner (the processor).
// Owns: the two lines.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_GATE_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_GATE_H_

#include <cstddef>
#include <cstdint>

#include "engine/base/intrusive_list.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/request_memory.h"
#include "engine/network/processor/response_memory.h"
#include "engine/network/processor/turn.h"
#include "engine/network/server_options.h"

namespace gyre {

class ReceiveGate {
 public:
  ReceiveGate(ConnectionDriver& driver, const Turn& turn, const ProcessorOptions& options,
              const RequestMemory& request_memory, ResponseMemory& response_memory,
              NetworkMetrics& metrics);

  // False: receives need no bound.
  bool IsCrowded(bool memory_is_short) const {
    const int64_t capacity_bytes = response_memory_.budget().capacity_bytes();
    return (memory_is_short || capacity_bytes < kAmpleBytes) &&
           response_memory_.connection_count() * kMultishotBytes > capacity_bytes;
  }
  // The most bytes for the connection's next receive. 0: the connection now waits, and takes none.
  size_t Admit(ConnectionSlot& slot);

  void RunOnce() {
    if (has_waiters()) ServeLines();
  }
  int64_t NextDeadlineNs() const;

 private:
  // A multishot receive takes about so much before it can be stopped.
  static constexpr int64_t kMultishotBytes = 256 << 10;
  // A share of this size absorbs a burst, and keeps multishot receives until it is short.
  static constexpr int64_t kAmpleBytes = 64 << 20;

  struct Line {
    explicit Line(int64_t its_quarters) : quarters(its_quarters) {}

    const int64_t quarters;  // of the share, which bytes received ahead may fill for this line
    IntrusiveList<ConnectionSlot, StarvedTag> waiters;
    int64_t moved_ns = 0;
    // The room's holders seem hostile. Nobody waits, and the excess closes them (ResponseMemory).
    bool is_bypassed = false;
  };

  size_t AdmitPlain(ConnectionSlot& slot);
  size_t AdmitStream(ConnectionSlot& slot);
  // The bytes that a connection may take without a reservation.
  size_t FreeBytes() const;
  bool HasRoom(const Line& line, int64_t bytes) const;
  bool has_waiters() const { return !handshakes_.waiters.empty() || !records_.waiters.empty(); }
  void ServeLines();
  bool IsStuck(const Line& line, const ConnectionSlot& first) const;

  ConnectionDriver& driver_;
  const Turn& turn_;
  const ProcessorOptions& options_;
  const RequestMemory& request_memory_;
  ResponseMemory& response_memory_;
  NetworkMetrics& metrics_;

  // Records leave room for handshakes, so that a newcomer does not wait for large requests.
  Line records_{/*its_quarters=*/2};
  Line handshakes_{/*its_quarters=*/3};
  const ConnectionSlot* served_ = nullptr;  // has left its line, and may pass
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_GATE_H_
