// The part of Ring that both back ends share, above all the methods that are plain system calls.
//
// Threads: any.
#ifndef GYRE_ENGINE_URING_INLINE_CALLS_H_
#define GYRE_ENGINE_URING_INLINE_CALLS_H_

#include <cstddef>
#include <cstdint>

#include "engine/uring/ring.h"

namespace gyre::uring {

// The most that one send, sendfile or splice moves (MAX_RW_COUNT).
inline constexpr size_t kMaxTransferBytes = 0x7ffff000;

// Unless the process has set an action of its own. sendfile and splice raise the signal.
void IgnoreSigpipe();
// Ring::UnreadBytes for a caller without a ring.
int CountUnreadBytes(int socket_fd);
// Counts a file operation that found no worker thread, and warns now and then.
void NoteUnstartedOperation(RingStats& stats);

class InlineCalls : public Ring {
 public:
  IoResult SendMessageNow(int socket_fd, const msghdr& message) override;
  IoResult SendFileNow(int socket_fd, const File& file, int64_t position, size_t size_bytes,
                       bool more_follows) override;
  IoResult SplicePipeToSocketNow(const PipeFds& pipe, int socket_fd, size_t size_bytes,
                                 bool more_follows) override;
  absl::StatusOr<PipeFds> OpenPipe(size_t capacity_bytes) override;
  void ClosePipe(const PipeFds& pipe) override;
  void Shutdown(int socket_fd, bool write_side_only) override;
  void Close(int fd) override;
  int64_t UnacknowledgedBytes(int socket_fd) override;
  int64_t UnreadBytes(int socket_fd) override { return CountUnreadBytes(socket_fd); }
  void SetResetOnClose(int socket_fd) override;
  IoResult SetSocketOption(int socket_fd, int level, int option, const void* value,
                           socklen_t value_size) override;
  IoResult PeerName(int socket_fd, sockaddr_storage* address, socklen_t* address_size) override;
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_INLINE_CALLS_H_
