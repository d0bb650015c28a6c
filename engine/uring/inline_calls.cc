#include "engine/uring/inline_calls.h"

#include <fcntl.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"

namespace gyre::uring {

void IgnoreSigpipe() {
  struct sigaction current = {};
  if (sigaction(SIGPIPE, nullptr, &current) == 0 && current.sa_handler == SIG_DFL) {
    signal(SIGPIPE, SIG_IGN);
  }
}

int CountUnreadBytes(int socket_fd) {
  int bytes = 0;
  return ioctl(socket_fd, FIONREAD, &bytes) == 0 ? bytes : 0;
}

void NoteUnstartedOperation(RingStats& stats) {
  ++stats.unstarted_operations;
  GYRE_LOG_EVERY(WARNING, 60)
      << "the kernel can start no worker thread for reads and syncs of files; the threads that "
         "ask for them do them themselves and wait for the disk. Allow more threads (ulimit -u, "
         "the container's pids limit, systemd's TasksMax)";
}

IoResult InlineCalls::SendMessageNow(int socket_fd, const msghdr& message) {
  const ssize_t ret = sendmsg(socket_fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
  return IoResult::FromSyscall(ret, errno);
}

IoResult InlineCalls::SendFileNow(int socket_fd, const File& file, int64_t position,
                                  size_t size_bytes, bool more_follows) {
  // sendfile(2) has no MORE flag: what follows starts a segment of its own.
  (void)more_follows;
  off_t offset = position;
  ssize_t ret;
  do {
    ret = sendfile(socket_fd, file.fd(), &offset, std::min(size_bytes, kMaxTransferBytes));
  } while (ret < 0 && errno == EINTR);
  return IoResult::FromSyscall(ret, errno);
}

IoResult InlineCalls::SplicePipeToSocketNow(const PipeFds& pipe, int socket_fd, size_t size_bytes,
                                            bool more_follows) {
  const unsigned flags = SPLICE_F_NONBLOCK | SPLICE_F_MOVE | (more_follows ? SPLICE_F_MORE : 0u);
  ssize_t ret;
  do {
    ret = splice(pipe.read_fd, nullptr, socket_fd, nullptr, std::min(size_bytes, kMaxTransferBytes),
                 flags);
  } while (ret < 0 && errno == EINTR);
  return IoResult::FromSyscall(ret, errno);
}

absl::StatusOr<PipeFds> InlineCalls::OpenPipe(size_t capacity_bytes) {
  int fds[2];
  // Non-blocking: a splice into a full pipe then ends instead of holding a
  // kernel worker.
  if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) != 0) {
    return absl::ResourceExhaustedError(absl::StrCat("pipe: ", std::strerror(errno)));
  }
  PipeFds pipe = {fds[0], fds[1], 0};
  // Refused once the user's pages are used up: the pipe then stays smaller.
  fcntl(pipe.write_fd, F_SETPIPE_SZ, static_cast<int>(capacity_bytes));
  const int granted = fcntl(pipe.write_fd, F_GETPIPE_SZ);
  pipe.capacity_bytes = granted > 0 ? static_cast<size_t>(granted) : 4096;
  return pipe;
}

void InlineCalls::ClosePipe(const PipeFds& pipe) {
  close(pipe.read_fd);
  close(pipe.write_fd);
}

void InlineCalls::Shutdown(int socket_fd, bool write_side_only) {
  shutdown(socket_fd, write_side_only ? SHUT_WR : SHUT_RDWR);
}

void InlineCalls::Close(int fd) { close(fd); }

int64_t InlineCalls::UnacknowledgedBytes(int socket_fd) {
  int bytes = 0;
  return ioctl(socket_fd, SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

void InlineCalls::SetResetOnClose(int socket_fd) {
  const linger reset = {1, 0};
  setsockopt(socket_fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
}

IoResult InlineCalls::SetSocketOption(int socket_fd, int level, int option, const void* value,
                                      socklen_t value_size) {
  return IoResult::FromSyscall(setsockopt(socket_fd, level, option, value, value_size), errno);
}

IoResult InlineCalls::PeerName(int socket_fd, sockaddr_storage* address, socklen_t* address_size) {
  return IoResult::FromSyscall(
      getpeername(socket_fd, reinterpret_cast<sockaddr*>(address), address_size), errno);
}

}  // namespace gyre::uring
