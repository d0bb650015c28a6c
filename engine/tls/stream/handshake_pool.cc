#include "engine/tls/stream/handshake_pool.h"

#include <sched.h>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/thread_priority.h"
#include "glog/logging.h"

namespace gyre::tls {
namespace {

// A third of a processor's weight. Under SCHED_IDLE a busy server would let no client in.
constexpr int kNiceIncrement = 5;
// Longer than a processor's slice, so that a waking processor preempts a handshake.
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
  if (TryLowerThreadPriority(SCHED_BATCH, kNiceIncrement, kSliceNs)) return;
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
