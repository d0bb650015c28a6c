// The socket operations of a ring on epoll, as non-blocking system calls.
//
// Threads: owner (the ring's).
// Borrows: the provided buffers, the queue of completions and the stats.
#ifndef GYRE_ENGINE_URING_SOCKET_CALLS_H_
#define GYRE_ENGINE_URING_SOCKET_CALLS_H_

#include <cstddef>
#include <cstdint>

#include "engine/base/fifo.h"
#include "engine/uring/completion.h"
#include "engine/uring/provided_buffers.h"
#include "engine/uring/ring.h"

namespace gyre::uring {

struct SocketOperation {
  enum class Kind : uint8_t { kAccept, kReceive, kSend, kSendMessage, kPoll, kConnect, kCancel };

  Kind kind = Kind::kCancel;
  bool multishot = false;    // kAccept, kReceive
  bool in_progress = false;  // kConnect: connect(2) was called
  Token token;
  int fd = -1;  // not kCancel
  // The operation waits for these poll events, POLLERR and POLLHUP. A send without any ends with
  // EAGAIN instead of waiting.
  uint32_t events = 0;
  int send_flags = 0;
  const void* from = nullptr;  // the bytes, the msghdr or the sockaddr
  char* to = nullptr;          // kReceive; null: a provided buffer
  size_t size_bytes = 0;
  Token target = {};  // kCancel
};

// Whether a read of a socket is worth a system call. Edge-triggered epoll tells only of changes, so
// the answer is remembered between events.
enum class Input : uint8_t {
  kNone,
  kBytes,  // a short read empties the socket
  // A read stops short of the end of the stream, of an error and of urgent data, and no further
  // event tells of them. Only EAGAIN shows that the socket is empty.
  kBytesAndMark,
};

class SocketCalls {
 public:
  enum class Outcome : uint8_t {
    kRetired,
    kBlocked,  // until one of its events
    kYielded,  // a multishot operation has used its turn, and can go on at once
  };

  SocketCalls(ProvidedBuffers& buffers, Fifo<Completion>& completions, RingStats& stats)
      : buffers_(buffers), completions_(completions), stats_(stats) {}

  // Carries out as much of `operation` as is possible now, and queues its completions. `input`
  // belongs to the operation's socket. Not for kCancel.
  Outcome Attempt(SocketOperation& operation, Input& input);
  // Queues the last completion of an operation.
  Outcome Finish(Token token, IoResult result);

 private:
  Outcome Accept(const SocketOperation& operation, Input& input);
  Outcome Receive(const SocketOperation& operation, Input& input);
  Outcome Send(const SocketOperation& operation);
  Outcome Poll(const SocketOperation& operation);
  Outcome Connect(SocketOperation& operation);

  ProvidedBuffers& buffers_;
  Fifo<Completion>& completions_;
  RingStats& stats_;
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_SOCKET_CALLS_H_
