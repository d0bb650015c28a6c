// A message or an order on its way from a handle to a processor. Both travel in one sequence.
//
// Threads: handoff.
// Owns: references to a message's buffers and files.
#ifndef GYRE_ENGINE_NETWORK_PUSH_PUSH_H_
#define GYRE_ENGINE_NETWORK_PUSH_PUSH_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/request/network_send.h"

namespace gyre {

struct Push {
  enum class Kind : uint8_t {
    kPush,
    kPushAndNotify,  // OnSent follows when the parts, if any, have left
    kClose,          // the last push of a connection that ends in order
    kOverflow,       // the last push of a connection with too large a backlog
    kInvalid,        // the last push of a connection whose message had an invalid file slice
    kMoved,          // the last push that a migrating connection gets at its old processor
  };
  // The bookkeeping of a queued part. Without this charge, tiny pushes would evade the limits.
  static constexpr uint32_t kPartBytes = 64;
  // A notice keeps a batch for itself.
  static constexpr uint32_t kNoticeBytes = 512;

  Kind kind = Kind::kPush;
  uint32_t charged_bytes = 0;  // in each recipient's backlog
  absl::InlinedVector<NetworkSend::Part, 2> parts;
};

// One processor's pushes in the order of posting.
struct PostedPushes {
  struct Entry {
    Push letter;  // keeps its released name
    // A range of `recipients`. Consecutive pushes to the same connections share their range.
    size_t begin = 0;
    size_t end = 0;
  };
  std::vector<Entry> entries;
  std::vector<SlotAddress> recipients;
};

// Released names.
using Letter = Push;
using Mailbag = PostedPushes;

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_PUSH_H_
