// Keeps a processor's answers, and the bytes received ahead, within the processor's share of the
// memory limit. ResponseBudget has the arithmetic. This class counts for each connection, makes
// requests wait, and closes slow readers.
//
// Threads: owner (the processor).
// Owns: the budget, its two lines, and the count of the streams' state.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_RESPONSE_MEMORY_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_RESPONSE_MEMORY_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "engine/base/intrusive_list.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/slot_stream.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/close_log.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/memory_shortage.h"
#include "engine/network/processor/memory_victims.h"
#include "engine/network/processor/response_budget.h"
#include "engine/network/processor/stream_states.h"
#include "engine/network/processor/turn.h"
#include "engine/network/request/request_run.h"
#include "engine/network/server_options.h"

namespace gyre {

class ResponseMemory {
 public:
  ResponseMemory(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table,
                 const ProcessorOptions& options, MemoryShortage& shortage, CloseLog& close_log,
                 NetworkMetrics& metrics);

  const ResponseBudget& budget() const { return budget_; }
  int64_t connection_count() const { return table_.size(); }

  // Whether the connection may start requests. False: the connection now waits in line.
  bool TryAdmit(ConnectionSlot& slot);

  // --- counting ------------------------------------------------------------------
  void CountRequests(ConnectionSlot& slot, ConnectionRequest* first);
  void CountAnswer(ConnectionSlot& slot, ConnectionRequest* request);
  // The answer or batch now holds `bytes`. The budget is bounded.
  void Hold(ConnectionSlot& slot, ConnectionRequest* request, int64_t bytes);
  // Call after each change of slot.receive or of the stream's input.
  void CountAhead(ConnectionSlot& slot);
  // Call after each step of the sending side.
  void CountSent(ConnectionSlot& slot);
  // Takes the stream, if there is any, out of the slot and the budget. CountAhead must follow.
  std::unique_ptr<SlotStream> TakeStream(ConnectionSlot& slot);

  // --- each turn -----------------------------------------------------------------
  // `lent_bytes`: zero copy holds so much beyond its own bound, after that bound was lowered.
  void RunOnce(int64_t lent_bytes) {
    if (budget_.bounded()) UpdateShare(lent_bytes);
    if (has_waiters()) ServeWaiters();
  }
  // Closes connections until the rest fits. `has_pushes`: connections may share buffers.
  void Enforce(bool has_pushes) {
    if (budget_.excess_bytes() > 0) return CloseForExcess(has_pushes);
    tolerated_bytes_ = 0;
  }
  // Takes memory back from long polls and stalled readers, unless the last time was recent.
  void MaybeReclaim();
  void MaybeCloseStalledReaders() { MaybeReclaim(); }  // the released name
  // Whether readers may be closed in this turn.
  bool is_short() const { return has_waiters() || budget_.excess_bytes() > 0; }
  bool CanServeWaiters() const {
    return (!small_waiters_.empty() && !budget_.IsOverdrawn()) ||
           (!large_waiters_.empty() && !budget_.IsExhausted());
  }
  int64_t NextDeadlineNs() const { return has_waiters() ? stall_check_ns_ : ThreadBody::kNever; }
  // CHECK-fails unless the budget is the sum of what the connections hold.
  void CheckInvariants() const;

 private:
  // The inputs of the budget's capacity.
  struct Share {
    int64_t total_bytes = 0;
    int64_t sharers = 0;
    int64_t lent_bytes = 0;
    int64_t stream_bytes = 0;
    bool operator==(const Share&) const = default;
  };

  bool has_waiters() const { return !large_waiters_.empty() || !small_waiters_.empty(); }
  void ChangeAnswers(ConnectionSlot& slot, int64_t change);
  int64_t AheadBytes(const ConnectionSlot& slot) const;
  void ServeWaiters();
  void MaybeReleaseLongPoll(ConnectionSlot& slot);
  void MaybeCloseStalledReader(ConnectionSlot& slot);
  void CloseForExcess(bool has_pushes);
  void CloseOldestLogins();
  // A null `reason` is not logged.
  void Close(ConnectionSlot& slot, const char* reason);
  void UpdateShare(int64_t lent_bytes);
  void CloseForStreamStates();

  ConnectionDriver& driver_;
  const Turn& turn_;
  ConnectionTable& table_;
  const ProcessorOptions& options_;
  MemoryShortage& shortage_;
  CloseLog& close_log_;
  NetworkMetrics& metrics_;

  ResponseBudget budget_;
  Share share_;
  StreamStates stream_states_;
  // The size of a connection's last answer chooses the line.
  IntrusiveList<ConnectionSlot, RangeTag> large_waiters_;
  IntrusiveList<ConnectionSlot, RangeTag> small_waiters_;
  const ConnectionSlot* served_waiter_ = nullptr;  // has left the line and may pass once
  int64_t stall_check_ns_ = 0;
  int64_t shed_check_ns_ = 0;
  int64_t tolerated_bytes_ = 0;               // the excess that the last check left
  std::vector<ReaderHolder> reader_holders_;  // kept for its capacity
};

using AnswerMemory = ResponseMemory;  // the released name

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_RESPONSE_MEMORY_H_
