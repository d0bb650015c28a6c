// The released path of push_sender.h.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_COURIER_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_COURIER_H_

#include "engine/network/connection/push_sender.h"  // IWYU pragma: export

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_COURIER_H_
