// Names a partition as Fetch does from version 13 on.
#ifndef GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWED_KEY_H_
#define GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWED_KEY_H_

#include <compare>
#include <cstdint>

#include "engine/base/uuid.h"

namespace gyre {

struct FollowedKey {
  Uuid topic_id;
  int32_t partition = 0;

  auto operator<=>(const FollowedKey&) const = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWED_KEY_H_
