// Lets a burst that follows small messages begin with a segment that fits the peer's window.
//
// A Linux receiver sizes its window by the share of payload in the memory of recent segments. Small
// messages can so push a fixed buffer's window below one loopback segment, and the sender of the
// next burst then waits 200 ms for its probe timer. One segment of kLeadBytes still fits, and
// corrects the receiver's estimate (decision 0038).
//
// Threads: the connection's owner.
#ifndef GYRE_ENGINE_NETWORK_LEAD_SEGMENT_H_
#define GYRE_ENGINE_NETWORK_LEAD_SEGMENT_H_

#include <algorithm>
#include <cstdint>

namespace gyre {

class LeadSegment {
 public:
  // After a shorter lead, too much of the window is left for the receiver to announce a new one.
  static constexpr int64_t kLeadBytes = 16 * 1024;
  // The receiver ignores segments below 536 bytes. From 1 KiB on, payload is over half the memory.
  static constexpr int64_t kMinSmallBytes = 512;
  static constexpr int64_t kMaxSmallBytes = 1023;

  // The share of `wanted_bytes` that the next send may carry; at least one byte of them.
  int64_t Limit(int64_t wanted_bytes) const {
    return is_due_ ? std::min(wanted_bytes, kLeadBytes - corked_bytes_) : wanted_bytes;
  }

  // Notes a send within Limit. Returns whether the send may wait for more bytes (MSG_MORE).
  bool OnSend(int64_t bytes, bool more_follows) {
    const int64_t segment_bytes = std::min(corked_bytes_ + bytes, kLeadBytes);
    const bool is_corked = more_follows && !(is_due_ && segment_bytes == kLeadBytes);
    corked_bytes_ = is_corked ? static_cast<uint16_t>(segment_bytes) : uint16_t{0};
    if (!is_corked && segment_bytes >= kMinSmallBytes) is_due_ = segment_bytes <= kMaxSmallBytes;
    return is_corked;
  }

 private:
  uint16_t corked_bytes_ : 15 = 0;  // below kLeadBytes while is_due_
  uint16_t is_due_ : 1 = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_LEAD_SEGMENT_H_
