// Routes letters from the handles of one ConnectionHandler to the processors that have their
// connections. A letter to many connections enters each processor's mailbox once.
//
// Threads: any. One lock orders all letters and all changes of address; a broadcast takes the
// lock once. Processors are woken after the lock is released.
// Owns: the mailboxes, and the letters of migrating connections. The handler and every link keep
// the post office alive.
// Invariant: a link that has refused a push refuses all later pushes, so a stream has no gap.
#ifndef GYRE_ENGINE_NETWORK_PUSH_POST_OFFICE_H_
#define GYRE_ENGINE_NETWORK_PUSH_POST_OFFICE_H_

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
#include "engine/network/push/letter.h"
#include "engine/network/request/network_send.h"

namespace gyre {

class PostOffice : public RefCounted {
 public:
  explicit PostOffice(int64_t max_unsent_bytes);

  // --- handles -------------------------------------------------------------------
  static Letter LetterOf(const NetworkSend& message);
  // Returns how many links accepted the letter. All links belong to this post office.
  size_t Post(const Letter& letter, absl::Span<const RefPtr<ConnectionLink>> links,
              const ConnectionLink* except = nullptr);

  // --- processors ------------------------------------------------------------------
  // Every letter raises `*posted`. `wake` follows the first letter after a Collect.
  uint16_t OpenMailbox(std::atomic<uint64_t>* posted, std::function<void()> wake);
  // Drops the mailbox's letters and ends the use of `posted` and `wake`. No open link may still
  // have this mailbox.
  void CloseMailbox(uint16_t mailbox);
  // Replaces the content of `bag` with the waiting letters, and reuses the bag's memory.
  void Collect(uint16_t mailbox, Mailbag* bag);

  // The new link has no address until Arrive.
  RefPtr<ConnectionLink> MakeLink();
  // Gives the link an address. Returns the letters that were kept since Depart.
  std::vector<Letter> Arrive(ConnectionLink& link, uint16_t mailbox, SlotAddress slot);
  // Posts kMoved to the link's address, and keeps later letters. The caller is the link's
  // processor.
  void Depart(ConnectionLink& link);
  // Puts a departed link's unsent pushes ahead of the letters that are kept.
  void Return(ConnectionLink& link, std::vector<Letter> letters);
  // The link accepts no more letters, and its kept letters are dropped.
  void Disconnect(ConnectionLink& link);

 protected:
  ~PostOffice() override;

 private:
  friend struct ConnectionLink;
  class Mailbox;
  struct Posting;

  virtual ConnectionLink* NewLink() = 0;
  virtual void DeleteLink(ConnectionLink* link) = 0;

  bool HasRoom(const ConnectionLink& link, const Letter& letter) const;
  void Address(const Letter& letter, ConnectionLink& link, Posting* posting)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const int64_t max_unsent_bytes_;
  Mutex mutex_;
  std::vector<std::unique_ptr<Mailbox>> mailboxes_ ABSL_GUARDED_BY(mutex_);
  std::map<const ConnectionLink*, std::vector<Letter>> kept_ ABSL_GUARDED_BY(mutex_);
  std::vector<ConnectionLink*> overflowing_ ABSL_GUARDED_BY(mutex_);  // kept for its memory
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_POST_OFFICE_H_
