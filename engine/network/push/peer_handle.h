// A connection as a value to keep, copy and send to. A handle may outlive its connection, the
// server and the handler. Dropping a handle does nothing to the connection.
//
// Pushes and answers leave whole and in the order of the calls to Send, Broadcast and Reply, with
// one exception: a push overtakes an unanswered request, and the answers that wait behind it.
//
// Threads: any; no call waits for the peer. Assignment needs the only access to that handle.
// Owns: a share of the connection's state.
#ifndef GYRE_ENGINE_NETWORK_PUSH_PEER_HANDLE_H_
#define GYRE_ENGINE_NETWORK_PUSH_PEER_HANDLE_H_

#include <cstdint>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/base/ref_ptr.h"
#include "engine/memory/buffer.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/request/network_send.h"

namespace gyre {

class PeerHandle {
 public:
  // An empty handle behaves like the handle of a closed connection.
  PeerHandle() = default;
  explicit PeerHandle(ConnectionLink* link) : link_(link) {}

  // Queues the message as it is, without framing. Returns false and drops the message when the
  // connection is closing or gone. A small slice of a block of up to 256 KiB may be copied.
  //
  // A message that takes unsent_bytes() beyond the handler's max_unsent_bytes is refused too, and
  // the connection ends with CloseReason::kTooSlow. The peer then reads a prefix of the stream,
  // without a gap, and finds the connection closed. A lone message may have any size.
  bool Send(const NetworkSend& message) const;
  bool Send(Buffer message) const { return Send(NetworkSend(std::move(message))); }
  // Copies the text to the heap.
  bool Send(absl::string_view text) const { return Send(Buffer::CopyOf(text)); }

  // Refuses further pushes and starts no further request. The connection closes when earlier
  // pushes and the answers to started requests have left. Idempotent.
  void Close() const;
  bool is_open() const { return link_ && link_->is_open(); }

  // The memory of pushes that the kernel has not taken yet, with their bookkeeping. Pushes
  // leave the count in batches of up to about 64 KiB. With TLS in user space a push counts as
  // taken, here and for OnSent, once it is encrypted.
  int64_t unsent_bytes() const { return link_ ? link_->unsent_bytes() : 0; }
  // Asks for one call of the handler's OnSent, when the kernel has taken every earlier push.
  // OnClose comes instead if the connection fails first. Returns false as Send does.
  bool NotifyWhenSent() const;

  explicit operator bool() const { return static_cast<bool>(link_); }
  friend bool operator==(const PeerHandle&, const PeerHandle&) = default;
  template <typename Hash>
  friend Hash AbslHashValue(Hash hash, const PeerHandle& handle) {
    return Hash::combine(std::move(hash), handle.link());
  }

 protected:
  ConnectionLink* link() const { return link_.get(); }

 private:
  friend class ConnectionSet;

  RefPtr<ConnectionLink> link_;
};

// A handle that also points to the connection's State. The engine does not lock the state.
template <typename State>
class HandleWith : public PeerHandle {
 public:
  HandleWith() = default;
  explicit HandleWith(LinkWith<State>* link) : PeerHandle(link) {}

  // The handle must not be empty.
  State& operator*() const { return static_cast<LinkWith<State>*>(link())->state; }
  State* operator->() const { return &**this; }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_PEER_HANDLE_H_
