// Asks for a trim of the heap a little after memory was short. By then the connections that were
// closed for memory have freed theirs.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_MEMORY_SHORTAGE_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_MEMORY_SHORTAGE_H_

#include <cstdint>

#include "engine/concurrent/thread_runner.h"
#include "engine/network/processor/turn.h"
#include "engine/network/request/heap_trim.h"

namespace gyre {

class MemoryShortage {
 public:
  MemoryShortage(const Turn& turn, HeapTrim& heap_trim) : turn_(turn), heap_trim_(heap_trim) {}

  // A request waits for memory, or a connection is closed for memory.
  void Note() {
    if (trim_ns_ == ThreadBody::kNever) trim_ns_ = turn_.now_ns + kTrimDelayNs;
  }
  void RunOnce() {
    if (turn_.now_ns < trim_ns_) return;
    trim_ns_ = ThreadBody::kNever;
    heap_trim_.Request();
  }
  int64_t NextDeadlineNs() const { return trim_ns_; }

 private:
  static constexpr int64_t kTrimDelayNs = 250'000'000;

  const Turn& turn_;
  HeapTrim& heap_trim_;
  int64_t trim_ns_ = ThreadBody::kNever;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_MEMORY_SHORTAGE_H_
