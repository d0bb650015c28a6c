#include "engine/concurrent/event_count.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <climits>

namespace gyre {
namespace {

static_assert(std::endian::native == std::endian::little,
              "the epoch is the first four bytes of the state");

// This thread's bit among the sleepers of any event. Threads that share a bit only weaken the
// preference for low bits.
uint32_t OwnBit() {
  static std::atomic<uint32_t> thread_count{0};
  thread_local const uint32_t bit = 1U
                                    << (thread_count.fetch_add(1, std::memory_order_relaxed) % 32);
  return bit;
}

void FutexWait(const void* word, uint32_t expected, int64_t timeout_ns, uint32_t bit) {
  constexpr int64_t kSecondNs = 1'000'000'000;
  timespec deadline = {};
  if (timeout_ns >= 0) {
    clock_gettime(CLOCK_MONOTONIC, &deadline);
    const int64_t ns = deadline.tv_nsec + timeout_ns % kSecondNs;
    deadline = {deadline.tv_sec + timeout_ns / kSecondNs + ns / kSecondNs, ns % kSecondNs};
  }
  // Every outcome (woken, value changed, timed out, signal) means "look again".
  syscall(SYS_futex, word, FUTEX_WAIT_BITSET_PRIVATE, expected,
          timeout_ns < 0 ? nullptr : &deadline, nullptr, bit);
}

// Returns the number of woken threads.
int FutexWake(const void* word, int count, uint32_t bits) {
  const auto woken =
      syscall(SYS_futex, word, FUTEX_WAKE_BITSET_PRIVATE, count, nullptr, nullptr, bits);
  return woken > 0 ? static_cast<int>(woken) : 0;
}

}  // namespace

void EventCount::CommitWait(Key key, int64_t timeout_ns) {
  // No loop on "epoch == key": the kernel may spend a wake-up meant for an
  // older sleeper on this one, and going back to sleep would lose it.
  if ((state_.load(std::memory_order_acquire) & kEpochMask) == key) {
    const uint32_t bit = OwnBit();
    sleepers_.fetch_or(bit, std::memory_order_relaxed);
    FutexWait(&state_, key, timeout_ns, bit);
    sleepers_.fetch_and(~bit, std::memory_order_relaxed);
  }
  Leave();
}

void EventCount::NotifySlow(uint32_t count) {
  uint64_t state = state_.load(std::memory_order_relaxed);
  uint64_t desired;
  uint32_t woken;
  do {
    const uint32_t waiters = Waiters(state);
    const uint32_t signals = Signals(state);
    woken = std::min(count, waiters - signals);
    if (woken == 0) return;
    // Epoch and count change in one step: a waiter whose key is the old epoch
    // does not fall asleep, one that prepares later is not counted as signalled.
    const uint64_t epoch = (state + 1) & kEpochMask;
    const uint64_t signalled = uint64_t{signals} + woken;
    desired = (uint64_t{waiters} << kWaiterShift) | (signalled << kSignalShift) | epoch;
  } while (!state_.compare_exchange_weak(state, desired, std::memory_order_seq_cst,
                                         std::memory_order_relaxed));
  int left = count == kAll ? INT_MAX : static_cast<int>(woken);
  // The kernel would wake the thread that has slept longest, whose stack and heap are cold.
  if (const uint32_t sleepers = sleepers_.load(std::memory_order_relaxed);
      left == 1 && std::popcount(sleepers) > 1) {
    const uint32_t lowest = 1U << std::countr_zero(sleepers);
    sleepers_.fetch_and(~lowest, std::memory_order_relaxed);
    left -= FutexWake(&state_, 1, lowest);
  }
  if (left > 0) FutexWake(&state_, left, FUTEX_BITSET_MATCH_ANY);
}

void EventCount::Leave() {
  uint64_t state = state_.load(std::memory_order_relaxed);
  uint64_t desired;
  do {
    // Whoever leaves takes a signal along, whoever it was meant for: too many
    // notifies cost a system call, too few would lose a wake-up.
    desired = state - kOneWaiter - (Signals(state) > 0 ? kOneSignal : 0);
  } while (!state_.compare_exchange_weak(state, desired, std::memory_order_seq_cst,
                                         std::memory_order_relaxed));
}

}  // namespace gyre
