#include "engine/uring/socket_calls.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "engine/uring/inline_calls.h"
#include "glog/logging.h"

namespace gyre::uring {
namespace {

// A multishot operation yields after this many completions, so that other sockets get their turns.
constexpr int kAcceptsPerTurn = 64;
constexpr int kReceivesPerTurn = 8;

// The events that hold now; EAGAIN when none does.
IoResult PollNow(int fd, uint32_t events) {
  pollfd polled = {fd, static_cast<int16_t>(events), 0};
  int ret;
  do {
    ret = poll(&polled, 1, 0);
  } while (ret < 0 && errno == EINTR);
  if (ret <= 0) return IoResult::Error(ret == 0 ? EAGAIN : errno);
  return polled.revents == POLLNVAL ? IoResult::Error(EBADF) : IoResult::Bytes(polled.revents);
}

}  // namespace

SocketCalls::Outcome SocketCalls::Attempt(SocketOperation& operation, Input& input) {
  switch (operation.kind) {
    case SocketOperation::Kind::kAccept:
      return Accept(operation, input);
    case SocketOperation::Kind::kReceive:
      return Receive(operation, input);
    case SocketOperation::Kind::kSend:
    case SocketOperation::Kind::kSendMessage:
      return Send(operation);
    case SocketOperation::Kind::kPoll:
      return Poll(operation);
    case SocketOperation::Kind::kConnect:
      return Connect(operation);
    case SocketOperation::Kind::kCancel:
      break;
  }
  LOG(FATAL) << "a cancel has no system call";
}

SocketCalls::Outcome SocketCalls::Finish(Token token, IoResult result) {
  if (token.kind != OpKind::kInternal) completions_.PushBack({token, result});
  return Outcome::kRetired;
}

SocketCalls::Outcome SocketCalls::Accept(const SocketOperation& operation, Input& input) {
  for (int count = 0; input != Input::kNone; ++count) {
    if (count == kAcceptsPerTurn) return Outcome::kYielded;
    const int fd = accept4(operation.fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    const IoResult result = IoResult::FromSyscall(fd, errno);
    if (result.would_block()) break;
    if (!result.ok() || !operation.multishot) return Finish(operation.token, result);
    completions_.PushBack({.token = operation.token, .result = result, .more = true});
  }
  input = Input::kNone;
  return Outcome::kBlocked;
}

SocketCalls::Outcome SocketCalls::Receive(const SocketOperation& operation, Input& input) {
  const bool is_provided = operation.to == nullptr;
  int unread_bytes = 0;  // at least
  for (int count = 0; input != Input::kNone; ++count) {
    if (count == kReceivesPerTurn) return Outcome::kYielded;
    if (is_provided && buffers_.empty()) {
      ++stats_.no_buffers;
      return Finish(operation.token, IoResult::Error(ENOBUFS));
    }
    char* const to = is_provided ? buffers_.next() : operation.to;
    const ssize_t ret = recv(operation.fd, to, operation.size_bytes, MSG_DONTWAIT);
    const IoResult result = IoResult::FromSyscall(ret, errno);
    if (result.would_block()) break;
    if (result.bytes() == 0) return Finish(operation.token, result);

    unread_bytes -= result.bytes();
    if (unread_bytes <= 0 && std::cmp_equal(ret, operation.size_bytes)) {
      unread_bytes = CountUnreadBytes(operation.fd);
    }
    if (unread_bytes <= 0 && input == Input::kBytes) input = Input::kNone;
    completions_.PushBack({.token = operation.token,
                           .result = result,
                           .buffer_id = is_provided ? buffers_.Take() : kNoBuffer,
                           .more = operation.multishot,
                           .socket_nonempty = unread_bytes > 0});
    if (!operation.multishot) return Outcome::kRetired;
  }
  input = Input::kNone;
  return Outcome::kBlocked;
}

SocketCalls::Outcome SocketCalls::Send(const SocketOperation& operation) {
  const int flags = operation.send_flags | MSG_NOSIGNAL | MSG_DONTWAIT;
  const ssize_t ret =
      operation.kind == SocketOperation::Kind::kSend
          ? send(operation.fd, operation.from, operation.size_bytes, flags)
          : sendmsg(operation.fd, static_cast<const msghdr*>(operation.from), flags);
  const IoResult result = IoResult::FromSyscall(ret, errno);
  if (result.would_block() && operation.events != 0) return Outcome::kBlocked;
  return Finish(operation.token, result);
}

SocketCalls::Outcome SocketCalls::Poll(const SocketOperation& operation) {
  const IoResult result = PollNow(operation.fd, operation.events);
  return result.would_block() ? Outcome::kBlocked : Finish(operation.token, result);
}

SocketCalls::Outcome SocketCalls::Connect(SocketOperation& operation) {
  if (!std::exchange(operation.in_progress, true)) {
    const int ret = connect(operation.fd, static_cast<const sockaddr*>(operation.from),
                            static_cast<socklen_t>(operation.size_bytes));
    const IoResult result = IoResult::FromSyscall(ret, errno);
    if (result.error() == EINPROGRESS || result.error() == EALREADY) return Outcome::kBlocked;
    return Finish(operation.token, result);
  }
  // A second connect(2) would tell the result too, but it drops the bytes that came before a reset.
  const IoResult polled = PollNow(operation.fd, operation.events);
  if (polled.would_block()) return Outcome::kBlocked;
  if (!polled.ok()) return Finish(operation.token, polled);
  int error = 0;
  socklen_t size = sizeof(error);
  if (getsockopt(operation.fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  return Finish(operation.token, IoResult::Error(error));
}

}  // namespace gyre::uring
