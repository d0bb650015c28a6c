#include "engine/memory/memory_pool.h"

#include <utility>

#include "glog/logging.h"

namespace gyre {

bool MemoryPool::TryReserve(int64_t bytes, MemoryUse use, int64_t needed_bytes, bool begun) {
  if (whole_waiters_.load(std::memory_order_relaxed) != 0) return false;
  const bool must_wait = use == MemoryUse::kWhole
                             ? partial_first_.load(std::memory_order_relaxed)
                             : !begun && partial_turn_.load(std::memory_order_relaxed);
  if (must_wait) return false;
  if (TryTake(bytes, use, std::max(bytes, needed_bytes))) return true;
  // TryTake may have held a part of the share for a moment, and so have refused a waiter.
  if (use == MemoryUse::kPartial) OnReturned(0);
  return false;
}

bool MemoryPool::TryAdd(std::atomic<int64_t>* sum, int64_t bytes, int64_t limit_bytes) {
  int64_t value = sum->load(std::memory_order_seq_cst);
  do {
    if (bytes > limit_bytes - value) return false;
  } while (!sum->compare_exchange_weak(value, value + bytes, std::memory_order_seq_cst));
  return true;
}

bool MemoryPool::TryTake(int64_t bytes, MemoryUse use, int64_t needed_bytes) {
  if (use == MemoryUse::kWhole) return TryAdd(&used_bytes_, bytes, capacity_bytes_);
  // The request's remainder must fit as well.
  const int64_t later_bytes = needed_bytes - bytes;
  if (!TryAdd(&partial_bytes_, bytes, partial_capacity_bytes_ - later_bytes)) return false;
  if (TryAdd(&used_bytes_, bytes, capacity_bytes_)) return true;
  partial_bytes_.fetch_sub(bytes, std::memory_order_seq_cst);
  return false;
}

void MemoryPool::Release(int64_t bytes, MemoryUse use) {
  if (use == MemoryUse::kPartial) partial_bytes_.fetch_sub(bytes, std::memory_order_seq_cst);
  used_bytes_.fetch_sub(bytes, std::memory_order_seq_cst);
  OnReturned(bytes);
}

void MemoryPool::MakeWhole(int64_t bytes) {
  if (bytes == 0) return;
  partial_bytes_.fetch_sub(bytes, std::memory_order_seq_cst);
  OnReturned(0);
}

void MemoryPool::OnReturned(int64_t passed_bytes) {
  if (!anyone_waits()) return;
  MutexLock lock(mutex_);
  if (!partial_.empty()) {
    passed_bytes_ = std::min(passed_bytes_ + passed_bytes, capacity_bytes_);
  }
  ServeWaiters();
}

bool MemoryPool::Wait(MemoryWaiter* waiter) {
  const bool whole = waiter->use == MemoryUse::kWhole;
  if (NeedOf(*waiter) > (whole ? capacity_bytes_ : partial_capacity_bytes_)) return false;
  MutexLock lock(mutex_);
  DCHECK(!waiter->linked() && waiter->on_granted != nullptr);
  Enter(waiter);
  ServeWaiters();
  return true;
}

bool MemoryPool::CancelWait(MemoryWaiter* waiter) {
  MutexLock lock(mutex_);
  if (!waiter->linked()) return false;
  Leave(waiter);
  // A large waiter may have held back the waiters behind it.
  ServeWaiters();
  return true;
}

bool MemoryPool::WaitsForPartials() {
  MutexLock lock(mutex_);
  const int64_t partial_bytes = partial_bytes_.load(std::memory_order_relaxed);
  if (MemoryWaiter* whole = whole_.front();
      whole != nullptr && whole->bytes > capacity_bytes_ - partial_bytes) {
    return true;
  }
  MemoryWaiter* const partial = partial_.front();
  return partial != nullptr && !FitsShare(*partial);
}

void MemoryPool::LimitTurn(int64_t now_ns) {
  MutexLock lock(mutex_);
  if (!partial_turn_.load(std::memory_order_relaxed)) return;
  if (turn_since_ns_ == 0) turn_since_ns_ = now_ns;
  if (now_ns - turn_since_ns_ < kLongestTurnNs) return;
  partial_.PushBack(partial_.PopFront());
  passed_bytes_ = 0;
  ServeWaiters();
}

void MemoryPool::Enter(MemoryWaiter* waiter) {
  list_of(waiter->use).PushBack(waiter);
  count_of(waiter->use).fetch_add(1, std::memory_order_seq_cst);
  // A whole request that holds nothing is served by age only.
  if (waiter->use == MemoryUse::kWhole && !waiter->begun) return;
  waiter->by_need = waiter->begun ? &begun_ : &not_begun_;
  waiter->node.key() = {NeedOf(*waiter), ++last_ticket_};
  waiter->node.mapped() = waiter;
  waiter->place = waiter->by_need->insert(std::move(waiter->node)).position;
}

void MemoryPool::Leave(MemoryWaiter* waiter) {
  if (waiter == partial_.front()) passed_bytes_ = 0;
  waiter->Unlink();
  count_of(waiter->use).fetch_sub(1, std::memory_order_seq_cst);
  if (waiter->by_need == nullptr) return;
  waiter->node = std::exchange(waiter->by_need, nullptr)->extract(waiter->place);
}

MemoryWaiter* MemoryPool::LeastNeeding(bool begun_only) {
  MemoryWaiter* least = begun_.empty() ? nullptr : begun_.begin()->second;
  if (!begun_only && !not_begun_.empty()) {
    MemoryWaiter* const other = not_begun_.begin()->second;
    if (least == nullptr || NeedOf(*other) < NeedOf(*least)) least = other;
  }
  return least;
}

MemoryWaiter* MemoryPool::Next() {
  MemoryWaiter* const oldest = partial_.front();
  const bool turn = oldest != nullptr && passed_bytes_ >= capacity_bytes_;
  const bool partial_first = turn && FitsShare(*oldest);
  partial_turn_.store(turn, std::memory_order_relaxed);
  partial_first_.store(partial_first, std::memory_order_relaxed);
  if (!turn) turn_since_ns_ = 0;
  if (partial_first) return oldest;
  MemoryWaiter* const whole = whole_.front();
  const int64_t partial_bytes = partial_bytes_.load(std::memory_order_seq_cst);
  if (whole != nullptr && whole->bytes <= capacity_bytes_ - partial_bytes) return whole;
  // A waiter that needs partial bytes lets begun requests pass, because they release those bytes.
  return LeastNeeding(/*begun_only=*/turn || whole != nullptr);
}

void MemoryPool::ServeWaiters() {
  for (;;) {
    MemoryWaiter* const waiter = Next();
    if (waiter == nullptr || !TryTake(waiter->bytes, waiter->use, NeedOf(*waiter))) return;
    Leave(waiter);
    waiter->on_granted(waiter);
  }
}

void MemoryPool::CheckInvariants() const {
  MutexLock lock(mutex_);
  const int64_t free_bytes = capacity_bytes_ - used_bytes();
  CHECK(0 <= partial_bytes() && partial_bytes() <= used_bytes() && free_bytes >= 0 &&
        partial_bytes() <= partial_capacity_bytes_)
      << used_bytes() << " bytes are used, " << partial_bytes() << " of them as partial";
  CHECK(std::cmp_equal(whole_.CountSlow(), whole_waiters_.load(std::memory_order_relaxed)));
  CHECK(std::cmp_equal(partial_.CountSlow(), partial_waiters_.load(std::memory_order_relaxed)));
  const bool turn = partial_turn_.load(std::memory_order_relaxed);
  CHECK(turn == (!partial_.empty() && passed_bytes_ >= capacity_bytes_));
  const auto must_wait = [&](const MemoryWaiter& waiter) {
    return waiter.bytes > free_bytes || (waiter.use == MemoryUse::kPartial && !FitsShare(waiter));
  };
  if (partial_first_.load(std::memory_order_relaxed)) {
    CHECK(turn && must_wait(*partial_.front())) << "the waiter with the turn was left behind";
  } else if (!whole_.empty()) {
    CHECK(must_wait(*whole_.front())) << "a whole waiter was left behind";
  } else if (!turn && !partial_.empty()) {
    CHECK(begun_.size() + not_begun_.size() == partial_.CountSlow());
    CHECK((!begun_.empty() && must_wait(*begun_.begin()->second)) ||
          (!not_begun_.empty() && must_wait(*not_begun_.begin()->second)))
        << "a partial waiter was left behind";
  }
}

}  // namespace gyre
