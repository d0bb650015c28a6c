// A Connector on a thread of its own, for a server whose handlers call other servers.
//
// Threads: Enqueue on any; Start and Stop on one. Tasks and events run on the connector's thread,
// so their common state needs no lock.
// Owns: the thread, its ring and the connector.  Borrows: the decoder and the events.
#ifndef GYRE_ENGINE_SERVICE_CONNECTOR_THREAD_H_
#define GYRE_ENGINE_SERVICE_CONNECTOR_THREAD_H_

#include <cstdint>
#include <future>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/network/connector.h"
#include "engine/uring/ring.h"

namespace gyre {

class ConnectorThread final : private ThreadBody, private ThreadWaiter {
 public:
  using Task = absl::AnyInvocable<void()>;

  ConnectorThread(const FrameDecoder& decoder, ConnectorEvents& events,
                  const ConnectorOptions& options = {});
  ~ConnectorThread() override { Stop(); }

  // Once.
  absl::Status Start();
  // Runs the remaining tasks, closes every connection without an event, and joins the thread.
  void Stop();
  // Between Start and Stop. Tasks run in the order of the calls, and must not block.
  void Enqueue(Task task);
  // Only in a task or an event.
  Connector& connector() { return *connector_; }

 private:
  void OnThreadStart() override;
  bool RunOnce(int64_t now_ns) override;
  void Wait(int64_t now_ns, int64_t deadline_ns) override;
  void Wake() override { ring_->Wake(); }
  void OnThreadStop() override;
  void RunTasks();

  const FrameDecoder& decoder_;
  ConnectorEvents& events_;
  const ConnectorOptions options_;
  std::unique_ptr<uring::Ring> ring_;
  std::unique_ptr<Connector> connector_;
  std::promise<absl::Status> attached_;
  Mutex mutex_;
  std::vector<Task> tasks_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<ThreadRunner> thread_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_SERVICE_CONNECTOR_THREAD_H_
