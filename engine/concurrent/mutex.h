// A mutex of four bytes (decision 0075) and a condition variable, with the annotations that clang's
// thread-safety analysis and ThreadSanitizer need. The only lock in the tree.
//
// Threads: any.
#ifndef GYRE_ENGINE_CONCURRENT_MUTEX_H_
#define GYRE_ENGINE_CONCURRENT_MUTEX_H_

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>  // for programs that were written against earlier releases

#include "absl/base/config.h"
#include "absl/base/thread_annotations.h"

// ThreadSanitizer checks the order of locks only if it knows them as locks.
#ifdef ABSL_HAVE_THREAD_SANITIZER
#include <sanitizer/tsan_interface.h>
#define GYRE_TELL_TSAN(event, ...) __tsan_mutex_##event(this, __VA_ARGS__)
#else
#define GYRE_TELL_TSAN(event, ...)
#endif

namespace gyre {

class ABSL_LOCKABLE Mutex {
 public:
  Mutex() = default;
#ifdef ABSL_HAVE_THREAD_SANITIZER
  ~Mutex() { GYRE_TELL_TSAN(destroy, 0); }
#endif
  Mutex(const Mutex&) = delete;
  Mutex& operator=(const Mutex&) = delete;

  void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() {
    GYRE_TELL_TSAN(pre_lock, 0);
    if (!TryTake()) SleepUntilTaken();
    GYRE_TELL_TSAN(post_lock, 0, 0);
  }
  void Unlock() ABSL_UNLOCK_FUNCTION() {
    GYRE_TELL_TSAN(pre_unlock, 0);
    const void* const word = &state_;
    if (state_.exchange(State::kFree, std::memory_order_release) == State::kContended)
      WakeOne(word);
    GYRE_TELL_TSAN(post_unlock, 0);
  }
  bool TryLock() ABSL_EXCLUSIVE_TRYLOCK_FUNCTION(true) {
    GYRE_TELL_TSAN(pre_lock, __tsan_mutex_try_lock);
    const bool is_taken = TryTake();
    GYRE_TELL_TSAN(post_lock, __tsan_mutex_try_lock | (is_taken ? 0 : __tsan_mutex_try_lock_failed),
                   0);
    return is_taken;
  }
  // For the analysis only: the caller knows what it cannot see.
  void AssertHeld() const ABSL_ASSERT_EXCLUSIVE_LOCK() {}

 private:
  enum class State : uint32_t { kFree, kHeld, kContended };  // kContended: a thread may be asleep

  bool TryTake() {
    State expected = State::kFree;
    return state_.compare_exchange_strong(expected, State::kHeld, std::memory_order_acquire,
                                          std::memory_order_relaxed);
  }
  // Neither changes errno.
  void SleepUntilTaken();
  // Uses only the address, because the next holder may have destroyed the mutex.
  static void WakeOne(const void* word);

  std::atomic<State> state_{State::kFree};  // the futex word
};

#undef GYRE_TELL_TSAN

class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : mutex_(mutex) {
    mutex_.Lock();
  }
  ~MutexLock() ABSL_UNLOCK_FUNCTION() { mutex_.Unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex& mutex_;
};

// Engine threads wait in thread_runner only; this is for start-up, shutdown,
// tools and tests.
class CondVar {
 public:
  // Releases `mutex`, waits, takes it again; may return without a notify.
  void Wait(Mutex& mutex) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    BasicLockable lock{mutex};
    condition_.wait(lock);
  }
  // False when `timeout_ns` went by first.
  bool WaitFor(Mutex& mutex, int64_t timeout_ns) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    BasicLockable lock{mutex};
    const std::cv_status status = condition_.wait_for(lock, std::chrono::nanoseconds(timeout_ns));
    return status == std::cv_status::no_timeout;
  }
  void NotifyOne() { condition_.notify_one(); }
  void NotifyAll() { condition_.notify_all(); }

 private:
  struct BasicLockable {
    void lock() ABSL_NO_THREAD_SAFETY_ANALYSIS { mutex.Lock(); }
    void unlock() ABSL_NO_THREAD_SAFETY_ANALYSIS { mutex.Unlock(); }

    Mutex& mutex;
  };

  std::condition_variable_any condition_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_MUTEX_H_
