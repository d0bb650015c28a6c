// The broker's ShareStateChannel. A call for a coordinator on this broker goes into the shard's
// mailbox as it is, and any other call goes to the peers. A call that meets a passing fault is
// repeated after a pause, to whichever broker is the coordinator by then.
//
// Threads: see ShareStateChannel. Before Stop, `done` never runs within the call.
// Owns: the calls under way.  Borrows: all that the options refer to, and the coordinator.
#ifndef GYRE_ENGINE_BROKER_SHARE_CHANNEL_BROKER_SHARE_CHANNEL_H_
#define GYRE_ENGINE_BROKER_SHARE_CHANNEL_BROKER_SHARE_CHANNEL_H_

#include <atomic>
#include <cstdint>
#include <memory>

#include "engine/base/clock.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/share/channel/share_peers.h"
#include "engine/broker/share/channel/share_state_channel.h"
#include "engine/broker/share/state/share_state_messages.h"
#include "engine/concurrent/continuation.h"
#include "engine/metrics/exposition.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "engine/timer/timer.h"

namespace gyre {

class ShareCoordinator;

struct BrokerShareChannelOptions {
  const BrokerConfig& config;
  const MetadataCache& metadata;
  Provisioner& provisioner;
  const Clock& clock;
  Timer& timer;
  ContinuationLane& lane;
  SharePeers* peers = nullptr;  // null on a single node
};

class BrokerShareChannel final : public ShareStateChannel, public MetricCollector {
 public:
  explicit BrokerShareChannel(const BrokerShareChannelOptions& options);

  // Once, before the first call. The coordinator is made later than the channel's first users.
  void Attach(ShareCoordinator& coordinator) { coordinator_ = &coordinator; }
  // For a drain, which must not wait for a coordinator's recovery: a call that pauses gets one last
  // attempt at once, and a later call gets two attempts.
  void EndRetries();
  // Fails the calls that pause, and repeats none from now on. Precondition: no handler runs.
  void Stop() { pauses_.Shutdown(); }
  void CheckInvariants() const { pauses_.CheckInvariants(); }

  // ShareStateChannel.
  void Call(ShareStateRequest request, ShareStateDone done) override;

  // MetricCollector.
  void Collect(MetricSink& sink) override;

 private:
  struct PendingCall;
  class Pause;
  using CallPtr = std::unique_ptr<PendingCall>;

  void Attempt(CallPtr call);
  void OnAttemptEnded(CallPtr call, ShareStateResult result);
  void OnPauseEnded(CallPtr call);
  bool MayPass(ErrorCode error, const SharePartitionKey& key) const;
  void GiveUp(PendingCall& call);
  void MaybeCreateTopic();

  const BrokerShareChannelOptions options_;
  ShareCoordinator* coordinator_ = nullptr;
  // These four publish nothing.
  std::atomic<bool> is_draining_{false};
  std::atomic<int64_t> next_creation_ms_{INT64_MIN};
  std::atomic<int64_t> retry_count_{0};
  std::atomic<int64_t> failure_count_{0};
  DelayedOperationPurgatory pauses_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_CHANNEL_BROKER_SHARE_CHANNEL_H_
