// The released path of push.h.
#ifndef GYRE_ENGINE_NETWORK_PUSH_LETTER_H_
#define GYRE_ENGINE_NETWORK_PUSH_LETTER_H_

#include "engine/network/push/push.h"  // IWYU pragma: export

#endif  // GYRE_ENGINE_NETWORK_PUSH_LETTER_H_
