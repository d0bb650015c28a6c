// Carries out the requests of an ObserverState on a link of their own, tells ClusterContacts of the
// active controller, and queues the edits for the thread that owns the local copy.
//
// Threads: any, without blocking. The state lives on the NodeThread.
// Borrows: all arguments of its constructor.
// Invariant: no records are taken while more than kMaxQueuedBytes are queued.
#ifndef GYRE_ENGINE_BROKER_QUORUM_METADATA_FETCHER_H_
#define GYRE_ENGINE_BROKER_QUORUM_METADATA_FETCHER_H_

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/quorum/observer_state.h"
#include "engine/broker/quorum/quorum_status.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"

namespace gyre {

class MetadataFetcher {
 public:
  static constexpr int64_t kMaxQueuedBytes = 16 << 20;

  // `wakeup` is notified of edits and of a fatal status.
  MetadataFetcher(ObserverState state, const QuorumConfig& config, const Clock& clock,
                  NodeThread& nodes, ClusterContacts& contacts, EventCount& wakeup);

  void Start();
  void Stop();
  // Replaces the addresses that were learnt so far.
  void SetVoters(std::vector<ControllerEndpoint> voters);
  // See ObserverState::RevealNodeId.
  void RevealNodeId();

  std::optional<LogEdit> TakeEdit() ABSL_LOCKS_EXCLUDED(mutex_);
  // Has the fields about the controller, the end of the log and the errors.
  ObserverStatus status() const ABSL_LOCKS_EXCLUDED(mutex_);
  void Collect(MetricSink& sink) const ABSL_LOCKS_EXCLUDED(mutex_);

  // Precondition: the NodeThread does not run at the same time.
  void CheckInvariants() const { state_.CheckInvariants(); }

 private:
  static constexpr size_t kFaultCount = static_cast<size_t>(QuorumFault::kBadAnswer) + 1;

  void SendNext();
  // `make` is `Request(int16_t version)`, and `take` is `Outcome(const Request::Response&)`.
  template <typename Request, typename Make, typename Take>
  void Send(const CallOptions& options, Make make, Take take);
  void OnOutcome(ObserverState::Outcome outcome);
  void Log(const ObserverState::Outcome& outcome);
  void AnnounceController();
  void Record(ObserverState::Outcome& outcome) ABSL_LOCKS_EXCLUDED(mutex_);
  bool has_room() const ABSL_LOCKS_EXCLUDED(mutex_);

  ObserverState state_;
  const QuorumConfig& config_;
  const Clock& clock_;
  NodeThread& nodes_;
  ClusterContacts& contacts_;
  EventCount& wakeup_;
  std::shared_ptr<NodeLink> link_;
  std::optional<NodeAddress> announced_address_;
  int32_t announced_id_ = -1;
  int32_t announced_epoch_ = -1;
  LogEvery new_fault_log_{/*lines=*/20};
  LogEvery repeated_fault_log_{/*lines=*/1};
  std::array<bool, kFaultCount> is_fault_logged_ = {};  // since a leader last served this broker

  mutable Mutex mutex_;
  std::deque<LogEdit> edits_ ABSL_GUARDED_BY(mutex_);
  int64_t queued_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  ObserverStatus status_ ABSL_GUARDED_BY(mutex_);
  int32_t log_end_epoch_ ABSL_GUARDED_BY(mutex_) = 0;
  std::array<int64_t, kFaultCount> fault_counts_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_METADATA_FETCHER_H_
