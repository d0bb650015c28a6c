// An edge-triggered epoll set whose wait any thread can interrupt.
//
// Threads: owner (the ring's); Interrupt any.
// Owns: the set and an eventfd.
#ifndef GYRE_ENGINE_URING_EPOLL_SET_H_
#define GYRE_ENGINE_URING_EPOLL_SET_H_

#include <sys/epoll.h>

#include <array>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/base/io_result.h"
#include "engine/base/unique_fd.h"

namespace gyre::uring {

class EpollSet {
 public:
  // The `data.fd` of the event that Interrupt causes.
  static constexpr int kInterrupt = -1;

  absl::Status Open();

  // The next Wait reports the present state of `fd`, and later ones report every change. `fd` may
  // be a member already; a wrong `is_likely_member` costs a second system call.
  IoResult Watch(int fd, bool is_likely_member);
  void Unwatch(int fd);

  // `wait_ns` as for Ring::SubmitAndReap. The events are valid until the next call.
  absl::Span<const epoll_event> Wait(int64_t wait_ns);
  // Ends the present Wait or the next one.
  void Interrupt();

 private:
  static constexpr int kMaxEvents = 256;  // the kernel keeps further events for the next Wait

  // These two return as epoll_wait does.
  int WaitMs(int wait_ms);
  int WaitNs(int64_t wait_ns);

  UniqueFd epoll_;
  UniqueFd interrupt_;
  bool has_pwait2_ = true;
  std::array<epoll_event, kMaxEvents> events_ = {};
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_EPOLL_SET_H_
