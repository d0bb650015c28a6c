// The messages and orders that travel from handles to a processor, in one sequence.
//
// Threads: handoff.
// Owns: references to a message's buffers and files.
#ifndef GYRE_ENGINE_NETWORK_PUSH_LETTER_H_
#define GYRE_ENGINE_NETWORK_PUSH_LETTER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/request/network_send.h"

namespace gyre {

struct Letter {
  enum class Kind : uint8_t {
    kPush,
    kPushAndNotify,  // OnSent follows when the parts, if any, have left
    kClose,          // the last letter of a connection that ends in order
    kOverflow,       // the last letter of a connection with too large a backlog
    kInvalid,        // the last letter of a connection whose push had an invalid file slice
    kMoved,          // the last letter that a migrating connection gets at its old processor
  };
  // The bookkeeping of a queued part. Without this charge, tiny pushes would evade the limits.
  static constexpr uint32_t kPartBytes = 64;
  // A notice keeps a parcel for itself.
  static constexpr uint32_t kNoticeBytes = 512;

  Kind kind = Kind::kPush;
  uint32_t charged_bytes = 0;  // in each recipient's backlog
  absl::InlinedVector<NetworkSend::Part, 2> parts;
};

// One processor's letters in the order of posting.
struct Mailbag {
  struct Entry {
    Letter letter;
    // A range of `recipients`. Consecutive letters to the same connections share their range.
    size_t begin = 0;
    size_t end = 0;
  };
  std::vector<Entry> entries;
  std::vector<SlotAddress> recipients;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_LETTER_H_
