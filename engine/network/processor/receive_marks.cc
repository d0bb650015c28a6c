#include "engine/network/processor/receive_marks.h"

#include <sys/socket.h>

#include <algorithm>

#include "engine/concurrent/thread_runner.h"

namespace gyre {

// A stop abandons the connections as they are.
ReceiveMarks::~ReceiveMarks() {
  while (marks_.PopFront() != nullptr) {
  }
}

bool ReceiveMarks::OnReceived(ReceiveMark& mark, int fd, int64_t received_bytes,
                              int64_t missing_bytes) {
  if (missing_bytes < kMinBytes) {
    mark.has_expired = false;
    Remove(mark);
    return false;
  }
  // A peer that is ahead of the processor fills the receives without a mark.
  if (mark.has_expired || (mark.bytes == 0 && received_bytes >= kMaxBytes)) return false;
  mark.fd = fd;
  Set(mark, static_cast<int32_t>(std::min<int64_t>(missing_bytes, kMaxBytes)));
  return true;
}

void ReceiveMarks::Set(ReceiveMark& mark, int32_t bytes) {
  if (bytes == 0 && mark.bytes == 0) return;
  if (bytes != mark.bytes) {
    // A lower mark also ends a wait for the bytes that are there. A refusal only costs wake-ups.
    const int value = std::max(bytes, 1);
    ring_.SetSocketOption(mark.fd, SOL_SOCKET, SO_RCVLOWAT, &value, sizeof(value));
  }
  mark.bytes = bytes;
  mark.deadline_ns = turn_.now_ns + kTimeoutNs;
  mark.Unlink();
  if (bytes > 0) marks_.PushBack(&mark);
  if (!marks_.empty()) next_deadline_ns_ = marks_.front()->deadline_ns;
}

void ReceiveMarks::RemoveExpired() {
  while (!marks_.empty() && next_deadline_ns_ <= turn_.now_ns) {
    ReceiveMark& mark = *marks_.front();
    mark.has_expired = true;
    Remove(mark);
  }
}

int64_t ReceiveMarks::NextDeadlineNs() const {
  return marks_.empty() ? ThreadBody::kNever : next_deadline_ns_;
}

}  // namespace gyre
