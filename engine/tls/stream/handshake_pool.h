// The threads that compute handshakes. A signature takes up to a millisecond, which would hold up
// every connection of a processor. The threads run at a lower priority than the processors.
//
// Threads: any.
// Owns: the threads.  Borrows: each job, until the job has run or is cancelled.
#ifndef GYRE_ENGINE_TLS_STREAM_HANDSHAKE_POOL_H_
#define GYRE_ENGINE_TLS_STREAM_HANDSHAKE_POOL_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/base/intrusive_list.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"

namespace gyre::tls {

class HandshakePool final : private ThreadBody {
 public:
  class Job : public IntrusiveListNode<> {
   public:
    // The pool does not touch the job afterwards.
    virtual void Run() = 0;

   protected:
    ~Job() = default;
  };

  explicit HandshakePool(size_t max_queued) : max_queued_(max_queued) {}
  absl::Status Start(int thread_count);

  // For the first step of a handshake. False: the queue is full.
  bool TryEnqueueFirst(Job* job);
  // A later step goes ahead of all first steps and is never refused. In a storm, begun handshakes
  // therefore finish and free their memory before others begin.
  void EnqueueLater(Job* job);
  // False: the job runs or has run.
  bool TryCancel(Job* job);

 private:
  void OnThreadStart() override;
  bool RunOnce(int64_t now_ns) override;
  Job* Take();

  const size_t max_queued_;
  Mutex mutex_;
  IntrusiveList<Job> first_steps_ ABSL_GUARDED_BY(mutex_);
  IntrusiveList<Job> later_steps_ ABSL_GUARDED_BY(mutex_);
  size_t queued_ ABSL_GUARDED_BY(mutex_) = 0;
  EventCount wakeup_;
  std::vector<std::unique_ptr<ThreadRunner>> threads_;  // last, so that the threads end first
};

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_STREAM_HANDSHAKE_POOL_H_
