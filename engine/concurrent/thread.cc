#include "engine/concurrent/thread.h"

#include <cstring>
#include <memory>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace gyre {
namespace {

using Work = absl::AnyInvocable<void()>;

void* RunAndDelete(void* work) {
  const std::unique_ptr<Work> owned(static_cast<Work*>(work));
  (*owned)();
  return nullptr;
}

}  // namespace

absl::StatusOr<Thread> Thread::Start(Work work) {
  auto* const passed = new Work(std::move(work));
  pthread_t id;
  const int error = pthread_create(&id, nullptr, &RunAndDelete, passed);
  if (error == 0) return Thread(id);
  delete passed;
  return absl::ResourceExhaustedError(
      absl::StrCat(std::strerror(error),
                   "; allow more (ulimit -u, the container's pids limit, systemd's TasksMax), or "
                   "room for its stack (ulimit -v, ulimit -d)"));
}

Thread& Thread::operator=(Thread&& other) noexcept {
  Join();
  id_ = std::exchange(other.id_, std::nullopt);
  return *this;
}

void Thread::Join() {
  if (id_.has_value()) pthread_join(*id_, nullptr);
  id_.reset();
}

void Thread::Detach() {
  if (id_.has_value()) pthread_detach(*id_);
  id_.reset();
}

}  // namespace gyre
