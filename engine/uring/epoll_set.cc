#include "engine/uring/epoll_set.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <ctime>

#include "absl/base/attributes.h"
#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "glog/logging.h"

namespace gyre::uring {
namespace {

absl::Status EpollSetError(const char* call) {
  const int error = errno;
  const char* const limit = error == ENOSPC   ? "the sysctl fs.epoll.max_user_watches"
                            : error == ENOMEM ? "the memory of the machine or the container"
                                              : "the limit of open files (ulimit -n)";
  return absl::ResourceExhaustedError(
      absl::StrCat(call, ": ", std::strerror(error), "; raise ", limit));
}

}  // namespace

absl::Status EpollSet::Open() {
  epoll_.Reset(epoll_create1(EPOLL_CLOEXEC));
  if (!epoll_) return EpollSetError("epoll_create1");
  interrupt_.Reset(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!interrupt_) return EpollSetError("eventfd");
  // Every write is an edge, so the counter is never read.
  epoll_event event = {.events = EPOLLIN | EPOLLET, .data = {.fd = kInterrupt}};
  if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, interrupt_.get(), &event) != 0) {
    return EpollSetError("epoll_ctl");
  }
  return absl::OkStatus();
}

IoResult EpollSet::Watch(int fd, bool is_likely_member) {
  epoll_event event = {.events = EPOLLIN | EPOLLPRI | EPOLLOUT | EPOLLRDHUP | EPOLLET,
                       .data = {.fd = fd}};
  const auto control = [&](bool is_member) {
    const int ret = epoll_ctl(epoll_.get(), is_member ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &event);
    return IoResult::FromSyscall(ret, errno);
  };
  IoResult result = control(is_likely_member);
  if (result.error() == ENOENT || result.error() == EEXIST) result = control(!is_likely_member);
  if (result.error() == ENOSPC || result.error() == ENOMEM) {
    const absl::Status shortage = EpollSetError("epoll_ctl");
    GYRE_LOG_EVERY(WARNING, 10) << "a socket cannot be watched: " << shortage.message();
  }
  return result;
}

// tools/dev/tsan_suppressions.txt needs this frame.
ABSL_ATTRIBUTE_NOINLINE void EpollSet::Unwatch(int fd) {
  epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, fd, nullptr);
}

absl::Span<const epoll_event> EpollSet::Wait(int64_t wait_ns) {
  const int count = wait_ns > 0 ? WaitNs(wait_ns) : WaitMs(wait_ns < 0 ? -1 : 0);
  PCHECK(count >= 0 || errno == EINTR || errno == ENOMEM) << "epoll_wait";
  return {events_.data(), static_cast<size_t>(std::max(count, 0))};
}

int EpollSet::WaitMs(int wait_ms) {
  return epoll_wait(epoll_.get(), events_.data(), kMaxEvents, wait_ms);
}

int EpollSet::WaitNs(int64_t wait_ns) {
  const timespec timeout = {wait_ns / 1'000'000'000, wait_ns % 1'000'000'000};
  if (has_pwait2_) {
    const auto count = static_cast<int>(syscall(SYS_epoll_pwait2, epoll_.get(), events_.data(),
                                                kMaxEvents, &timeout, nullptr, size_t{0}));
    if (count >= 0 || errno == EINTR) return count;
    // Kernels before 5.11 lack the call, and a seccomp filter may refuse it with any error.
    has_pwait2_ = false;
  }
  // Rounded down: the caller comes back for the rest.
  const int64_t wait_ms = std::min<int64_t>(wait_ns / 1'000'000, INT_MAX);
  if (wait_ms > 0) return WaitMs(static_cast<int>(wait_ms));
  pollfd set = {epoll_.get(), POLLIN, 0};
  return ppoll(&set, 1, &timeout, nullptr) == 0 ? 0 : WaitMs(0);
}

void EpollSet::Interrupt() { eventfd_write(interrupt_.get(), 1); }

}  // namespace gyre::uring
