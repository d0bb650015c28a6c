#include "engine/broker/share/channel/broker_share_channel.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/base/ref_ptr.h"
#include "engine/broker/controller/internal_topics.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/share/state/share_coordinator.h"
#include "engine/concurrent/blocking.h"
#include "engine/purgatory/delayed_operation.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

constexpr int64_t kFirstSharePauseMs = 10;
constexpr int64_t kLongestSharePauseMs = 1'000;
constexpr int64_t kShareTopicCreationPauseMs = 1'000;

}  // namespace

struct BrokerShareChannel::PendingCall {
  ShareStateRequest request;
  ShareStateDone done;
  int64_t deadline_ms = 0;
  int64_t pause_ms = kFirstSharePauseMs;
  ShareStateResult failure = {};  // of the latest attempt
};

class BrokerShareChannel::Pause final : public DelayedOperation {
 public:
  Pause(BrokerShareChannel& channel, int64_t pause_ms, CallPtr call)
      : DelayedOperation(pause_ms), channel_(channel), call_(std::move(call)) {}

 private:
  bool TryComplete() override { return false; }
  void OnComplete() override { channel_.OnPauseEnded(std::move(call_)); }
  void OnDrop() override {
    std::exchange(call_, nullptr)->done({ErrorCode::kCoordinatorNotAvailable, "The broker stops."});
  }

  BrokerShareChannel& channel_;
  CallPtr call_;
};

BrokerShareChannel::BrokerShareChannel(const BrokerShareChannelOptions& options)
    : options_(options), pauses_(options.clock, options.timer, options.lane) {}

void BrokerShareChannel::Call(ShareStateRequest request, ShareStateDone done) {
  Attempt(std::make_unique<PendingCall>(
      PendingCall{std::move(request), std::move(done), options_.clock.NowMs() + kRetryTimeoutMs}));
}

void BrokerShareChannel::EndRetries() {
  is_draining_.store(true, std::memory_order_relaxed);
  pauses_.CompleteEveryOperation();
}

void BrokerShareChannel::Attempt(CallPtr call) {
  const ShareStateRequest& request = call->request;
  ShareStateDone ended = [this, call = std::move(call)](ShareStateResult result) mutable {
    OnAttemptEnded(std::move(call), std::move(result));
  };
  if (const CoordinatorRuntime::ShardPtr shard = coordinator_->FindShard(request.key)) {
    return shard->Enqueue(ShareCoordinator::OperationOf(request, std::move(ended)));
  }
  const int32_t leader = coordinator_->runtime().LeaderOf(request.key.ToString());
  if (options_.peers == nullptr || leader == kNoLeader || leader == options_.config.node_id) {
    return ended({ErrorCode::kCoordinatorNotAvailable});
  }
  options_.peers->Call(leader, request, std::move(ended));
}

void BrokerShareChannel::OnAttemptEnded(CallPtr call, ShareStateResult result) {
  if (!MayPass(result.error, call->request.key)) return call->done(std::move(result));
  call->failure = std::move(result);
  const int64_t pause_ms = call->pause_ms;
  const bool is_over = is_draining_.load(std::memory_order_relaxed) ||
                       options_.clock.NowMs() + pause_ms > call->deadline_ms;
  if (is_over && pause_ms > kFirstSharePauseMs) return GiveUp(*call);
  call->pause_ms = std::min(2 * pause_ms, kLongestSharePauseMs);
  retry_count_.fetch_add(1, std::memory_order_relaxed);
  pauses_.TryCompleteElseWatch(MakeRef<Pause>(*this, pause_ms, std::move(call)), {});
}

void BrokerShareChannel::OnPauseEnded(CallPtr call) {
  using enum ShareStateRequest::Kind;
  // The process may have stood still while another broker took over the group. These two calls
  // would undo what the group has done since.
  const bool resets_state = call->request.kind == kInitialize || call->request.kind == kDelete;
  if (resets_state && options_.clock.NowMs() > call->deadline_ms) return GiveUp(*call);
  MaybeCreateTopic();
  Attempt(std::move(call));
}

bool BrokerShareChannel::MayPass(ErrorCode error, const SharePartitionKey& key) const {
  // The coordinator's metadata may be older than this broker's.
  if (error == ErrorCode::kUnknownTopicOrPartition) {
    return HasPartition(*options_.metadata.Current(), key.topic_id, key.partition);
  }
  return error == ErrorCode::kCoordinatorLoadInProgress ||
         error == ErrorCode::kCoordinatorNotAvailable || error == ErrorCode::kNotCoordinator ||
         error == ErrorCode::kNetworkException || error == ErrorCode::kRequestTimedOut;
}

void BrokerShareChannel::GiveUp(PendingCall& call) {
  ShareStateResult& result = call.failure;
  failure_count_.fetch_add(1, std::memory_order_relaxed);
  if (result.message.empty()) {
    result.message =
        "The share coordinator is not available; check that the partitions of __share_group_state "
        "have leaders, and that their disks have room.";
  }
  const std::string when = is_draining_.load(std::memory_order_relaxed)
                               ? "before the broker's stop"
                               : absl::StrCat("within ", kRetryTimeoutMs, " ms");
  GYRE_LOG_EVERY(WARNING, 10) << "the state of " << QuotedForLog(call.request.key.ToString())
                              << " could not be reached " << when << ": " << result.message;
  // To the caller, an unknown partition would mean that the topic is gone.
  result.error = ErrorCode::kCoordinatorNotAvailable;
  call.done(std::move(result));
}

void BrokerShareChannel::MaybeCreateTopic() {
  // A single node writes the topic's records on this thread.
  if (!MayBlock() || options_.metadata.Current()->FindTopic(kShareGroupsTopicName) != nullptr) {
    return;
  }
  const int64_t now_ms = options_.clock.NowMs();
  int64_t due_ms = next_creation_ms_.load(std::memory_order_relaxed);
  if (now_ms < due_ms ||
      !next_creation_ms_.compare_exchange_strong(due_ms, now_ms + kShareTopicCreationPauseMs,
                                                 std::memory_order_relaxed)) {
    return;
  }
  // The provisioner logs a failure.
  options_.provisioner.CreateInternalTopic(AutoCreatedTopic(kShareGroupsTopicName, options_.config),
                                           [](const absl::Status&) {});
}

void BrokerShareChannel::Collect(MetricSink& sink) {
  sink.Counter("gyre_share_channel_retries_total",
               "Calls to a share coordinator that were repeated.", "",
               static_cast<double>(retry_count_.load(std::memory_order_relaxed)));
  sink.Counter("gyre_share_channel_failures_total",
               "Calls to a share coordinator that were given up after their last attempt.", "",
               static_cast<double>(failure_count_.load(std::memory_order_relaxed)));
  if (options_.peers != nullptr) options_.peers->Collect(sink);
}

}  // namespace gyre
