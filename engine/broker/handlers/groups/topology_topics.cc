#include "engine/broker/handlers/groups/topology_topics.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/controller/creation_attempts.h"
#include "engine/broker/controller/requester.h"
#include "engine/broker/security/acl/acl.h"

namespace gyre {

std::string CreateTopologyTopics(const BrokerServices& services, const RequestContext& context,
                                 std::vector<NewTopic> topics) {
  // Later heartbeats ask for the other topics.
  constexpr size_t kMaxTopicsAtOnce = 100;
  if (topics.empty()) return "";
  const Rights rights(services, context);
  for (const NewTopic& topic : topics) {
    if (rights.AllowsOnClusterOrTopic(AclOperation::kCreate, AclOperation::kCreate, topic.name)) {
      continue;
    }
    return absl::StrCat("The client may not create ", topic.name,
                        "; grant it CREATE on these topics, or create them by hand.");
  }
  if (topics.size() > kMaxTopicsAtOnce) topics.resize(kMaxTopicsAtOnce);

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
