// Keeps the socket operations of a ring on epoll from submission to retirement, and decides when
// each is attempted: once when it is submitted, and again after each of its events.
//
// A descriptor is watched from the first operation that has to wait for it. While it has no
// operation, its holder may close it or give it to another ring without notice, and its number may
// come to mean another socket. So the next operation that waits renews the watch, and an event
// without an operation ends the watch. A multishot receive thus costs no epoll_ctl after its first.
// An event is only a hint: every result comes from a system call.
//
// Threads: owner (the ring's).
// Owns: the operations.  Borrows: the epoll set and the calls.
// Invariant: an operation that is not retired is in `submitted_` or in `by_token_`.
#ifndef GYRE_ENGINE_URING_SOCKET_REACTOR_H_
#define GYRE_ENGINE_URING_SOCKET_REACTOR_H_

#include <cstdint>
#include <deque>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/base/intrusive_list.h"
#include "engine/uring/epoll_set.h"
#include "engine/uring/socket_calls.h"

namespace gyre::uring {

class SocketReactor {
 public:
  SocketReactor(EpollSet& epoll, SocketCalls& calls) : epoll_(epoll), calls_(calls) {}
  // Drops the operations that are left, without completions.
  ~SocketReactor();

  // An operation that may wait has a token of its own.
  void Submit(const SocketOperation& operation);
  // Attempts the new operations, in the order of their submission.
  void RunSubmitted();

  void OnEvent(int fd, uint32_t events);
  bool has_ready() const { return !ready_.empty(); }
  // Gives one turn to each operation that had an event or has yielded.
  void RunReady();

  // `fd` is about to be closed. Its operations end with ECANCELED.
  void OnClose(int fd);

 private:
  // The node is in one of the three lists, or in none while the operation waits.
  struct Entry : IntrusiveListNode<> {
    SocketOperation operation;
    Entry* next_of_descriptor = nullptr;
    bool is_indexed = false;  // in `by_token_`
  };
  enum class Watch : uint8_t { kNone, kDoubtful, kCertain };
  struct Descriptor {
    Entry* entries = nullptr;
    Watch watch = Watch::kNone;
    Input input = Input::kNone;
  };

  void Run(Entry* entry);
  void Cancel(Entry* entry);
  void Fail(Entry* entry, int error);
  void Retire(Entry* entry);
  Descriptor& DescriptorOf(int fd) { return descriptors_[static_cast<size_t>(fd)]; }

  EpollSet& epoll_;
  SocketCalls& calls_;
  std::vector<Descriptor> descriptors_;  // by number
  std::deque<Entry> entries_;
  IntrusiveList<Entry> free_;
  IntrusiveList<Entry> submitted_;
  IntrusiveList<Entry> ready_;
  // Most operations retire at their first attempt and never come here.
  absl::flat_hash_map<uint64_t, Entry*> by_token_;
};

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_SOCKET_REACTOR_H_
