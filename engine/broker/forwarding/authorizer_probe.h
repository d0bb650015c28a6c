// Asks the active controller whether it has an authorizer. A broker forwards admin requests without
// judging them, so a controller without one carries out the requests of every client.
//
// The question is a DescribeAcls, which such a controller answers with SECURITY_DISABLED. The
// setting changes only with a restart, so the probe asks once in each epoch of the quorum.
//
// Threads: any. The work runs on the NodeThread.
// Borrows: thread and contacts.
#ifndef GYRE_ENGINE_BROKER_FORWARDING_AUTHORIZER_PROBE_H_
#define GYRE_ENGINE_BROKER_FORWARDING_AUTHORIZER_PROBE_H_

#include <atomic>
#include <cstdint>
#include <memory>

#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/metrics/exposition.h"
#include "proto/wire/error_code.h"

namespace gyre {

class AuthorizerProbe final : public MetricCollector {
 public:
  AuthorizerProbe(NodeThread& nodes, const ClusterContacts& contacts)
      : nodes_(nodes), contacts_(contacts) {}

  // At most once, and only for a broker that has an authorizer.
  void Start();

  void Collect(MetricSink& sink) override;

 private:
  void Watch();
  void Ask(const ClusterContacts::Controller& controller);
  void OnAnswer(const ClusterContacts::Controller& controller, ErrorCode error);

  NodeThread& nodes_;
  const ClusterContacts& contacts_;
  std::shared_ptr<NodeLink> link_;
  std::atomic<bool> is_authorizer_missing_{false};  // only a value; it orders nothing

  // The NodeThread's own.
  int32_t answered_epoch_ = -1;
  bool is_asking_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FORWARDING_AUTHORIZER_PROBE_H_
