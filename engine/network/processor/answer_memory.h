// The released path of response_memory.h.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_ANSWER_MEMORY_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_ANSWER_MEMORY_H_

#include "engine/network/processor/response_memory.h"  // IWYU pragma: export

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_ANSWER_MEMORY_H_
