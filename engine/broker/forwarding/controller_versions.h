// Knows which versions of each API the active controller serves. A forwarded request keeps its
// client's version, so clients may be offered only versions that the controller has too.
//
// Threads: any; Find takes no lock. The work runs on the NodeThread.
// Borrows: clock, thread, contacts and link.
#ifndef GYRE_ENGINE_BROKER_FORWARDING_CONTROLLER_VERSIONS_H_
#define GYRE_ENGINE_BROKER_FORWARDING_CONTROLLER_VERSIONS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>

#include "engine/base/clock.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "proto/wire/api_key.h"

namespace gyre {

// Empty if min is above max.
struct alignas(4) VersionRange {
  int16_t min = 0;
  int16_t max = INT16_MAX;
};

class ControllerVersions {
 public:
  ControllerVersions(const Clock& clock, NodeThread& nodes, const ClusterContacts& contacts,
                     NodeLink& link)
      : clock_(clock), nodes_(nodes), contacts_(contacts), link_(link) {}

  // Once. Asks every new controller, and each controller again after a minute, since an upgraded
  // controller may keep its address.
  void Start();
  // On the NodeThread: asks now.
  void Refresh();

  // Every version until a controller has answered.
  VersionRange Find(ApiKey api) const {
    return ranges_[static_cast<size_t>(api)].load(std::memory_order_relaxed);
  }
  // The level of the feature kraft.version, which is not in the image. 0 until the first answer.
  int16_t kraft_version() const { return kraft_version_.load(std::memory_order_relaxed); }

 private:
  void Watch();

  const Clock& clock_;
  NodeThread& nodes_;
  const ClusterContacts& contacts_;
  NodeLink& link_;
  // These atomics are only values; they order nothing.
  std::array<std::atomic<VersionRange>, kApiKeyCount> ranges_;
  std::atomic<int16_t> kraft_version_{0};

  // The NodeThread's own.
  std::optional<NodeAddress> answered_by_;
  int64_t stale_at_ms_ = 0;
  bool is_asking_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FORWARDING_CONTROLLER_VERSIONS_H_
