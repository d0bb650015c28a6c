// A thread whose start the system may refuse. std::thread throws in that case, which ends a program
// that is built without exceptions. A new thread has the name and the priority of its creator.
//
// Threads: one at a time.
// Owns: the thread, until Join or Detach.
#ifndef GYRE_ENGINE_CONCURRENT_THREAD_H_
#define GYRE_ENGINE_CONCURRENT_THREAD_H_

#include <pthread.h>

#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"

namespace gyre {

class Thread {
 public:
  // RESOURCE_EXHAUSTED when the system allows no more threads. The message names the cause and the
  // limits to raise, and continues "no thread for ...: ".
  static absl::StatusOr<Thread> Start(absl::AnyInvocable<void()> work);

  Thread() = default;
  Thread(Thread&& other) noexcept : id_(std::exchange(other.id_, std::nullopt)) {}
  Thread& operator=(Thread&& other) noexcept;
  ~Thread() { Join(); }

  bool joinable() const { return id_.has_value(); }
  // Both do nothing unless joinable().
  void Join();
  void Detach();

 private:
  explicit Thread(pthread_t id) : id_(id) {}

  std::optional<pthread_t> id_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_THREAD_H_
