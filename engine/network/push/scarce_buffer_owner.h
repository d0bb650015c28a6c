// Marks the owner of buffers that have to come back soon, as a ring's receive buffers do. A push
// copies such bytes, because a stalled subscriber would keep the ring's processor from retiring.
#ifndef GYRE_ENGINE_NETWORK_PUSH_SCARCE_BUFFER_OWNER_H_
#define GYRE_ENGINE_NETWORK_PUSH_SCARCE_BUFFER_OWNER_H_

#include "engine/memory/buffer.h"

namespace gyre {

class ScarceBufferOwner : public BufferOwner {
 public:
  static bool Owns(const Buffer& buffer) {
    return !buffer.empty() && dynamic_cast<ScarceBufferOwner*>(buffer.block()->owner) != nullptr;
  }

 protected:
  ~ScarceBufferOwner() = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_SCARCE_BUFFER_OWNER_H_
