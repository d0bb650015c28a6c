// Counts the memory that established streams keep even while idle, over all processors. The first
// kFreeBytes lie in the program's part of the memory limit. The rest comes out of the answers'
// part, up to a half of that part; beyond that, connections are closed (decision 0039).
//
// Threads: owner (the processor).
// Borrows: the sum in NetworkThreads.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_STREAM_STATES_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_STREAM_STATES_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <vector>

#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/slot_stream.h"
#include "engine/network/network_threads.h"

namespace gyre {

class StreamStates {
 public:
  static constexpr int64_t kFreeBytes = 12 << 20;

  explicit StreamStates(NetworkThreads& threads) : threads_(threads) {}

  // The stream now counts with `bytes`.
  void Count(SlotStream& stream, int64_t bytes);
  int64_t own_bytes() const { return own_bytes_; }
  // The bytes that all processors' streams take of the answers' part.
  int64_t taken_bytes() const { return std::max<int64_t>(0, total_bytes() - kFreeBytes); }
  // The connections that this processor must close, given the answers' part of all processors.
  // Their streams count no more.
  std::vector<ConnectionSlot*> TakeVictims(int64_t answers_bytes, ConnectionTable& table);

 private:
  int64_t total_bytes() const {
    return threads_.stream_state_bytes.load(std::memory_order_relaxed);
  }

  NetworkThreads& threads_;
  int64_t own_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_STREAM_STATES_H_
