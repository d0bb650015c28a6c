// Reads the facts of consumer groups for the admin pages and the metrics. Each shard of the
// coordinator reads its own groups in its own turn, and the caller waits for two seconds at most.
//
// Threads: any but the broker's handlers.
#ifndef GYRE_TOOLS_GYRED_PAGE_GROUP_SURVEY_H_
#define GYRE_TOOLS_GYRED_PAGE_GROUP_SURVEY_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/broker/api/broker_services.h"
#include "engine/metrics/exposition.h"
#include "tools/gyred/page/diagnosis.h"
#include "tools/gyred/page/group_facts.h"

namespace gyre {

struct GroupSummary {
  std::string id;
  int64_t member_count = 0;
  int64_t lag = 0;
  WhyFinding first_finding;
};

struct GroupList {
  std::vector<GroupSummary> groups;
  bool is_complete = true;  // false if a shard is loading, broken or late
};

// The broker that coordinates the group, if that is another broker of the cluster.
std::optional<int32_t> OtherCoordinatorOf(const BrokerServices& broker,
                                          const std::string& group_id);

class GroupSurvey {
 public:
  // Nothing if the group's shard is loading, broken or late.
  std::optional<GroupFacts> Read(const BrokerServices& broker, const std::string& group_id,
                                 const ClientIds& throttled);
  GroupList List(const BrokerServices& broker, const ClientIds& throttled);
  void CollectLag(const BrokerServices& broker, MetricSink& sink);

 private:
  // Rounds of questions that a shard still holds, perhaps for longer than this object lives.
  std::shared_ptr<std::atomic<int>> open_rounds_ = std::make_shared<std::atomic<int>>(0);
};

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_GROUP_SURVEY_H_
