// Gives memory to the frames of a processor's connections, and charges the budget of requests. A
// connection that is refused waits in line. When unfinished frames hold the memory that others wait
// for, the slowest senders are closed.
//
// Threads: owner (the processor).
// Owns: the waits.
// Invariant: a wait for the budget counts as an operation of its connection.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_REQUEST_MEMORY_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_REQUEST_MEMORY_H_

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/base/intrusive_list.h"
#include "engine/base/object_pool.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/memory/buffer.h"
#include "engine/memory/large_ranges.h"
#include "engine/memory/memory_pool.h"
#include "engine/memory/slab_pool.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/network_receive.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/close_log.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/login_limits.h"
#include "engine/network/processor/memory_shortage.h"
#include "engine/network/processor/memory_victims.h"
#include "engine/network/processor/processor_seat.h"
#include "engine/network/processor/turn.h"

namespace gyre {

class RequestMemory {
 public:
  // Takes memory in one connection's name, for the length of a step.
  class Account final : public ReceiveMemory {
   public:
    Account(RequestMemory& memory, ConnectionSlot& slot) : memory_(memory), slot_(slot) {
      max_frame_bytes = MaxFrameBytes(slot);
    }
    bool TryCharge(int64_t bytes, MemoryUse use) override;
    void Uncharge(int64_t bytes, MemoryUse use) override;
    void MakeWhole(int64_t bytes) override;
    Buffer Allocate(uint32_t size_bytes) override;
    Buffer TryAllocateLarge(uint32_t size_bytes) override;
    bool TryOpenLarge(const Buffer& range, int64_t size_bytes) override;
    bool has_spare_ranges() const override;
    bool lent_too_many() const override;

    // The last charge that was refused; 0: a large range was refused instead.
    int64_t refused_bytes = 0;
    MemoryUse refused_use = MemoryUse::kWhole;

   private:
    RequestMemory& memory_;
    ConnectionSlot& slot_;
  };

  RequestMemory(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table,
                ProcessorSeat& seat, const Connection::Limits& limits, MemoryPool& pool,
                SlabPool& slab, LargeRanges& large_ranges, MemoryShortage& shortage,
                CloseLog& close_log, NetworkMetrics& metrics);

  // False: the budget has no limit, and nothing is charged.
  bool bounded() const { return bounded_; }
  bool has_waiters() const { return !waiters_.empty(); }
  // Whether a frame may be taken before the answers ahead of it have left. A peer that reads
  // nothing keeps such a frame's charge, so these frames get a small part of the budget.
  bool HasRoomAhead() const {
    constexpr int64_t kAheadPart = 16;
    return !bounded_ ||
           pool_.used_bytes() - pool_.partial_bytes() <= pool_.capacity_bytes() / kAheadPart;
  }

  // Puts the connection in line for the amount that `memory` refused.
  void Wait(ConnectionSlot& slot, const Account& memory);
  // Ends the wait and advances the connection.
  void OnGranted(ConnectionSlot& slot);
  // Bytes came. A frame that is whole now need not wait behind unfinished frames.
  void OnInput(ConnectionSlot& slot) {
    if (slot.memory_wait != nullptr) MaybeLeavePartialLine(slot);
  }
  // Gives back the unused part of a grant.
  void ReturnGrant(ConnectionSlot& slot) {
    if (slot.granted_bytes != 0)
      pool_.Release(std::exchange(slot.granted_bytes, 0), slot.granted_use);
  }
  // Leaves the lines. A grant that is already on its way still comes.
  void StopWaiting(ConnectionSlot& slot);
  // Leaves the line for the budget when the thread ends, even with a grant on its way.
  void Abandon(ConnectionSlot& slot);
  // Gives back the charges of a moving connection that cannot arrive.
  void Release(const ConnectionMigration& migration);

  void RunOnce() {
    if (!range_waiters_.empty() && turn_.now_ns >= range_retry_ns_) RetryLargeRanges();
    if (turn_.now_ns >= large_ranges_.next_trim_ns()) large_ranges_.Trim(turn_.now_ns);
    if (turn_.now_ns >= partial_check_ns_ && WatchesPartials()) BreakPartials();
  }
  int64_t NextDeadlineNs() const {
    return std::min({range_waiters_.empty() ? ThreadBody::kNever : range_retry_ns_,
                     large_ranges_.next_trim_ns(),
                     WatchesPartials() ? partial_check_ns_ : ThreadBody::kNever});
  }
  // CHECK-fails unless the waits are those of the slots. Checks the shared pool too.
  void CheckInvariants() const;

 private:
  void EndWait(ConnectionSlot& slot);
  void MaybeLeavePartialLine(ConnectionSlot& slot);
  void RetryLargeRanges();
  bool WatchesPartials() const;
  void BreakPartials();
  PartialHolder HolderOf(ConnectionSlot& slot) const;

  ConnectionDriver& driver_;
  const Turn& turn_;
  ConnectionTable& table_;
  ProcessorSeat& seat_;
  const Connection::Limits& limits_;
  MemoryPool& pool_;
  SlabPool& slab_;
  LargeRanges& large_ranges_;
  MemoryShortage& shortage_;
  CloseLog& close_log_;
  NetworkMetrics& metrics_;

  const bool bounded_;
  ObjectPool<MemoryWait, 16> waits_;
  IntrusiveList<MemoryWait, MemoryTag> waiters_;
  IntrusiveList<ConnectionSlot, RangeTag> range_waiters_;
  int64_t range_retry_ns_ = 0;
  int64_t partial_check_ns_ = 0;
  std::vector<PartialHolder> partial_holders_;  // kept for its capacity
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_REQUEST_MEMORY_H_
