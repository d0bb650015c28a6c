// gyred's own admin pages.
//
//   GET /             the live page, for a browser
//   GET /overview     the page's data as JSON; ?filter=TEXT
//   GET /why?group=G  the findings about a group: text, the live page, or ?format=json
//   GET /why?topic=T  the same about the replicas of a topic
//
// Threads: the admin server's handlers.
// Borrows: the source and the registry.
#ifndef GYRE_TOOLS_GYRED_PAGE_BROKER_PAGES_H_
#define GYRE_TOOLS_GYRED_PAGE_BROKER_PAGES_H_

#include <atomic>
#include <optional>

#include "engine/admin/admin_source.h"
#include "engine/admin/http_request.h"
#include "engine/admin/http_response.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/quorum/quorum_status.h"
#include "engine/metrics/metric_registry.h"
#include "tools/gyred/page/group_survey.h"
#include "tools/gyred/page/live_changes.h"
#include "tools/gyred/page/topic_facts.h"

namespace gyre {

// The facts that only a member of a cluster has.
struct ClusterStanding {
  MembershipStatus membership;
  ObserverStatus observer;
  FetchErrorOf fetch_error_of;
};

class BrokerPages {
 public:
  BrokerPages(AdminSource& source, MetricRegistry& metrics) : source_(source), metrics_(metrics) {}

  // Nothing for another page. `broker` is null while the broker recovers or drains.
  std::optional<HttpResponse> Answer(const HttpRequest& request, const BrokerServices* broker,
                                     const std::optional<ClusterStanding>& standing);
  void CollectLag(const BrokerServices& broker, MetricSink& sink) {
    survey_.CollectLag(broker, sink);
  }
  LiveChanges& live_changes() { return live_changes_; }

 private:
  // A view may wait for a stuck broker, and /health needs one of the four handlers then.
  static constexpr int kMaxViewsUnderWay = 2;

  HttpResponse Overview(const HttpRequest& request, const BrokerServices& broker,
                        const std::optional<ClusterStanding>& standing);
  HttpResponse Why(const HttpRequest& request, const BrokerServices& broker,
                   const std::optional<ClusterStanding>& standing);
  HttpResponse WhyGroup(const std::string& id, bool as_json, const BrokerServices& broker);

  AdminSource& source_;
  MetricRegistry& metrics_;
  GroupSurvey survey_;
  LiveChanges live_changes_;
  std::atomic<int> views_under_way_{0};  // publishes nothing else
};

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_BROKER_PAGES_H_
