// Routes pushes from the handles of one ConnectionHandler to the processors that have their
// connections. A push to many connections enters each processor's mailbox once.
//
// Threads: any. One lock orders all pushes and all changes of address; a broadcast takes the
// lock once. Processors are woken after the lock is released.
// Owns: the mailboxes, and the pushes of migrating connections. The handler and every link keep
// the router alive.
// Invariant: a link that has refused a push refuses all later pushes, so a stream has no gap.
#ifndef GYRE_ENGINE_NETWORK_PUSH_PUSH_ROUTER_H_
#define GYRE_ENGINE_NETWORK_PUSH_PUSH_ROUTER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/types/span.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/push/push.h"
#include "engine/network/request/network_send.h"

namespace gyre {

class PushRouter : public RefCounted {
 public:
  explicit PushRouter(int64_t max_unsent_bytes);

  // --- handles -------------------------------------------------------------------
  static Push PushOf(const NetworkSend& message);
  // Returns how many links accepted the push. All links belong to this router.
  size_t Post(const Push& push, absl::Span<const RefPtr<ConnectionLink>> links,
              const ConnectionLink* except = nullptr);

  // --- processors ------------------------------------------------------------------
  // Every push raises `*posted`. `wake` follows the first push after a Collect.
  uint16_t OpenMailbox(std::atomic<uint64_t>* posted, std::function<void()> wake);
  // Drops the mailbox's pushes and ends the use of `posted` and `wake`. No open link may still
  // have this mailbox.
  void CloseMailbox(uint16_t mailbox);
  // Replaces the content of `pushes` with the waiting pushes, and reuses its memory.
  void Collect(uint16_t mailbox, PostedPushes* pushes);

  // The new link has no address until Arrive.
  RefPtr<ConnectionLink> MakeLink();
  // Gives the link an address. Returns the pushes that were kept since Depart.
  std::vector<Push> Arrive(ConnectionLink& link, uint16_t mailbox, SlotAddress slot);
  // Posts kMoved to the link's address, and keeps later pushes. The caller is the link's
  // processor.
  void Depart(ConnectionLink& link);
  // Puts a departed link's unsent pushes ahead of the pushes that are kept.
  void Return(ConnectionLink& link, std::vector<Push> pushes);
  // The link accepts no more pushes, and its kept pushes are dropped.
  void Disconnect(ConnectionLink& link);

  // The released name.
  static Push LetterOf(const NetworkSend& message) { return PushOf(message); }

 protected:
  ~PushRouter() override;

 private:
  friend struct ConnectionLink;
  class Mailbox;
  struct Posting;

  virtual ConnectionLink* NewLink() = 0;
  virtual void DeleteLink(ConnectionLink* link) = 0;

  bool HasRoom(const ConnectionLink& link, const Push& push) const;
  void Address(const Push& push, ConnectionLink& link, Posting* posting)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const int64_t max_unsent_bytes_;
  Mutex mutex_;
  std::vector<std::unique_ptr<Mailbox>> mailboxes_ ABSL_GUARDED_BY(mutex_);
  std::map<const ConnectionLink*, std::vector<Push>> kept_ ABSL_GUARDED_BY(mutex_);
  std::vector<ConnectionLink*> overflowing_ ABSL_GUARDED_BY(mutex_);  // kept for its memory
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_PUSH_ROUTER_H_
