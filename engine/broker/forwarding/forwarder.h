// Sends the requests of clients to the active controller, each in an Envelope that names the client
// (decision 0060). A request is repeated while no controller takes it, until its deadline.
//
// Threads: any, without blocking. `done` runs exactly once: on the NodeThread, or within the call
// of Forward or Shutdown that refuses the request.
// Owns: the waiting requests.  Borrows: the objects in its options.
// Invariant: the waiting requests fit max_waiting_bytes.
#ifndef GYRE_ENGINE_BROKER_FORWARDING_FORWARDER_H_
#define GYRE_ENGINE_BROKER_FORWARDING_FORWARDER_H_

#include <cstdint>
#include <map>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/forwarding/controller_versions.h"
#include "engine/broker/forwarding/envelope.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "proto/wire/api_key.h"

namespace gyre {

namespace proto {
struct EnvelopeResponse;
}  // namespace proto

struct ForwarderOptions {
  const Clock* clock = nullptr;
  NodeThread* nodes = nullptr;
  const ClusterContacts* contacts = nullptr;
  // Below the 30 seconds for which clients wait by default, so that a client learns the reason.
  int64_t timeout_ms = 25'000;
  // The controller writes at most 8 MiB for one request.
  int64_t max_waiting_bytes = 8 << 20;
};

class Forwarder final : public MetricCollector {
 public:
  // The charge of a waiting request beyond its own bytes.
  static constexpr int64_t kOverheadBytes = 2048;

  // The answer has the request's version. The message of an error is meant for the client.
  // DEADLINE_EXCEEDED: the controller may have carried the request out. RESOURCE_EXHAUSTED: no room
  // to wait. UNIMPLEMENTED: the controller lacks the version. CANCELLED: the broker stops.
  // INTERNAL: the controller refused the Envelope, or its answer is malformed.
  using Done =
      absl::AnyInvocable<void(const ForwardedRequest& request, absl::StatusOr<NodeAnswer> answer)>;

  explicit Forwarder(const ForwarderOptions& options);

  // Once. Begins to follow the controller's versions.
  void Start() { versions_.Start(); }
  // Ends the waiting requests and all later ones. Precedes the end of the clients' connections.
  void Shutdown() ABSL_LOCKS_EXCLUDED(mutex_);

  void Forward(ForwardedRequest request, Done done) ABSL_LOCKS_EXCLUDED(mutex_);
  const ControllerVersions& controller_versions() const { return versions_; }
  // Logs and counts an answer whose body `done` could not decode. Returns the client's error.
  absl::Status RejectAnswer(const ForwardedRequest& request) ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) override;

 private:
  struct Waiting {
    ForwardedRequest request;
    Done done;
    int64_t deadline_ms = 0;
    int64_t charged_bytes = 0;
    uint64_t number = 0;  // the key in waiting_
  };
  using WaitingPtr = std::shared_ptr<Waiting>;

  absl::Status Admit(const WaitingPtr& waiting) ABSL_LOCKS_EXCLUDED(mutex_);
  void Send(const WaitingPtr& waiting);
  void OnEnvelope(const WaitingPtr& waiting, Answered<proto::EnvelopeResponse> envelope);
  void Retry(const WaitingPtr& waiting);
  // Does nothing if Shutdown has ended the request.
  void Finish(const WaitingPtr& waiting, absl::StatusOr<NodeAnswer> answer)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Counts and logs a failure, and returns `error`.
  absl::Status Report(const ForwardedRequest& request, absl::Status error, absl::string_view remedy)
      ABSL_LOCKS_EXCLUDED(mutex_);

  const ForwarderOptions options_;
  const std::shared_ptr<NodeLink> link_;
  ControllerVersions versions_;
  LogEvery failure_log_;

  Mutex mutex_;
  std::map<uint64_t, WaitingPtr> waiting_ ABSL_GUARDED_BY(mutex_);
  int64_t waiting_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t admitted_count_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<absl::StatusCode, int64_t> failure_counts_ ABSL_GUARDED_BY(mutex_);
  bool is_shut_down_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FORWARDING_FORWARDER_H_
