#include "engine/broker/handlers/groups/topology_topics.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/controller/creation_attempts.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/controller/requester.h"
#include "engine/broker/security/acl/acl.h"

namespace gyre {

namespace {

// A controller refuses a request whole if its topics need too many records. The first topic always
// counts, so that the client learns why a topic is too large by itself.
size_t TopicCountOfOneCreation(const std::vector<NewTopic>& topics) {
  constexpr size_t kMaxTopicCount = 100;
  size_t count = 0;
  size_t record_count = 0;
  for (const NewTopic& topic : topics) {
    record_count += 1 + static_cast<size_t>(topic.num_partitions) + topic.configs.size();
    if (count == kMaxTopicCount || (count > 0 && record_count > PlannedBatch::kMaxRecords)) break;
    ++count;
  }
  return count;
}

}  // namespace

std::string CreateTopologyTopics(const BrokerServices& services, const RequestContext& context,
                                 std::vector<NewTopic> topics) {
  if (topics.empty()) return "";
  const Rights rights(services, context);
  for (const NewTopic& topic : topics) {
    if (rights.AllowsOnClusterOrTopic(AclOperation::kCreate, AclOperation::kCreate, topic.name)) {
      continue;
    }
    return absl::StrCat("The client may not create ", topic.name,
                        "; grant it CREATE on these topics, or create them by hand.");
  }
  topics.resize(TopicCountOfOneCreation(topics));  // Later heartbeats ask for the other topics.

  // The first topic stands for all: a topic that cannot be created becomes the first in the end.
  const std::string first = topics.front().name;
  CreationAttempts& attempts = *services.provisioner->attempts();
  const std::string failure = attempts.LastFailure(first);
  if (attempts.TryBegin(first, services.clock.NowMs())) {
    services.provisioner->CreateTopicsFor(Requester::Of(context.session(), context.client_id()),
                                          context.MakeMutationGate(/*may_refuse=*/true),
                                          std::move(topics));
  }
  return failure.empty() ? "" : absl::StrCat("The creation of ", first, " has failed: ", failure);
}

}  // namespace gyre
