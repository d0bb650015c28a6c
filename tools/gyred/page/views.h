// The JSON that page.js draws. Counters are totals, from which the page computes rates. Each table
// is {"count", "rows"} with at most kMaxShownRows rows, the most notable first. A `filter` keeps
// the rows whose names contain it, in any case.
//
// Threads: any.
#ifndef GYRE_TOOLS_GYRED_PAGE_VIEWS_H_
#define GYRE_TOOLS_GYRED_PAGE_VIEWS_H_

#include <cstddef>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/quorum/quorum_status.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/connection/connection_info.h"
#include "nlohmann/json.hpp"
#include "tools/gyred/page/group_facts.h"
#include "tools/gyred/page/group_survey.h"
#include "tools/gyred/page/topic_facts.h"

namespace gyre {

inline constexpr size_t kMaxShownRows = 50;

nlohmann::json TopicsView(const BrokerServices& broker, absl::string_view filter);
nlohmann::json ClusterView(const BrokerServices& broker, const MembershipStatus& membership,
                           const ObserverStatus& observer);
nlohmann::json GroupsView(GroupList list, absl::string_view filter);
nlohmann::json ClientsView(const std::vector<ConnectionInfo>& connections,
                           absl::string_view filter);
// Precondition: the broker's server has registered its metrics.
nlohmann::json LatenciesView(MetricRegistry& metrics);
nlohmann::json WhyView(const GroupFacts& group);
nlohmann::json WhyView(const TopicFacts& topic);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_VIEWS_H_
