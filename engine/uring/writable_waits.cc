#include "engine/uring/writable_waits.h"

#include <sys/epoll.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"

namespace gyre::uring {

absl::Status WritableWaits::Open() {
  if (!epoll_) epoll_.Reset(epoll_create1(EPOLL_CLOEXEC));
  if (epoll_) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("epoll_create1: ", std::strerror(errno),
                                                   "; raise the limit of open files (ulimit -n)"));
}

void WritableWaits::Add(Token token, int socket_fd, std::vector<Completion>* out) {
  epoll_event event = {.events = EPOLLOUT, .data = {.u64 = token.Pack()}};
  if (epoll_ctl(fd(), EPOLL_CTL_ADD, socket_fd, &event) == 0) {
    sockets_.emplace(token.Pack(), socket_fd);
  } else {
    out->push_back({token, IoResult::Error(errno)});
  }
}

bool WritableWaits::TryCancel(Token token, Token target, std::vector<Completion>* out) {
  if (!TryRemove(target)) return false;
  out->push_back({target, IoResult::Error(ECANCELED)});
  // The ring shows no completion of its own kind.
  if (token.kind != OpKind::kInternal) out->push_back({token, IoResult::Bytes(0)});
  return true;
}

void WritableWaits::TakeReady(std::vector<Completion>* out) {
  constexpr int kMaxEvents = 64;  // further events keep the set readable
  epoll_event events[kMaxEvents];
  const int count = epoll_wait(fd(), events, kMaxEvents, 0);
  for (int i = 0; i < count; ++i) {
    const Token token = Token::Unpack(events[i].data.u64);
    if (!TryRemove(token)) continue;
    out->push_back({token, IoResult::Bytes(static_cast<int32_t>(events[i].events))});
  }
}

bool WritableWaits::TryRemove(Token token) {
  const auto found = sockets_.find(token.Pack());
  if (found == sockets_.end()) return false;
  epoll_ctl(fd(), EPOLL_CTL_DEL, found->second, nullptr);
  sockets_.erase(found);
  return true;
}

}  // namespace gyre::uring
