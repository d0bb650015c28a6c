// Connections to broadcast to: a room, a topic's subscribers. A closed connection leaves the set
// by itself. Members may belong to different listeners and servers.
//
// Threads: any; one lock. All members get a set's broadcasts in the same order.
// Owns: a handle of each member. A closed member's handle goes with a later Broadcast or Add.
#ifndef GYRE_ENGINE_NETWORK_PUSH_CONNECTION_SET_H_
#define GYRE_ENGINE_NETWORK_PUSH_CONNECTION_SET_H_

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/mutex.h"
#include "engine/memory/buffer.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/peer_handle.h"
#include "engine/network/request/network_send.h"

namespace gyre {

class ConnectionSet {
 public:
  // False: the connection is closed, or is a member already.
  bool Add(const PeerHandle& connection);
  // False: the connection is not a member.
  bool Remove(const PeerHandle& connection);
  // Counts the open members, in linear time.
  size_t size() const;
  bool empty() const;

  // Sends to every member but `except`, as PeerHandle::Send does, and returns how many
  // members accepted the message. The members share the bytes, and each processor is woken once.
  size_t Broadcast(const NetworkSend& message, const PeerHandle& except = {});
  size_t Broadcast(Buffer message, const PeerHandle& except = {}) {
    return Broadcast(NetworkSend(std::move(message)), except);
  }
  size_t Broadcast(absl::string_view text, const PeerHandle& except = {}) {
    return Broadcast(Buffer::CopyOf(text), except);
  }

 private:
  using Links = std::vector<RefPtr<ConnectionLink>>;

  // The caller drops the result after unlocking, because a state's destructor may use this set.
  Links TakeClosed() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  Links members_ ABSL_GUARDED_BY(mutex_);  // sorted by router, then by address
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_CONNECTION_SET_H_
