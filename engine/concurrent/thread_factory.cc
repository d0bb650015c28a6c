#include "engine/concurrent/thread_factory.h"

#include <utility>

namespace gyre {
namespace {

class KernelThread final : public RunningThread {
 public:
  template <typename Place>
  KernelThread(std::string name, ThreadBody& body, Place& place, const Clock& clock)
      : runner_(std::move(name), body, place, clock) {}

  static ThreadFactory::Started Start(std::unique_ptr<KernelThread> thread) {
    if (absl::Status started = thread->runner_.Start(); !started.ok()) return started;
    return std::unique_ptr<RunningThread>(std::move(thread));
  }

 private:
  ThreadRunner runner_;
};

}  // namespace

ThreadFactory::Started KernelThreadFactory::Start(std::string name, ThreadBody& body,
                                                  EventCount& wakeup) {
  return KernelThread::Start(std::make_unique<KernelThread>(std::move(name), body, wakeup, clock_));
}

ThreadFactory::Started KernelThreadFactory::Start(std::string name, ThreadBody& body,
                                                  ThreadWaiter& waiter) {
  return KernelThread::Start(std::make_unique<KernelThread>(std::move(name), body, waiter, clock_));
}

}  // namespace gyre
