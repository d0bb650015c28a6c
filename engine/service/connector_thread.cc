#include "engine/service/connector_thread.h"

#include <utility>

#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/uring/features.h"
#include "engine/uring/uring_ring.h"

namespace gyre {

ConnectorThread::ConnectorThread(const FrameDecoder& decoder, ConnectorEvents& events,
                                 const ConnectorOptions& options)
    : decoder_(decoder), events_(events), options_(options) {}

absl::Status ConnectorThread::Start() {
  GYRE_ASSIGN_OR_RETURN(const uring::Features features, uring::ProbeFeatures({}));
  GYRE_ASSIGN_OR_RETURN(ring_, uring::CreateUringRing(features, {}));
  std::future<absl::Status> attached = attached_.get_future();
  thread_ = std::make_unique<ThreadRunner>("connector", static_cast<ThreadBody&>(*this),
                                           static_cast<ThreadWaiter&>(*this), Clock::Real());
  GYRE_RETURN_IF_ERROR(thread_->Start());
  absl::Status status = attached.get();
  if (!status.ok()) Stop();
  return status;
}

void ConnectorThread::Stop() { thread_.reset(); }

void ConnectorThread::Enqueue(Task task) {
  {
    MutexLock lock(mutex_);
    tasks_.push_back(std::move(task));
    if (tasks_.size() > 1) return;  // the first task's wake serves all
  }
  Wake();
}

void ConnectorThread::OnThreadStart() {
  connector_ = std::make_unique<Connector>(*ring_, Clock::Real(), decoder_, events_, options_);
  absl::Status status = connector_->Attach();
  if (!status.ok()) connector_.reset();
  attached_.set_value(std::move(status));
}

bool ConnectorThread::RunOnce(int64_t now_ns) {
  RunTasks();
  return false;
}

void ConnectorThread::Wait(int64_t now_ns, int64_t deadline_ns) {
  if (connector_ != nullptr) connector_->RunOnce(/*wait_ns=*/-1);
}

void ConnectorThread::OnThreadStop() {
  RunTasks();
  connector_.reset();
}

void ConnectorThread::RunTasks() {
  std::vector<Task> tasks;
  {
    MutexLock lock(mutex_);
    tasks.swap(tasks_);
  }
  for (Task& task : tasks) task();
}

}  // namespace gyre
