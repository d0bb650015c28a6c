#include "engine/network/processor/request_memory.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "engine/base/limits.h"
#include "engine/network/processor/slot_steps.h"
#include "glog/logging.h"

namespace gyre {

namespace {

constexpr int64_t kLargeRangeRetryNs = 2'000'000;
constexpr int64_t kPartialCheckNs = 100'000'000;
// A check frees a quarter of the memory of unfinished frames here. That is more than the remaining
// slow senders take back, and spares most connections.
constexpr int64_t kBrokenPart = 4;

}  // namespace

RequestMemory::RequestMemory(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table,
                             ProcessorSeat& seat, const Connection::Limits& limits,
                             MemoryPool& pool, SlabPool& slab, LargeRanges& large_ranges,
                             MemoryShortage& shortage, CloseLog& close_log, NetworkMetrics& metrics)
    : driver_(driver),
      turn_(turn),
      table_(table),
      seat_(seat),
      limits_(limits),
      pool_(pool),
      slab_(slab),
      large_ranges_(large_ranges),
      shortage_(shortage),
      close_log_(close_log),
      metrics_(metrics),
      bounded_(pool.capacity_bytes() != MemoryPool::kUnbounded) {}

bool RequestMemory::Account::TryCharge(int64_t bytes, MemoryUse use) {
  if (!memory_.bounded_) return true;
  if (slot_.granted_bytes > 0 && slot_.granted_use != use) {
    // The rest of the frame came during the wait, or the next frame is asking.
    if (use == MemoryUse::kWhole) {
      memory_.pool_.MakeWhole(slot_.granted_bytes);
      slot_.granted_use = use;
    } else {
      memory_.pool_.Release(std::exchange(slot_.granted_bytes, 0), slot_.granted_use);
    }
  }
  const int64_t granted_bytes = std::min<int64_t>(slot_.granted_bytes, bytes);
  const NetworkReceive& receive = slot_.receive;
  if (bytes == granted_bytes || memory_.pool_.TryReserve(bytes - granted_bytes, use,
                                                         receive.uncharged_bytes() - granted_bytes,
                                                         receive.charged_bytes() > 0)) {
    slot_.granted_bytes -= static_cast<int32_t>(granted_bytes);
    return true;
  }
  refused_bytes = bytes;
  refused_use = use;
  return false;
}

void RequestMemory::Account::Uncharge(int64_t bytes, MemoryUse use) {
  if (memory_.bounded_) memory_.pool_.Release(bytes, use);
}

void RequestMemory::Account::MakeWhole(int64_t bytes) {
  if (memory_.bounded_) memory_.pool_.MakeWhole(bytes);
}

Buffer RequestMemory::Account::Allocate(uint32_t size_bytes) {
  Buffer buffer = memory_.slab_.Allocate(size_bytes);
  return buffer.block() != nullptr ? buffer : Buffer::Allocate(size_bytes);
}

Buffer RequestMemory::Account::TryAllocateLarge(uint32_t size_bytes) {
  return memory_.large_ranges_.Acquire(size_bytes);
}

bool RequestMemory::Account::TryOpenLarge(const Buffer& range, int64_t size_bytes) {
  return LargeRanges::TryOpen(range, size_bytes);
}

bool RequestMemory::Account::has_spare_ranges() const {
  // A frame in a range cannot arrive whole while it waits, so it would queue behind slow peers.
  // The free half is a margin for the frames that begin while this one arrives.
  const MemoryPool& pool = memory_.pool_;
  return pool.waiter_count() == 0 &&
         pool.used_bytes() + kSlabMaxBytes <= pool.partial_capacity_bytes() / 2 &&
         memory_.large_ranges_.has_spare_cache();
}

bool RequestMemory::Account::lent_too_many() const {
  return memory_.seat_.receive_buffers().lent_too_many();
}

void RequestMemory::Wait(ConnectionSlot& slot, const Account& memory) {
  metrics_.memory_waits.Increment();
  shortage_.Note();
  const bool completes_frame =
      memory.refused_use == MemoryUse::kPartial && !slot.receive.in_range() &&
      slot.receive.missing_bytes() + slot.receive.unparsed_bytes() <= limits_.complete_ahead_bytes;
  slot.connection.SetWaitingForMemory(true, completes_frame);
  if (memory.refused_bytes == 0) {
    // All of the large ranges' address space is lent, or the kernel has no memory to promise.
    if (range_waiters_.empty()) range_retry_ns_ = turn_.now_ns + kLargeRangeRetryNs;
    range_waiters_.PushBack(&slot);
    return;
  }
  // The wait is for the whole amount, so an earlier grant goes back.
  ReturnGrant(slot);
  DCHECK(slot.memory_wait == nullptr);
  MemoryWait* const wait = slot.memory_wait = waits_.Acquire();
  wait->seat = &seat_;
  wait->slot = &slot;
  wait->bytes = memory.refused_bytes;
  wait->use = memory.refused_use;
  wait->begun = slot.receive.charged_bytes() > 0;
  wait->needed_bytes = slot.receive.uncharged_bytes();
  wait->on_granted = [](MemoryWaiter* waiter) {
    auto* granted = static_cast<MemoryWait*>(waiter);
    granted->seat->EnqueueGranted(granted);
  };
  wait->since_ns = turn_.now_ns;
  slot.connection.OnOperationSubmitted();  // the slot stays until the answer
  if (pool_.Wait(wait)) {
    waiters_.PushBack(wait);
    return;
  }
  EndWait(slot);
  close_log_.Log(slot, "a request larger than queued_max_request_bytes");
  slot.connection.CloseAfterFlush(CloseReason::kRefused);
}

void RequestMemory::EndWait(ConnectionSlot& slot) {
  MemoryWait* const wait = std::exchange(slot.memory_wait, nullptr);
  static_cast<IntrusiveListNode<MemoryTag>*>(wait)->Unlink();
  waits_.Release(wait);
  slot.connection.OnOperationRetired();
}

void RequestMemory::OnGranted(ConnectionSlot& slot) {
  slot.granted_bytes = static_cast<int32_t>(slot.memory_wait->bytes);  // a frame at most
  slot.granted_use = slot.memory_wait->use;
  const int64_t waited_ns = turn_.now_ns - slot.memory_wait->since_ns;
  slot.receive_pace.Forgive(turn_.now_ns, waited_ns);
  slot.frame_started_ns = std::min(turn_.now_ns, slot.frame_started_ns + waited_ns);
  EndWait(slot);
  Connection& connection = slot.connection;
  connection.SetWaitingForMemory(false);
  // A connection that takes no request now leaves the memory to others, and asks again later.
  if (connection.closing() || connection.migrating() || connection.throttled()) ReturnGrant(slot);
  driver_.Advance(slot);
}

void RequestMemory::MaybeLeavePartialLine(ConnectionSlot& slot) {
  if (slot.memory_wait->use != MemoryUse::kPartial) return;
  if (!slot.receive.MayHoldFrame(slot.decoder())) return;
  if (!pool_.CancelWait(slot.memory_wait)) return;
  EndWait(slot);
  slot.connection.SetWaitingForMemory(false);
}

void RequestMemory::StopWaiting(ConnectionSlot& slot) {
  LeaveLine<RangeTag>(slot);  // the lines of ResponseMemory have this tag too
  slot.connection.SetWaitingForMemory(false);
  if (slot.memory_wait != nullptr && pool_.CancelWait(slot.memory_wait)) EndWait(slot);
}

void RequestMemory::Abandon(ConnectionSlot& slot) {
  if (slot.memory_wait == nullptr) return;
  static_cast<IntrusiveListNode<MemoryTag>*>(slot.memory_wait)->Unlink();
  pool_.CancelWait(slot.memory_wait);
}

void RequestMemory::Release(const ConnectionMigration& migration) {
  if (!bounded_) return;
  pool_.Release(migration.receive.charged_bytes(), MemoryUse::kPartial);
  pool_.Release(migration.next_frame.charged_bytes, MemoryUse::kWhole);
}

void RequestMemory::RetryLargeRanges() {
  IntrusiveList<ConnectionSlot, RangeTag> waiters;
  waiters.TakeAll(&range_waiters_);
  while (ConnectionSlot* slot = waiters.PopFront()) {
    slot->connection.SetWaitingForMemory(false);
    RestartFrameClock(*slot, turn_.now_ns);
    driver_.Advance(*slot);
  }
  range_retry_ns_ = turn_.now_ns + kLargeRangeRetryNs;
}

// The budget is shared, so unfinished frames here may hold up another processor's connections. That
// cannot happen while unfinished frames hold less than the reserve for whole frames.
bool RequestMemory::WatchesPartials() const {
  if (!bounded_) return false;
  return !waiters_.empty() ||
         pool_.partial_bytes() > pool_.capacity_bytes() - pool_.partial_capacity_bytes();
}

void RequestMemory::BreakPartials() {
  partial_check_ns_ = turn_.now_ns + kPartialCheckNs;
  pool_.LimitTurn(turn_.now_ns);
  if (!pool_.WaitsForPartials()) return;
  partial_holders_.clear();
  int64_t held_bytes = 0;
  table_.ForEach([&](ConnectionSlot& slot) {
    if (slot.connection.shutdown_done() || slot.receive.charged_bytes() == 0) return;
    const PartialHolder holder = HolderOf(slot);
    held_bytes += holder.held_bytes;
    if (IsTooSlow(holder)) partial_holders_.push_back(holder);
  });
  const size_t count = ChooseVictims(held_bytes / kBrokenPart, &partial_holders_);
  if (count == 0) return;
  shortage_.Note();
  int64_t freed_bytes = 0;
  for (size_t i = 0; i < count; ++i) {
    freed_bytes += partial_holders_[i].held_bytes;
    metrics_.partials_broken.Increment();
    partial_holders_[i].slot->connection.Abort(CloseReason::kTooSlow);
    driver_.Advance(*partial_holders_[i].slot);
  }
  close_log_.LogSweep(absl::StrCat(
      "closed ", count, " connections that hardly sent the rest of requests, ", freed_bytes,
      " bytes of which were here and kept others waiting; raise "
      "queued_max_request_bytes or memory_limit_bytes, or lower "
      "socket_request_max_bytes, if they were honest"));
}

PartialHolder RequestMemory::HolderOf(ConnectionSlot& slot) const {
  const bool takes_bytes = slot.connection.TakesBytes();
  // Bytes that came since the last turn may still be unseen.
  const int64_t seen_ns =
      slot.memory_wait != nullptr && !takes_bytes ? slot.memory_wait->since_ns : turn_.previous_ns;
  PartialHolder holder;
  holder.slot = &slot;
  holder.held_bytes = slot.receive.charged_bytes() + slot.granted_bytes;
  holder.missing_bytes = slot.receive.missing_bytes();
  holder.behind_ns = slot.receive_pace.BehindNs(seen_ns);
  holder.sending_ns = seen_ns - slot.frame_started_ns;
  holder.is_read = takes_bytes && !slot.receiving_direct;
  return holder;
}

void RequestMemory::CheckInvariants() const {
  pool_.CheckInvariants();
  if (!bounded_) return;
  size_t wait_count = 0;
  int64_t charged_bytes = 0;
  int64_t granted_bytes = 0;
  table_.ForEach([&](const ConnectionSlot& slot) {
    wait_count += slot.memory_wait != nullptr;
    charged_bytes += slot.receive.charged_bytes();
    granted_bytes += slot.granted_bytes;
  });
  CHECK_EQ(wait_count, waiters_.CountSlow());
  CHECK_LE(charged_bytes + granted_bytes, pool_.used_bytes());
}

}  // namespace gyre
