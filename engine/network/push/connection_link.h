// The part of a connection that its handles share: the connection's address, its backlog and the
// user's state. A link stays in place when its connection migrates or ends.
//
// Threads: any may read the atomics; each field names its writer.
// Owns: a reference to its router.
#ifndef GYRE_ENGINE_NETWORK_PUSH_CONNECTION_LINK_H_
#define GYRE_ENGINE_NETWORK_PUSH_CONNECTION_LINK_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace gyre {

class PushRouter;
using PostOffice = PushRouter;  // the released name

// A connection's place in its processor's table.
struct SlotAddress {
  uint32_t index = 0;
  uint32_t generation = 0;
  bool operator==(const SlotAddress&) const = default;
};

// The head of the memory that links lie in. A link finds the head by rounding its own address down,
// which saves every connection a pointer.
struct LinkChunk {
  static constexpr size_t kAlignment = size_t{256} * 1024;

  PushRouter* office = nullptr;  // keeps its released name
};

// Only a LinkPool makes links.
struct ConnectionLink {
  enum class Phase : uint8_t {
    kOpen,
    kClosing,  // by Close; stays so after the end
    kFailed,
  };
  // The mailbox of a connection between two processors.
  static constexpr uint16_t kMoving = UINT16_MAX;

  // For RefPtr. The last release returns the link to its router.
  void AddReference() { references.fetch_add(1, std::memory_order_relaxed); }
  void ReleaseReference();

  PushRouter* router() const {
    const size_t offset = reinterpret_cast<uintptr_t>(this) % LinkChunk::kAlignment;
    return reinterpret_cast<const LinkChunk*>(reinterpret_cast<const char*>(this) - offset)->office;
  }
  PushRouter* office() const { return router(); }  // the released name
  bool is_open() const { return phase.load(std::memory_order_relaxed) == Phase::kOpen; }
  bool is_closing() const { return phase.load(std::memory_order_relaxed) == Phase::kClosing; }

  uint32_t unsent_bytes() const {
    // Pairs with CountSent, so that the bytes that were sent are seen as posted.
    const uint32_t sent = sent_bytes.load(std::memory_order_acquire);
    return posted_bytes.load(std::memory_order_relaxed) - sent;
  }
  // Under the router's lock.
  void CountPosted(uint32_t bytes) {
    posted_bytes.store(posted_bytes.load(std::memory_order_relaxed) + bytes,
                       std::memory_order_relaxed);
  }
  // By the connection's processor.
  void CountSent(uint32_t bytes) {
    sent_bytes.store(sent_bytes.load(std::memory_order_relaxed) + bytes, std::memory_order_release);
  }

  std::atomic<uint32_t> references{0};
  // Two sums that wrap around. Each has one writer, so a delivery needs no locked instruction.
  std::atomic<uint32_t> posted_bytes{0};
  std::atomic<uint32_t> sent_bytes{0};
  // Written under the router's lock.
  SlotAddress slot;
  uint16_t mailbox = kMoving;
  std::atomic<Phase> phase{Phase::kOpen};
};
static_assert(sizeof(ConnectionLink) == 24, "every connection with notices pays for this size");

template <typename State>
struct LinkWith : ConnectionLink {
  State state = State();
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_CONNECTION_LINK_H_
