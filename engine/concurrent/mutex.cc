#include "engine/concurrent/mutex.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

namespace gyre {
namespace {

void FutexKeepingErrno(const void* word, int operation, uint32_t value) {
  const int kept = errno;
  syscall(SYS_futex, word, operation, value, nullptr);
  errno = kept;
}

}  // namespace

void Mutex::SleepUntilTaken() {
  // A woken thread cannot know whether others still sleep, so it too leaves the mutex contended.
  while (state_.exchange(State::kContended, std::memory_order_acquire) != State::kFree) {
    FutexKeepingErrno(&state_, FUTEX_WAIT_PRIVATE, static_cast<uint32_t>(State::kContended));
  }
}

void Mutex::WakeOne(const void* word) { FutexKeepingErrno(word, FUTEX_WAKE_PRIVATE, 1); }

}  // namespace gyre
