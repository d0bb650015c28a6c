// Lets a connection's next request lie in the socket until the handler has news for that request.
// A client that polls at a steady pace then wakes no thread with a request that would only wait
// (decision 0092). The delay begins when the answer leaves, and lasts kMaxNs at most.
//
// Threads: End any; the rest the connection's processor.
// Borrows: the lane, from TryBegin until End.
#ifndef GYRE_ENGINE_NETWORK_REQUEST_RECEIVE_DELAY_H_
#define GYRE_ENGINE_NETWORK_REQUEST_RECEIVE_DELAY_H_

#include <atomic>
#include <cstdint>

#include "engine/base/ref_ptr.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/inline_lane.h"

namespace gyre {

class ReceiveDelay final : public RefCounted, private Continuation {
 public:
  static constexpr int64_t kMaxNs = 10'000'000;

  class Owner {
   public:
    virtual void OnDelayEnded(uint32_t slot) = 0;

   protected:
    ~Owner() = default;
  };

  // Has the processor receive the next request now. The call may come at any time and more than
  // once, also before the answer and after the connection's end, but not during the server's
  // destruction.
  void End();

  // --- the processor ---------------------------------------------------------------
  // False: End came first. Otherwise End tells `owner` through `lane`.
  bool TryBegin(InlineLane& lane, Owner& owner, uint32_t slot);
  // From now on the owner hears nothing of this delay.
  void Abandon();

 private:
  enum class State : uint8_t { kWanted, kBegun, kEnded };

  ~ReceiveDelay() override = default;

  std::atomic<State> state_{State::kWanted};
  uint32_t slot_ = 0;
  InlineLane* lane_ = nullptr;
  Owner* owner_ = nullptr;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_REQUEST_RECEIVE_DELAY_H_
