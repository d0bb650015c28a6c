#include "engine/broker/nodes/cluster_contacts.h"

#include <utility>

#include "absl/strings/match.h"
#include "engine/base/limited_log.h"

namespace gyre {

void ClusterContacts::SetController(std::optional<Controller> controller) {
  MutexLock lock(mutex_);
  controller_ = std::move(controller);
}

std::optional<ClusterContacts::Controller> ClusterContacts::controller() const {
  MutexLock lock(mutex_);
  return controller_;
}

LinkOptions ClusterContacts::ToController(std::string purpose) const {
  return {std::move(purpose), NodeKind::kController, [this]() -> std::optional<NodeAddress> {
            std::optional<Controller> active = controller();
            if (!active) return std::nullopt;
            return std::move(active->address);
          }};
}

LinkOptions ClusterContacts::ToBroker(std::string purpose, int32_t broker_id) const {
  return {std::move(purpose), NodeKind::kBroker,
          [this, broker_id] { return FindBroker(broker_id); }};
}

std::optional<NodeAddress> ClusterContacts::FindBroker(int32_t broker_id) const {
  const auto image = metadata_.Current();
  const auto broker = image->brokers().find(broker_id);
  if (broker == image->brokers().end()) return std::nullopt;
  const std::string& listener = config_.replication.inter_broker_listener_name;
  for (const BrokerEndpointImage& endpoint : broker->second.endpoints) {
    if (absl::EqualsIgnoreCase(endpoint.name, listener)) {
      return NodeAddress{endpoint.host, endpoint.port};
    }
  }
  GYRE_LOG_EVERY(ERROR, 60)
      << "broker " << broker_id << " has no listener " << listener
      << ", so this broker cannot reach it; give every broker the listener that "
         "--inter_broker_listener_name names";
  return std::nullopt;
}

}  // namespace gyre
