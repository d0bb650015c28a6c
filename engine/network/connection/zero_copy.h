// Zero-copy sends of one processor: when one pays, what each pins, and who it
// belongs to. A send gives two completions. The first says how many bytes left
// and frees the sending side for the next send; the second, the notification, may
// come much later, after the peer has acknowledged, in any order among sends, and
// only then may the bytes be written again.
//
// Each send is a numbered record that holds its buffers, and the record, not the
// connection's slot, is what the ring's token names: so a notification finds its
// bytes whatever the connection does meanwhile.
//
// A record holds the whole blocks of its buffers, also where it pins only a piece of them,
// and may outlive their response. The processor's bound therefore applies to the held bytes.
// A block counts for each record that holds it.
//
// Zero copy is switched off for a connection whose notifications say that the
// kernel copied after all (always on loopback), and whose socket refuses it.
// Where the kernel cannot say (before 6.2) it is not used: it would go on losing.
//
// Threads: owner (the processor).
// Owns: references to the buffers of sends whose notification is not in.
// Borrows: ring, slab, options, metrics.
// Invariant: a connection's pinned and held bytes are the sums over its records, and
// no send takes them beyond the options' bounds.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_ZERO_COPY_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_ZERO_COPY_H_

#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "engine/memory/slab_pool.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/network_metrics.h"
#include "engine/network/server_options.h"
#include "engine/uring/ring.h"

namespace gyre {

class ZeroCopySends {
 public:
  // One connection may pin one so many-th of zero_copy_max_pinned_bytes.
  static constexpr int64_t kConnectionShare = 8;
  // One connection's sends may hold buffers of one so many-th of that bound.
  static constexpr int64_t kConnectionHeldShare = 2;
  // Notifications in a row that report a copy before a connection is given up on.
  static constexpr uint8_t kMaxCopied = 3;
  // So many more are tolerated after a send without a copy. Since Linux 6.10 a send that only
  // extends the previous send's packet is reported as copied, although it was not.
  static constexpr int8_t kToleratedCopied = 32;

  ZeroCopySends(uring::Ring& ring, const SlabPool& slab, const ProcessorOptions& options,
                NetworkMetrics& metrics);
  ZeroCopySends(const ZeroCopySends&) = delete;
  ZeroCopySends& operator=(const ZeroCopySends&) = delete;

  // The ring has the slab as fixed buffers. Once, before the first send.
  void OnSlabRegistered() { slab_registered_ = true; }

  // Shall the `count` parts of `bytes` in all, gathered from the front of slot.output, go by zero
  // copy? Of any two neighbouring parts, one must reach zero_copy_min_bytes.
  bool ShouldUse(const ConnectionSlot& slot, const iovec* parts, int count, int64_t bytes) const;
  // The conditions that do not depend on the parts and their buffers.
  bool ShouldUse(const ConnectionSlot& slot, int64_t bytes) const;
  // Submits them: the `count` parts, in `message` where they are more than one.
  void Start(ConnectionSlot& slot, const iovec* parts, int count, int64_t bytes,
             const msghdr* message, bool more_follows);

  // Whose the completion is; null when it names a record that is not in use.
  ConnectionSlot* SlotOf(const uring::Completion& completion);
  // Whether a first completion reports fewer bytes than were submitted. Ask before OnSent.
  bool IsShort(const uring::Completion& completion);
  // The first completion. True: the bytes that did not leave are to be sent again
  // without zero copy, which was refused.
  bool OnSent(const uring::Completion& completion);
  // The second one: the record is free.
  void OnNotification(const uring::Completion& completion);
  // Cancels the send in flight: its first completion comes as usual.
  void Cancel(ConnectionSlot& slot);

  int64_t pinned_bytes() const { return pinned_bytes_; }
  // The records hold so many bytes beyond the options' bound, after that bound was lowered. No send
  // adds to these bytes, and the peers' acknowledgements bring them down.
  int64_t excess_bytes() const {
    return std::max<int64_t>(0, held_bytes_ - options_.zero_copy_max_pinned_bytes);
  }
  size_t in_use() const { return records_.size() - free_.size(); }

 private:
  struct Record {
    explicit Record(uint32_t record_index) : index(record_index) {}

    ConnectionSlot* slot = nullptr;  // null: free
    const uint32_t index;
    uint32_t generation = 0;
    int64_t bytes = 0;
    int64_t held_bytes = 0;
    std::vector<Buffer> buffers;  // with room for every part of a send
  };

  Record* Find(const uring::Token& token);
  void Unpin(Record& record, int64_t bytes);
  void Free(Record& record);

  uring::Ring& ring_;
  const SlabPool& slab_;
  const ConnectionOptions& options_;  // as they are now
  NetworkMetrics& metrics_;
  const bool available_;
  bool slab_registered_ = false;
  int64_t pinned_bytes_ = 0;
  int64_t held_bytes_ = 0;
  std::vector<std::unique_ptr<Record>> records_;
  std::vector<uint32_t> free_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_ZERO_COPY_H_
