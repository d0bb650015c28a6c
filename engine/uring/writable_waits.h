// Waits for room in sockets whose peers have finished sending. Every poll of io_uring ends at once
// on such a socket, because the kernel adds POLLRDHUP to the mask. An epoll set adds only POLLERR
// and POLLHUP, so the sockets wait there, and the ring polls the set.
//
// Threads: owner (the ring's).
// Owns: the epoll set.
#ifndef GYRE_ENGINE_URING_WRITABLE_WAITS_H_
#define GYRE_ENGINE_URING_WRITABLE_WAITS_H_

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "engine/base/unique_fd.h"
#include "engine/uring/completion.h"

namespace gyre::uring {

class WritableWaits {
 public:
  absl::Status Open();

  // Readable while TakeReady has something to take.
  int fd() const { return epoll_.get(); }
  bool empty() const { return sockets_.empty(); }

  // These three append the completions that they cause to `out`.
  void Add(Token token, int socket_fd, std::vector<Completion>* out);
  // False: `target` does not wait here.
  bool TryCancel(Token token, Token target, std::vector<Completion>* out);
  void TakeReady(std::vector<Completion>* out);

 private:
  bool TryRemove(Token token);

  UniqueFd epoll_;
  absl::flat_hash_map<uint64_t, int> sockets_;  // by packed token
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_WRITABLE_WAITS_H_
