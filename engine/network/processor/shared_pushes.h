// The budget of answers counts a broadcast once for each subscriber, which is cheap but too much.
// Before a processor closes connections for that count, it asks here how much memory is really
// held.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_SHARED_PUSHES_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_SHARED_PUSHES_H_

#include <cstdint>
#include <vector>

#include "engine/network/processor/memory_victims.h"

namespace gyre {

// If the readers that are less than `stall_ns` behind fit the budget once their shared buffers
// count once, takes those readers out of `holders` and returns the bytes that were counted too
// often. Otherwise changes nothing and returns 0.
int64_t SpareSharingReaders(int64_t excess_bytes, int64_t stall_ns,
                            std::vector<ReaderHolder>* holders);

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_SHARED_PUSHES_H_
