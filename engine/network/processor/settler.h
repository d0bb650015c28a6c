// The released path of connection_driver.h.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_SETTLER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_SETTLER_H_

#include "engine/network/processor/connection_driver.h"  // IWYU pragma: export

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_SETTLER_H_
