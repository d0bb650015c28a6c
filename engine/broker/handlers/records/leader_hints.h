// Adds the present leader and its address to an error about leadership, which saves the client a
// Metadata request (KIP-951).
//
// Threads: one at a time.
// Owns: from the first need on, a reference to the image, into which the told addresses point.
// Borrows: the services and the request.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_LEADER_HINTS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_LEADER_HINTS_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/metadata/listener_brokers.h"
#include "engine/broker/partitions/partition.h"

namespace gyre {

class LeaderHints {
 public:
  LeaderHints(const BrokerServices& services, const RequestContext& context)
      : services_(services), context_(context) {}

  // `partition` is null when this broker has no replica. The topic has a name or an id.
  Partition::Leader Find(const Partition* partition, absl::string_view topic, const Uuid& topic_id,
                         int32_t index);

  // Adds the broker's address to the answer's `endpoints`, once.
  template <typename Endpoint>
  void TellAddress(int32_t broker_id, std::vector<Endpoint>& endpoints) {
    const BrokerAddress* const address = brokers().FindLive(broker_id);
    if (address == nullptr || std::ranges::count(endpoints, broker_id, &Endpoint::node_id) > 0) {
      return;
    }
    endpoints.push_back({address->id, address->host, address->port, address->rack});
  }

 private:
  const ListenerBrokers& brokers();

  const BrokerServices& services_;
  const RequestContext& context_;
  std::optional<ListenerBrokers> brokers_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_LEADER_HINTS_H_
