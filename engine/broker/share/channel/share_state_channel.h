// The way to the share coordinator of a share-partition, which may be on any broker. Kafka calls
// this part the persister.
//
// The broker's channel creates `__share_group_state` at the first call, and makes several attempts
// while the coordinator moves, loads or gives no answer. COORDINATOR_NOT_AVAILABLE stands for a
// coordinator that could not be reached.
//
// Threads: any, also a network thread or a shard's turn; no call blocks. `done` runs on any thread,
// before or after the call returns. Calls are not ordered. When the broker stops, a `done` that
// waits for another broker may be destroyed instead of being run.
#ifndef GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_STATE_CHANNEL_H_
#define GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_STATE_CHANNEL_H_

#include <cstdint>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/broker/share/state/share_state_messages.h"

namespace gyre {

class ShareStateChannel {
 public:
  // Gets the results in the order of the requests.
  using AllDone = absl::AnyInvocable<void(std::vector<ShareStateResult> results)>;

  // No attempt begins later than this after the call, if the call initializes or deletes the
  // state. Other calls may get one later attempt. Kafka's five attempts span the same time.
  static constexpr int64_t kRetryTimeoutMs = 15'000;
  // A coordinator gives up on a commit after 5 s, unless it has another setting.
  static constexpr int32_t kAttemptTimeoutMs = 10'000;

  virtual ~ShareStateChannel() = default;

  virtual void Call(ShareStateRequest request, ShareStateDone done) = 0;
  // Makes all calls at once. Each succeeds or fails on its own.
  void CallAll(std::vector<ShareStateRequest> requests, AllDone done);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_CHANNEL_SHARE_STATE_CHANNEL_H_
