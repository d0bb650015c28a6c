// The released path of push_router.h.
#ifndef GYRE_ENGINE_NETWORK_PUSH_POST_OFFICE_H_
#define GYRE_ENGINE_NETWORK_PUSH_POST_OFFICE_H_

#include "engine/network/push/push_router.h"  // IWYU pragma: export

#endif  // GYRE_ENGINE_NETWORK_PUSH_POST_OFFICE_H_
