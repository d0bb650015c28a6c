#include "engine/tls/stream/handshake_pool.h"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "glog/logging.h"

namespace gyre::tls {
namespace {

// The argument of sched_setattr(2), which the C library does not declare.
struct SchedulingAttributes {
  uint32_t size = sizeof(SchedulingAttributes);
  uint32_t policy = 0;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t slice_ns = 0;
  uint64_t deadline_ns = 0;
  uint64_t period_ns = 0;
};

// A third of a processor's weight. Under SCHED_IDLE a busy server would let no client in.
constexpr int kNiceIncrement = 5;
// Since Linux 6.12 a waking thread preempts a thread with a longer slice. The default slice is at
// most 3 ms. Older kernels ignore the value.
constexpr uint64_t kSliceNs = 4'000'000;

}  // namespace

absl::Status HandshakePool::Start(int thread_count) {
  ThreadBody& body = *this;
  for (int i = 0; i < thread_count; ++i) {
    threads_.push_back(std::make_unique<ThreadRunner>(absl::StrCat("tls-handshake-", i), body,
                                                      wakeup_, Clock::Real()));
    GYRE_RETURN_IF_ERROR(threads_.back()->Start(), "starting a TLS handshake thread");
  }
  return absl::OkStatus();
}

void HandshakePool::OnThreadStart() {
  // A batch thread does not preempt the processor that wakes it.
  SchedulingAttributes attributes = {.policy = SCHED_BATCH,
                                     .nice = getpriority(PRIO_PROCESS, 0) + kNiceIncrement,
                                     .slice_ns = kSliceNs};
  if (syscall(SYS_sched_setattr, 0, &attributes, 0) == 0) return;
  PLOG(WARNING) << "TLS handshakes may delay other clients, because sched_setattr could not lower "
                   "their priority";
}

bool HandshakePool::TryEnqueueFirst(Job* job) {
  {
    MutexLock lock(mutex_);
    if (queued_ >= max_queued_) return false;
    first_steps_.PushBack(job);
    ++queued_;
  }
  wakeup_.NotifyOne();
  return true;
}

void HandshakePool::EnqueueLater(Job* job) {
  {
    MutexLock lock(mutex_);
    later_steps_.PushBack(job);
    ++queued_;
  }
  wakeup_.NotifyOne();
}

bool HandshakePool::TryCancel(Job* job) {
  MutexLock lock(mutex_);
  if (!job->linked()) return false;
  job->Unlink();
  --queued_;
  return true;
}

HandshakePool::Job* HandshakePool::Take() {
  MutexLock lock(mutex_);
  if (queued_ == 0) return nullptr;
  --queued_;
  return later_steps_.empty() ? first_steps_.PopFront() : later_steps_.PopFront();
}

bool HandshakePool::RunOnce(int64_t /*now_ns*/) {
  Job* const job = Take();
  if (job == nullptr) return false;
  job->Run();
  return true;
}

}  // namespace gyre::tls
