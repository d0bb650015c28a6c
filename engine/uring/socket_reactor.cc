#include "engine/uring/socket_reactor.h"

#include <cerrno>
#include <utility>

#include "glog/logging.h"

namespace gyre::uring {

SocketReactor::~SocketReactor() {
  for (Entry& entry : entries_) entry.Unlink();
}

void SocketReactor::Submit(const SocketOperation& operation) {
  const bool has_descriptor = operation.kind != SocketOperation::Kind::kCancel;
  if (has_descriptor && operation.fd < 0) {
    calls_.Finish(operation.token, IoResult::Error(EBADF));
    return;
  }
  Entry* const entry = free_.empty() ? &entries_.emplace_back() : free_.PopFront();
  entry->operation = operation;
  submitted_.PushBack(entry);
  if (!has_descriptor) return;
  const auto index = static_cast<size_t>(operation.fd);
  if (index >= descriptors_.size()) descriptors_.resize(index + 1);
  entry->next_of_descriptor = std::exchange(descriptors_[index].entries, entry);
}

void SocketReactor::RunSubmitted() {
  while (Entry* const entry = submitted_.PopFront()) {
    if (entry->operation.kind == SocketOperation::Kind::kCancel) {
      Cancel(entry);
    } else {
      Run(entry);
    }
  }
}

void SocketReactor::OnEvent(int fd, uint32_t events) {
  Descriptor& descriptor = DescriptorOf(fd);
  if (descriptor.entries == nullptr) {
    epoll_.Unwatch(fd);
    descriptor = {};
    return;
  }
  if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR | EPOLLPRI)) != 0) {
    descriptor.input = Input::kBytesAndMark;
  } else if ((events & EPOLLIN) != 0 && descriptor.input == Input::kNone) {
    descriptor.input = Input::kBytes;
  }
  for (Entry* entry = descriptor.entries; entry != nullptr; entry = entry->next_of_descriptor) {
    const bool is_awaited = (events & (entry->operation.events | EPOLLERR | EPOLLHUP)) != 0;
    if (is_awaited && !entry->linked()) ready_.PushBack(entry);
  }
}

void SocketReactor::RunReady() {
  IntrusiveList<Entry> turn;
  turn.TakeAll(&ready_);
  while (Entry* const entry = turn.PopFront()) Run(entry);
}

void SocketReactor::OnClose(int fd) {
  if (fd < 0 || std::cmp_greater_equal(fd, descriptors_.size())) return;
  Descriptor& descriptor = DescriptorOf(fd);
  while (descriptor.entries != nullptr) Fail(descriptor.entries, ECANCELED);
  descriptor = {};
}

void SocketReactor::Run(Entry* entry) {
  SocketOperation& operation = entry->operation;
  Descriptor& descriptor = DescriptorOf(operation.fd);
  const SocketCalls::Outcome outcome = calls_.Attempt(operation, descriptor.input);
  if (outcome == SocketCalls::Outcome::kRetired) return Retire(entry);
  if (!entry->is_indexed) {
    entry->is_indexed = by_token_.try_emplace(operation.token.Pack(), entry).second;
    DCHECK(entry->is_indexed) << "two operations wait under one token";
  }
  if (outcome == SocketCalls::Outcome::kYielded) return ready_.PushBack(entry);
  if (descriptor.watch == Watch::kCertain) return;
  const IoResult watched = epoll_.Watch(operation.fd, descriptor.watch == Watch::kDoubtful);
  if (!watched.ok()) return Fail(entry, watched.error());
  descriptor.watch = Watch::kCertain;
}

void SocketReactor::Cancel(Entry* entry) {
  const auto target = by_token_.find(entry->operation.target.Pack());
  const bool is_found = target != by_token_.end();
  if (is_found) Fail(target->second, ECANCELED);
  calls_.Finish(entry->operation.token, is_found ? IoResult() : IoResult::Error(ENOENT));
  free_.PushFront(entry);
}

void SocketReactor::Fail(Entry* entry, int error) {
  calls_.Finish(entry->operation.token, IoResult::Error(error));
  entry->Unlink();
  Retire(entry);
}

void SocketReactor::Retire(Entry* entry) {
  if (std::exchange(entry->is_indexed, false)) by_token_.erase(entry->operation.token.Pack());
  Descriptor& descriptor = DescriptorOf(entry->operation.fd);
  Entry** link = &descriptor.entries;
  while (*link != entry) link = &(*link)->next_of_descriptor;
  *link = entry->next_of_descriptor;
  if (descriptor.entries == nullptr && descriptor.watch == Watch::kCertain) {
    descriptor.watch = Watch::kDoubtful;
  }
  free_.PushFront(entry);
}

}  // namespace gyre::uring
