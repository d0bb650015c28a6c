// Lets the kernel gather the bytes of a stream's large frame before it wakes the processor. TLS
// clients write each record by itself, and some make two records of every KiB. A processor that
// keeps up with such a client would else spend more on waking than on decrypting (decision 0065).
//
// The mark is the socket's SO_RCVLOWAT. A frame's mark never exceeds the bytes that the frame still
// lacks, so the frame's last byte is not delayed. A mark that is not reached in time is taken away
// for the rest of the frame, so that deadlines see a slow peer's progress. ReceiveDelays has marks
// of another size in the same line.
//
// Threads: owner (the processor).
// Owns: the line of marks, the oldest receive first.
// Invariant: a mark is in the line exactly while its bytes are above 0.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_MARKS_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_MARKS_H_

#include <cstdint>

#include "engine/base/intrusive_list.h"
#include "engine/network/connection/slot_stream.h"
#include "engine/network/processor/turn.h"
#include "engine/uring/ring.h"

namespace gyre {

class ReceiveMarks {
 public:
  // Half of the kernel's default buffer, which a higher mark would enlarge.
  static constexpr int32_t kMaxBytes = 64 * 1024;
  // A lower mark saves less than its system call costs.
  static constexpr int32_t kMinBytes = 8 * 1024;
  static constexpr int64_t kTimeoutNs = 10'000'000;

  ReceiveMarks(const Turn& turn, uring::Ring& ring) : turn_(turn), ring_(ring) {}
  ~ReceiveMarks();

  // Follows each direct receive of a stream. `missing_bytes` of the frame will come without a
  // further receive. True: the socket has a mark, and the next receive should wait until it is
  // readable.
  bool OnReceived(ReceiveMark& mark, int fd, int64_t received_bytes, int64_t missing_bytes);
  // Marks the socket `mark.fd` for kTimeoutNs at most. 0: no mark.
  void Set(ReceiveMark& mark, int32_t bytes);
  // Precedes the connection's end or move.
  void Remove(ReceiveMark& mark) { Set(mark, 0); }

  void RunOnce() {
    if (!marks_.empty() && next_deadline_ns_ <= turn_.now_ns) RemoveExpired();
  }
  int64_t NextDeadlineNs() const;

 private:
  void RemoveExpired();

  const Turn& turn_;
  uring::Ring& ring_;
  IntrusiveList<ReceiveMark> marks_;
  int64_t next_deadline_ns_ = 0;  // of the line's front
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVE_MARKS_H_
