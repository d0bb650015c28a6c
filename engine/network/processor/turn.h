// The time of a processor's current turn. The parts of the processor read this, not the clock.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_TURN_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_TURN_H_

#include <cstdint>
#include <utility>

namespace gyre {

struct Turn {
  void Begin(int64_t time_ns) {
    previous_ns = std::exchange(now_ns, time_ns);
    ++number;
  }

  int64_t now_ns = 0;
  int64_t previous_ns = 0;  // now_ns of the turn before
  uint32_t number = 0;      // wraps
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_TURN_H_
